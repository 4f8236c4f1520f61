using KvStore.Commands.Views;
using KvStore.Commands.Views.Shards;
using KvStore.Commands.Views.Statistics;
using KvStore.Core.Replication.Entries;
using KvStore.Core.Replication.Lifecycle;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.MutationStreams;

namespace KvStore.Node.Observation;

/// <summary>
/// What a node's store says of itself, twice a second: all that the web page, the metrics and the health checks know.
/// Immutable, so any thread may read it, and no reader has to ask a store that is busy.
/// </summary>
public sealed record NodeStatus
{
    /// <summary>When the store said it, as a timestamp of its clock. One that says nothing for long is stuck.</summary>
    public required long Timestamp { get; init; }

    /// <summary><c>kv.scripts.time-limit</c>. A healthy store reports nothing while a script runs.</summary>
    public TimeSpan ScriptTimeLimit { get; init; }

    /// <summary><c>kv.node.name</c>.</summary>
    public required string Name { get; init; }

    /// <summary>The version of the program.</summary>
    public required string Version { get; init; }

    /// <summary>Its protocol versions.</summary>
    public ProtocolReport Protocol { get; init; }

    /// <summary>The actor engine that it runs on: <c>akka</c>, or <c>embedded</c> in the simulator.</summary>
    public required string Engine { get; init; }

    /// <summary>When the node started, in Unix milliseconds.</summary>
    public required long StartedAtMs { get; init; }

    /// <summary>This node's membership, in lower case; <c>removed</c> while it is in no cluster.</summary>
    public required string Membership { get; init; }

    /// <summary>True until the contents are complete: clients get <c>LOADING</c>.</summary>
    public required bool IsLoading { get; init; }

    /// <summary>Why writes of clients are refused, as they are told; null while they are accepted.</summary>
    public required string? WriteRefusal { get; init; }

    /// <summary>How many more peers <c>min-replicas-to-write</c> needs before this node runs a write.</summary>
    public int MissingReplicas { get; init; }

    /// <summary>Whether replies wait for a copy on a second node.</summary>
    public CopyState Copies { get; init; }

    /// <summary>True if no other replica of its group could store a copy.</summary>
    public bool IsOnlyReplica { get; init; }

    /// <summary>True if the node replies without a copy despite <c>wait-for-copy</c>.</summary>
    public bool IsReplyingAlone => !IsLoading && !IsOnlyReplica && Copies == CopyState.Alone;

    /// <summary>The commands.</summary>
    public required ExecutorFigures Commands { get; init; }

    /// <summary>The connections.</summary>
    public required ClientFigures Clients { get; init; }

    /// <summary>The clients that flow control holds, for each reason.</summary>
    public IReadOnlyList<SlowedFigure> Slowed { get; init; } = [];

    /// <summary>The data.</summary>
    public required DataFigures Data { get; init; }

    /// <summary>Log and snapshots.</summary>
    public required PersistenceInfo Log { get; init; }

    /// <summary>Why the last snapshot failed; null when it did not.</summary>
    public required string? SnapshotFailure { get; init; }

    /// <summary>Voters, the clock, the disk and certificates.</summary>
    public UpkeepFigures Upkeep { get; init; } = new();

    /// <summary>The indexes.</summary>
    public SearchFigures Search { get; init; }

    /// <summary>True until the node has built the indexes for the data that it loaded.</summary>
    public bool IsRebuildingIndexes { get; init; }

    /// <summary>The scheduled backups.</summary>
    public BackupFigures Backups { get; init; } = BackupFigures.None;

    /// <summary>The archive.</summary>
    public ArchiveFigures Archive { get; init; } = ArchiveFigures.None;

    /// <summary>Tells this database from one that was founded separately; 0 while the node has none.</summary>
    public ulong Generation { get; init; }

    /// <summary>The other replicas.</summary>
    public required ReplicationFigures Replication { get; init; }

    /// <summary>The command leader, and the forwarding to it.</summary>
    public LeaderFigures Leader { get; init; }

    /// <summary>The cluster as this node sees it.</summary>
    public required IReadOnlyList<MemberFigures> Members { get; init; }

    /// <summary>The groups and the rebalance. A store always reports it.</summary>
    public ShardStatus? Shards { get; init; }

    /// <summary>Members that this node has seen go down: by the resolver, or by an operator.</summary>
    public required long MembersDowned { get; init; }

    /// <summary>Other clusters that answer where members of this one were: a split that is not healed.</summary>
    public required int ClustersOutside { get; init; }

    /// <summary>A second established database in this cluster; null if there is none.</summary>
    public RivalDatabase? Rival { get; init; }

    /// <summary>The diverged histories that were found in the last hour.</summary>
    public IReadOnlyList<CommitFork> Forks { get; init; } = [];

    /// <summary>Why the node has no leader although a majority has one; otherwise null.</summary>
    public string? LeaderOutOfReach { get; init; }

    /// <summary>Why the node refuses the commands that need a leader; null if it has a majority.</summary>
    public string? MissingMajority { get; init; }

    /// <summary>Why <c>kv.cluster.wait-for-majority</c> keeps the node from serving; null if it does not.</summary>
    public string? AwaitedMajority { get; init; }

    /// <summary>Why the node has stopped loading; null if it has not.</summary>
    public LoadShortage? Shortage { get; init; }

    /// <summary>Whether <see cref="AwaitedMajority"/> is due to <c>kv.cluster.wait-for-seeds</c> instead.</summary>
    internal bool AwaitsSeeds { get; init; }

    /// <summary>Whether it is due to absent voters, and to nothing else that it knows of.</summary>
    internal bool AwaitsVoters { get; init; }

    /// <summary>Whether it is due to an interrupted load instead, whose part an operator may accept.</summary>
    internal bool AwaitsConsent { get; init; }

    /// <summary>Why the node is in no cluster; null if it is in one.</summary>
    internal string? JoinObstacle { get; init; }

    /// <summary>True while the node stands in the place of a voter, but cannot vote yet.</summary>
    public bool AwaitsVote { get; init; }

    /// <summary>True once it votes, if it is meant to, and no change of voters is in progress.</summary>
    public bool AreVotersSettled { get; init; }

    /// <summary>True while the node waits to be placed in a group.</summary>
    public bool IsSpare { get; init; }
}

/// <summary>The connections of clients.</summary>
/// <param name="Connected">How many there are.</param>
/// <param name="Limit"><c>kv.gateway.max-clients</c>.</param>
/// <param name="Blocked">Of these, the ones whose command waits.</param>
/// <param name="Subscribed">Of these, the subscribers.</param>
/// <param name="Received">Accepted since the start.</param>
/// <param name="Rejected">Turned away, since there were too many.</param>
/// <param name="InputBytes">What they hold of requests that are not complete.</param>
/// <param name="InputLimitBytes"><c>kv.limits.input</c>.</param>
/// <param name="Ended">Connections that the node has ended by itself, for each reason.</param>
public sealed record ClientFigures(
    int Connected,
    int Limit,
    int Blocked,
    int Subscribed,
    long Received,
    long Rejected,
    long InputBytes,
    long InputLimitBytes,
    IReadOnlyList<EndedFigure> Ended)
{
    /// <summary>Of requests, since the start.</summary>
    public long ReceivedBytes { get; init; }

    /// <summary>Of replies and messages, since the start.</summary>
    public long SentBytes { get; init; }

    /// <summary>The bytes of the memory budget that are held or reserved.</summary>
    public long BufferBytes { get; init; }

    /// <summary>The memory budget: <c>kv.limits.buffers</c>.</summary>
    public long BufferLimitBytes { get; init; }

    /// <summary>The connections whose next request or reply waits for it.</summary>
    public int WaitingForMemory { get; init; }
}

/// <summary>Connections that the node has ended by itself: <c>idle</c>, <c>write</c>, <c>messages</c>, …</summary>
public readonly record struct EndedFigure(string Reason, long Count);

/// <summary>What the data takes.</summary>
/// <param name="Keys">Live keys of all databases.</param>
/// <param name="Expiring">Of these, the ones with an expiry.</param>
/// <param name="Tombstones">Deletions that are remembered.</param>
/// <param name="Bytes">Memory of the records and of what finds them.</param>
/// <param name="LimitBytes"><c>kv.limits.memory</c>; 0 for none.</param>
/// <param name="BacklogBytes">Mutations kept for backfills.</param>
/// <param name="Expired">Keys that have expired since the start.</param>
/// <param name="Evicted">Keys that were evicted since the start.</param>
public sealed record DataFigures(
    long Keys,
    long Expiring,
    long Tombstones,
    long Bytes,
    long LimitBytes,
    long BacklogBytes,
    long Expired,
    long Evicted)
{
    /// <summary>The values that are only on disk, which <see cref="Bytes"/> does not count.</summary>
    public ColdFigures Cold { get; init; } = new();
}

/// <summary>How replication goes. Counts are since the start; INFO explains each.</summary>
public sealed record ReplicationFigures
{
    /// <summary>Mutations accepted here.</summary>
    public required long Published { get; init; }

    /// <summary>Batches of writes that have waited for the peers to catch up.</summary>
    public long WriteWaits { get; init; }

    /// <summary>Mutations taken in from others.</summary>
    public required long Received { get; init; }

    /// <summary>Writes that another overwrote which had not seen them.</summary>
    public required long Conflicts { get; init; }

    /// <summary>Equal versions with unequal contents: a defect.</summary>
    public required long Diverged { get; init; }

    /// <summary>Slots whose memory had changed by itself.</summary>
    public required long DigestMismatches { get; init; }

    /// <summary>Origins of which something is missing here.</summary>
    public required int OriginsWithGaps { get; init; }

    /// <summary>Gaps that were noticed, and asked to be filled.</summary>
    public required long BackfillsRequested { get; init; }

    /// <summary>Messages sent again for others.</summary>
    public required long BackfillsSent { get; init; }

    /// <summary>The number of the last mutation of consensus that is applied here.</summary>
    public long ConsensusCommitted { get; init; }

    /// <summary>Rounds of consensus that this node has committed as the leader.</summary>
    public long ConsensusRounds { get; init; }

    /// <summary>Terms that this node has asked the voters for.</summary>
    public long ConsensusTerms { get; init; }

    /// <summary>Comparisons with a peer that were begun.</summary>
    public required long SessionsStarted { get; init; }

    /// <summary>Comparisons that were completed.</summary>
    public required long SessionsCompleted { get; init; }

    /// <summary>Comparisons that failed.</summary>
    public required long SessionsFailed { get; init; }

    /// <summary>Entries that comparisons have changed here.</summary>
    public required long EntriesRepaired { get; init; }

    /// <summary>How far the comparison under way is, in per cent; null when there is none.</summary>
    public required int? SessionPercent { get; init; }

    /// <summary>Replicas that are away and keep deletions from being forgotten, with the seconds since.</summary>
    public required IReadOnlyList<AwayFigures> Away { get; init; }

    /// <summary>The number of replicas that the voters have forgotten since this node started.</summary>
    public long ForgottenByVote { get; init; }

    /// <summary>A sentence for each of them of the last hour.</summary>
    public IReadOnlyList<string> RecentlyForgotten { get; init; } = [];
}

/// <summary>The command leader. A forwarded request is one or more commands of a connection.</summary>
/// <param name="Name">The leader's name as this node sees it; null while it knows none.</param>
/// <param name="IsSelf">True if this node runs commands as the leader.</param>
/// <param name="Sent">Requests forwarded to a leader since the start.</param>
/// <param name="Failed">Requests that ended with <c>NOLEADER</c> or <c>TIMEOUT</c> since the start.</param>
/// <param name="Pending">Requests that wait for a leader or for its reply.</param>
/// <param name="Run">Requests of other nodes that ran here since the start.</param>
public readonly record struct LeaderFigures(string? Name, bool IsSelf, long Sent, long Failed, int Pending, long Run);

/// <summary>A registered replica that is away.</summary>
public sealed record AwayFigures(string Name, long Seconds);

/// <summary>One member of the cluster.</summary>
/// <param name="Name">Its name; empty while it has not told it.</param>
/// <param name="Address">Where the other nodes reach it.</param>
/// <param name="Gateway">Where clients reach it; empty while that is not known.</param>
/// <param name="Membership">Its status in the cluster, in lower case.</param>
/// <param name="State"><c>ready</c>, <c>loading</c>, <c>unreachable</c> or <c>unknown</c>.</param>
/// <param name="IsSelf">True for this node.</param>
/// <param name="Lag">How many of this node's mutations it has not acknowledged; null for this node itself.</param>
/// <param name="SilentMs">For how long nothing has come from it; null for this node itself.</param>
public sealed record MemberFigures(
    string Name,
    string Address,
    string Gateway,
    string Membership,
    string State,
    bool IsSelf,
    long? Lag,
    long? SilentMs)
{
    /// <summary><c>healthy</c>, <c>lagging</c> or <c>absent</c>, as this node sees it.</summary>
    public string Health { get; init; } = "healthy";

    /// <summary>Why it is not healthy, in one word; otherwise empty.</summary>
    public string HealthCause { get; init; } = "";

    /// <summary>Its group; empty while that is not known.</summary>
    public string Group { get; init; } = "";
}
