using System.Diagnostics.Metrics;
using KvStore.Commands.Views.Shards;
using KvStore.Node.Observation;

namespace KvStore.Hosting.Web;

/// <summary>
/// The instruments of one node, which any listener of .NET's metrics can read. Each reads what the store said last, so
/// to be read costs the store nothing.
/// </summary>
internal sealed class NodeInstruments : IDisposable
{
    /// <summary>The name of the meter.</summary>
    public const string MeterName = "KvStore";

    private readonly Func<NodeStatus?> _status;

    public NodeInstruments(Func<NodeStatus?> status)
    {
        _status = status;
        OfNode();
        OfCommands();
        OfClients();
        OfData();
        OfCapacity();
        OfColdValues();
        OfLog();
        OfReplication();
        OfLeader();
        OfConsensus();
        OfCluster();
        OfGroups();
    }

    /// <summary>What they belong to.</summary>
    public Meter Meter { get; } = new(MeterName);

    /// <summary>What the store said last.</summary>
    public NodeStatus? Status => _status();

    public void Dispose() => Meter.Dispose();

    private static Measurement<long> Labelled(long value, string label, string content) =>
        new(value, new KeyValuePair<string, object?>(label, content));

    // A node whose disk was replaced leaves several replicas with one name, and a series may appear only once.
    private static IEnumerable<Measurement<long>> MaxByName(string label, IEnumerable<(string Name, long Value)> all) =>
        all.GroupBy(static one => one.Name, StringComparer.Ordinal)
            .Select(group => Labelled(group.Max(static one => one.Value), label, group.Key));

    private void OfNode()
    {
        Gauges("info", "Always 1; the labels describe the node.", static s =>
            [new(1, new("name", s.Name), new("version", s.Version), new("engine", s.Engine))]);
        Gauge("start.time", "When the node started, in Unix time.", static s => s.StartedAtMs / 1000, "s");
        Gauge("loading", "1 while the node is loading its data.", static s => s.IsLoading ? 1 : 0);
        Gauge("replicas.missing", "Peers that min-replicas-to-write lacks.", static s => s.MissingReplicas);
        Gauge("replying.alone", "1 while replies should wait for a copy, but leave without one.",
            static s => s.IsReplyingAlone ? 1 : 0);
        Gauge("writes.refused", "1 while client writes are refused.", static s => s.WriteRefusal is null ? 0 : 1);
    }

    private void OfCommands()
    {
        Counter("commands", "Commands processed, including refused ones.", static s => s.Commands.Processed);
        Counter("requests.rejected", "Requests rejected before dispatch.", static s => s.Commands.Rejected);
        Counter("internal.errors", "Commands that failed with an internal error.", static s => s.Commands.Failed);
        Counters("errors", "Error replies, by error code.", static s =>
            s.Commands.Errors.Select(static e => Labelled(e.Count, "error", e.Code)));
        Counters("command.failures", "Calls that returned an error, by command.", static s =>
            s.Commands.Commands.Where(static c => c.Failed > 0)
                .Select(static c => Labelled(c.Failed, "command", c.Name)));
        Counters("lookups", "Key lookups, by hit or miss.", static s =>
            [Labelled(s.Commands.Hits, "result", "hit"), Labelled(s.Commands.Misses, "result", "miss")]);
    }

    private void OfClients()
    {
        Gauge("clients", "Open client connections.", static s => s.Clients.Connected);
        Gauge("clients.limit", "Maximum number of client connections.", static s => s.Clients.Limit);
        Gauge("clients.blocked", "Clients blocked on a command.", static s => s.Clients.Blocked);
        Gauge("clients.subscribed", "Clients with subscriptions.", static s => s.Clients.Subscribed);
        Gauges("clients.slowed", "Clients that flow control holds, by reason.", static s =>
            s.Slowed.Select(static slowed => Labelled(slowed.Count, "reason", slowed.Reason)));
        Counter("connections", "Connections accepted.", static s => s.Clients.Received);
        Counter("connections.rejected", "Connections rejected at the limit.", static s => s.Clients.Rejected);
        Counters("connections.ended", "Connections closed by the node, by reason.", static s =>
            s.Clients.Ended.Select(static e => Labelled(e.Count, "reason", e.Reason)));
        Counter("clients.received", "Bytes received from clients.", static s => s.Clients.ReceivedBytes, "By");
        Counter("clients.sent", "Bytes sent to clients.", static s => s.Clients.SentBytes, "By");
        Gauge("input.held", "Bytes buffered for incomplete requests.", static s => s.Clients.InputBytes, "By");
        Gauge("input.limit", "Limit on bytes of incomplete requests.", static s => s.Clients.InputLimitBytes, "By");
        Gauge("buffers.used", "Bytes of the memory budget in use.", static s => s.Clients.BufferBytes, "By");
        Gauge("buffers.limit", "Memory budget for input and replies.", static s => s.Clients.BufferLimitBytes, "By");
        Gauge("buffers.waiting_clients", "Clients that wait for memory.", static s => s.Clients.WaitingForMemory);
    }

    private void OfData()
    {
        Gauge("keys", "Live keys of this node's group, in all databases.", static s => s.Data.Keys);
        Gauge("keys.expiring", "Keys with an expiry.", static s => s.Data.Expiring);
        Gauge("tombstones", "Tombstones of deleted or expired keys.", static s => s.Data.Tombstones);
        Gauge("data.size", "Memory used by entries and their hash tables.", static s => s.Data.Bytes, "By");
        Gauge("data.limit", "Memory limit for data; 0 for no limit.", static s => s.Data.LimitBytes, "By");
        Gauge("backlog.size", "Size of the backlog kept for backfills.", static s => s.Data.BacklogBytes, "By");
        Counter("keys.expired", "Keys that have expired.", static s => s.Data.Expired);
        Counter("keys.evicted", "Keys that were evicted.", static s => s.Data.Evicted);
        Gauge("search.indexes", "Search indexes.", static s => s.Search.Indexes);
        Gauge("search.documents", "Documents in this node's indexes.", static s => s.Search.Documents);
        Gauge("search.size", "Memory of the indexes; it counts towards the limit.", static s => s.Search.Bytes, "By");
        Gauge("search.backlog", "Keys that the indexes have yet to read.", static s => s.Search.Backlog);
        Gauge("search.failures", "Values that the current indexes could not index.", static s => s.Search.Failures);
    }

    private void OfCapacity()
    {
        Gauges("capacity.info", "Always 1; the labels give the tightest bound (limit, memory, disk) and its node.",
            static s => [new(1, new("bound", s.Upkeep.Capacity.Name), new("kv_node", s.Upkeep.Capacity.Node))]);
        Gauge("capacity", "Size that the data may reach at that bound; 0 for none.", static s =>
            s.Upkeep.Capacity.Bytes, "By");
        Gauge("capacity.used", "Size of the data as that bound counts it.", static s =>
            s.Upkeep.Capacity.UsedBytes, "By");
        Gauge("capacity.evicts", "1 if writes at that bound evict keys.", static s => s.Upkeep.Capacity.Evicts ? 1 : 0);
        Gauge("capacity.full", "1 while writes that add data get OOM.", static s => s.Upkeep.Capacity.IsFull ? 1 : 0);
        Counter("capacity.refusals", "Writes that got OOM at a bound.", static s => s.Upkeep.CapacityRefusals);
    }

    private void OfColdValues()
    {
        Gauge("cold.size", "Size of the values that are only on disk.", static s => s.Data.Cold.Bytes, "By");
        Gauge("values.limit", "Memory for long values; 0 for no limit.", static s => s.Data.Cold.LimitBytes, "By");
        Counters("cold.lookups", "Commands that had their values in memory (hit), or needed a cold one.", static s =>
            [Labelled(s.Data.Cold.Hits, "result", "hit"), Labelled(s.Data.Cold.Misses, "result", "miss")]);
        Counter("cold.reads", "Reads of cold values, also for snapshots and peers.", static s => s.Data.Cold.Reads);
        Counter("cold.blocking.reads", "Reads for which all clients waited.", static s => s.Data.Cold.BlockingReads);
        Meter.CreateObservableCounter<double>(
            "kvstore.cold.read.time",
            () => Status is { } s ? [new(s.Data.Cold.ReadMicroseconds / 1e6)] : [],
            "s",
            "Total time of the reads of cold values.");
        Counter("cold.read.failures", "Cold values found unreadable.", static s => s.Data.Cold.FailedReads);
        Counter("cold.repairs", "Unreadable cold values that a peer has supplied.", static s => s.Data.Cold.Repaired);
        Gauge("cold.damaged", "Cold values that are still unreadable.", static s => s.Data.Cold.Damaged);
    }

    private void OfLog()
    {
        Gauge("log.size", "Size of the log files.", static s => s.Log.LogBytes, "By");
        Gauge("log.buffered", "Bytes waiting to be written to the log.", static s => s.Log.BufferedBytes, "By");
        Gauge("log.failed", "1 while the log can't be written.", static s => s.Log.LogFailure is null ? 0 : 1);
        Gauge("disk.fault", "1 while the disk is full, hangs, or is much slower than a peer's.", static s =>
            s.Upkeep.Disks.Any(disk => disk.IsFault && disk.Node == s.Name) ? 1 : 0);
        Gauge("disk.data", "Estimated size of the data in a snapshot.", static s => s.Upkeep.DiskDataBytes, "By");
        Gauge("disk.ceiling", "Size of data that the group's smallest disk has room for; 0 if unknown.", static s =>
            s.Upkeep.DiskCeilingBytes, "By");
        Counter("log.written", "Bytes written to the log.", static s => s.Log.WrittenBytes, "By");
        Counter("log.write.failures", "Writes to the log that failed.", static s => s.Log.FailedWrites);
        Counter("log.syncs", "Log fsync calls.", static s => s.Log.Syncs);
        Meter.CreateObservableCounter<double>(
            "kvstore.log.sync.time",
            () => Status is { } s ? [new(s.Log.SyncTime.TotalSeconds)] : [],
            "s",
            "Total time spent in log fsync calls.");
        Counter("snapshots", "Snapshots completed.", static s => s.Log.Snapshots);
        Counter("snapshot.failures", "Snapshots that failed.", static s => s.Log.FailedSnapshots);
        Gauge("history", "Size of the files kept as history.", static s => s.Log.HistoryBytes, "By");
        Counter("history.evictions", "Spans of history pruned early for space.", static s => s.Log.HistoryEvictions);
        Gauge("history.span", "Age of the oldest restorable moment.", static s => s.Log.HistorySpan.Seconds, "s");
        Gauge("history.shortened", "1 while a lack of space keeps the history below half of its retention.", static s =>
            s.Log.HistorySpan.ShortenedBy is null ? 0 : 1);
        Counter("scrub.passes", "Background checks of the data files.", static s => s.Log.Scrub.Passes);
        Counter("scrub.checked", "Bytes verified by background checks.", static s => s.Log.Scrub.CheckedBytes, "By");
        Counter("scrub.findings", "Findings of damage in a data file.", static s => s.Log.Scrub.Findings);
        Gauge("scrub.damaged", "1 until a damaged file is replaced.", static s => s.Log.Scrub.IsDamaged ? 1 : 0);
        Gauge("set.aside.backups", "Backups of data set aside by a rebuild.", static s => s.Log.SetAsideBackups.Count);
        Gauge("backup.interval", "Time between scheduled backups; 0 without a schedule.", static s =>
            s.Backups.IntervalSeconds, "s");
        Gauge("backup.last.age", "Age of this node's newest scheduled backup; -1 for none.", static s =>
            s.Backups.LastAgeSeconds, "s");
        Gauge("backup.failing", "1 if the last scheduled backup failed.", static s =>
            s.Backups.LastError.Length > 0 ? 1 : 0);
        Gauge("archive.lag", "Age of the archive's latest moment; -1 without an archive.", static s =>
            s.Archive.LagSeconds, "s");
        Gauge("archive.gaps", "Periods within the archive that cannot be restored.", static s => s.Archive.Gaps);
        Gauge("archive.failing", "1 if this node's last use of the archive failed.", static s =>
            s.Archive.LastError.Length > 0 ? 1 : 0);
    }

    private void OfReplication()
    {
        Counter("mutations.published", "Mutations made on this node.", static s => s.Replication.Published);
        Counter("mutations.received", "Mutations received from peers.", static s => s.Replication.Received);
        Counter("conflicts", "Writes that lost to a concurrent write.", static s => s.Replication.Conflicts);
        Counter("diverged", "Equal versions with different contents (a bug).", static s => s.Replication.Diverged);
        Counter("memory.errors", "Slots found with memory corruption.", static s => s.Replication.DigestMismatches);
        Gauge("origins.with.gaps", "Origins with mutations missing here.", static s => s.Replication.OriginsWithGaps);
        Counter("backfills.requested", "Backfills requested from peers.", static s => s.Replication.BackfillsRequested);
        Counter("backfills.sent", "Backfill messages sent to peers.", static s => s.Replication.BackfillsSent);
        Counter("sessions", "Sync sessions started.", static s => s.Replication.SessionsStarted);
        Counter("session.failures", "Sync sessions that failed.", static s => s.Replication.SessionsFailed);
        Counter("entries.repaired", "Entries repaired by sync sessions.", static s => s.Replication.EntriesRepaired);
        Counter("write.waits", "Batches of writes that waited for the peers.", static s => s.Replication.WriteWaits);
        Gauges("peer.lag", "Mutations of this node that a peer has not acknowledged.", static s =>
            MaxByName(
                "peer", s.Members.Where(static m => m.Lag is not null).Select(static m => (m.Name, m.Lag!.Value))));
        Gauges("peer.health", "Always 1; the labels give a peer's state, and the cause unless it is healthy.",
            static s => PeersOf(s).Select(static m => new Measurement<long>(
                1, new("peer", m.Name), new("state", m.Health), new("cause", m.HealthCause))));
        Counter("replicas.forgotten", "Absent or replaced replicas that the voters have forgotten.", static s =>
            s.Replication.ForgottenByVote);
        Gauges("replica.away", "Time that a registered replica has been away.", static s =>
            MaxByName("replica", s.Replication.Away.Select(static r => (r.Name, r.Seconds))), "s");
    }

    private static IEnumerable<MemberFigures> PeersOf(NodeStatus status) => status.Members
        .Where(static m => m is { IsSelf: false, Name.Length: > 0 })
        .DistinctBy(static m => m.Name, StringComparer.Ordinal);

    private void OfLeader()
    {
        Gauge("is.leader", "1 while this node is the command leader.", static s => s.Leader.IsSelf ? 1 : 0);
        Counter("forwards.sent", "Requests forwarded to the leader.", static s => s.Leader.Sent);
        Counter("forwards.failed", "Requests for the leader that ended with an error.", static s => s.Leader.Failed);
        Gauge("forwards.pending", "Requests that wait for a leader or its reply.", static s => s.Leader.Pending);
        Counter("forwards.run", "Requests of other nodes that ran here.", static s => s.Leader.Run);
    }

    private void OfConsensus()
    {
        Gauge("consensus.committed", "Number of the last committed mutation that is applied here.", static s =>
            s.Replication.ConsensusCommitted);
        Counter("consensus.rounds", "Rounds that this node has committed as the leader.", static s =>
            s.Replication.ConsensusRounds);
        Counter("consensus.terms", "Terms that this node has asked the voters for.", static s =>
            s.Replication.ConsensusTerms);
    }

    private void OfCluster()
    {
        Gauges("members", "Cluster members, by their state as seen from this node.", static s =>
            ((string[])["ready", "loading", "unreachable", "unknown"]).Select(state =>
                Labelled(s.Members.Count(m => m.State == state), "state", state)));
        Counter("members.downed", "Members downed and removed.", static s => s.MembersDowned);
        Gauge("protocol.active", "The protocol version that the cluster uses.", static s => s.Protocol.Active);
        Gauge("protocol.newest", "The newest protocol version of this build.", static s => s.Protocol.Newest);
        Gauge("clusters.outside", "Other clusters left by a network split.", static s => s.ClustersOutside);
        Gauge("other.database.nodes", "Members that serve another database.", static s => s.Rival?.Nodes.Count ?? 0);
        Gauge("diverged.history.nodes", "Nodes found with lost commits in the last hour.", static s => s.Forks.Count);
    }

    private void OfGroups()
    {
        // Not "group", which many scrape configurations already use as a label of their targets.
        Gauges("group.info", "Always 1; the label is this node's group.", static s =>
            s.Shards is { } shards ? [Labelled(1, "kv_group", shards.Group)] : []);
        ShardGauge("slots.owned", "Slots that this node's group owns.", static s => s[s.Group].SlotCount);
        ShardGauge("slot.map.epoch", "Epoch of the newest slot map known here.", static s => s.Map.Epoch);
        ShardGauge("slot.map.foreign", "1 while a member has another cluster's slot map.", static s =>
            s.Stranger is null ? 0 : 1);
        ShardGauge("groups", "Groups that own slots.", static s => s.Groups.Count(static g => g.SlotCount > 0));
        ShardGauge("groups.down", "Other groups with slots and no node that serves.", static s => s.Down.Count());
        ShardGauge("groups.leaderless", "Other groups that serve slots without a leader.", static s =>
            s.Leaderless.Count());
        ShardGauge("spares", "Nodes that wait for a group.", static s => s.Spares.Count);
        ShardGauge("rebalance.running", "1 while a rebalance is running.", static s => s.IsRebalancing ? 1 : 0);
        ShardGauge("rebalance.slots.left", "Slots that have yet to change owner.", static s => s.SlotsLeft);
        ShardGauge("rebalance.waiting", "1 while the rebalance waits for a node.", static s =>
            s.Obstacle is null ? 0 : 1);
        ShardGauge("rebalance.failed", "1 if the last rebalance was given up.", static s =>
            s.Map.Plan.Error.Length > 0 ? 1 : 0);
    }

    private void ShardGauge(string name, string description, Func<ShardStatus, long> read) =>
        Gauges(name, description, s => s.Shards is { } shards ? [new(read(shards))] : []);

    private void Counter(string name, string description, Func<NodeStatus, long> read, string? unit = null) =>
        Counters(name, description, s => [new(read(s))], unit);

    private void Gauge(string name, string description, Func<NodeStatus, long> read, string? unit = null) =>
        Gauges(name, description, s => [new(read(s))], unit);

    private void Counters(
        string name, string description, Func<NodeStatus, IEnumerable<Measurement<long>>> read, string? unit = null) =>
        Meter.CreateObservableCounter("kvstore." + name, () => Status is { } s ? read(s) : [], unit, description);

    private void Gauges(
        string name, string description, Func<NodeStatus, IEnumerable<Measurement<long>>> read, string? unit = null) =>
        Meter.CreateObservableGauge("kvstore." + name, () => Status is { } s ? read(s) : [], unit, description);
}
