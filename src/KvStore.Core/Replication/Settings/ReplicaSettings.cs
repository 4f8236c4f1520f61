namespace KvStore.Core.Replication.Context;

/// <summary>The bounds and intervals of a <see cref="Replica"/>.</summary>
public sealed record ReplicaSettings
{
    /// <summary>The default of <see cref="FollowClientsMs"/>. A load that alternates sooner moves nothing.</summary>
    public const long UsualFollowClientsMs = 20_000;

    /// <summary>The node's name, for people; <c>kv.node.name</c>.</summary>
    public string Name { get; init; } = "node";

    /// <summary>Its group, and how slots are rebalanced.</summary>
    public GroupSettings Group { get; init; } = new();

    /// <summary>Whether what happens is to be written to a log.</summary>
    public bool Durable { get; init; }

    /// <summary>
    /// A client's write that finds more than this in <see cref="Storage.Keyspace.MemoryBytes"/> is refused, or evicts; 0 for no
    /// limit; <c>kv.limits.memory</c>.
    /// </summary>
    public long MemoryLimitBytes { get; init; }

    /// <summary>What such a write does; <c>kv.limits.eviction</c>.</summary>
    public EvictionPolicy Eviction { get; init; }

    /// <summary>
    /// The longest key and value that the owner takes from a client, for comparison with the peers'; 0 where it has no
    /// such limit.
    /// </summary>
    public (int Key, int Value) LongestBytes { get; init; }

    /// <summary>What all nodes should have the same.</summary>
    public WriteLimits Limits => new(MemoryLimitBytes, Eviction, LongestBytes.Key, LongestBytes.Value);

    /// <summary>A message of mutations or of a transfer is closed at this size; one record may exceed it.</summary>
    public int MessageBytes { get; init; } = 256 * 1024;

    /// <summary>
    /// A command that copies or removes this many members writes them as runs. Fewer may fit in their key's record.
    /// </summary>
    public int LeastRunMembers { get; init; } = 129;

    /// <summary>A larger trim of a list or stream is written in slices. This one takes some 20 ms.</summary>
    public int TrimSliceMembers { get; init; } = 100_000;

    /// <summary>
    /// What a frame between nodes holds beside its head. Anything longer is sent in parts.
    /// </summary>
    public int LongestMessageBytes { get; init; } = (16 * 1024 * 1024) - (64 * 1024);

    /// <summary>
    /// The most bytes of a transaction that are logged and applied as one, unless a value may be longer.
    /// </summary>
    public int LongestAtomicBytes { get; init; } = 256 * 1024 * 1024;

    /// <summary>A longer message travels in parts, of which this many bytes are in flight to each node.</summary>
    public int PartsWindowBytes { get; init; } = 4 * 1024 * 1024;

    /// <summary>The longest part of a string in a backup: the value limit if a frame holds it.</summary>
    public int FramedValueBytes() =>
        LongestBytes.Value > 0 && LongestBytes.Value <= LongestMessageBytes - LongestBytes.Key
            ? LongestBytes.Value
            : Math.Min(LongestBytes.Value > 0 ? LongestBytes.Value : int.MaxValue, WriteLimits.FramedValueBytes);

    /// <summary>A batch of commands yields to other clients once it has written this much.</summary>
    public int BatchBytes { get; init; } = 1024 * 1024;

    /// <summary>
    /// A string that is changed in place becomes chunks above this length. Up to it, writing all of it is as cheap.
    /// </summary>
    public int ChunkedAboveBytes { get; init; } = 2 * 1024;

    /// <summary>An update of a JSON document above this length is logged and sent as a patch.</summary>
    public int PatchedAboveBytes { get; init; } = 4 * 1024;

    /// <summary>Mutations kept for backfills, in bytes over all origins; <c>kv.replication.backlog</c>.</summary>
    public long BacklogBytes { get; init; } = 16L * 1024 * 1024;

    /// <summary>
    /// The most of this node's writes that a healthy peer may lack before writers wait. It fits into the backlog and
    /// the transport's queue, so overload alone loses no message.
    /// </summary>
    public long WriteWindowBytes { get; init; } = 8L * 1024 * 1024;

    /// <summary>The most unacknowledged replies that a link may have before its heavy requests wait.</summary>
    public long LinkCreditBytes { get; init; } = 4L * 1024 * 1024;

    /// <summary>Gives the simulator each message of this replica's own mutations, before the log has it.</summary>
    internal Action<Mutations>? MutationTap { get; init; }

    /// <summary>
    /// Whether a replica without peers or a log publishes its mutations, which only an actor in its own process could
    /// receive. False saves encoding them.
    /// </summary>
    public bool PublishesAlone { get; init; } = true;

    /// <summary>
    /// One backfill answer is about this large: the asker asks on when it has applied it, which is the flow control.
    /// </summary>
    public int BackfillBytes { get; init; } = 1024 * 1024;

    /// <summary>
    /// How often a <see cref="ReplicaStatus"/> is sent; what was lost is noticed within two of these.
    /// </summary>
    public long StatusIntervalMs { get; init; } = 500;

    /// <summary>
    /// A leader that is silent for this long is replaced. It spans at least three statuses;
    /// <c>kv.consistency.leader-timeout</c>.
    /// </summary>
    public long LeaderTimeoutMs { get; init; } = 1_500;

    /// <summary>
    /// The leader hands over to a follower that has had nearly all of the load for this long; 0 for never.
    /// <c>kv.consistency.leader-follows-clients</c>.
    /// </summary>
    public long FollowClientsMs { get; init; } = UsualFollowClientsMs;

    /// <summary>With terms: whether a node without a majority runs commands at level one, or refuses them.</summary>
    public bool ServesWithoutMajority { get; init; }

    /// <summary><c>kv.consistency.wait-for-copy</c>: the first value of <see cref="CopyWait.Mode"/>.</summary>
    public CopyMode CopyMode { get; init; } = CopyMode.Auto;

    /// <summary>The share of the load that counts as nearly all.</summary>
    public int FollowClientsPercent { get; init; } = 90;

    /// <summary>The bound on each wait of a forwarded command. It outlasts a failover.</summary>
    public long ForwardTimeoutMs => Math.Max(5_000, 3 * LeaderTimeoutMs);

    /// <summary>Mutations that a forwarded command has awaited for this long are fetched as if lost.</summary>
    public long OverdueMs { get; init; } = 100;

    /// <summary>
    /// A request that brought nothing for this long is made again, of another replica if there is one.
    /// </summary>
    public long RequestTimeoutMs { get; init; } = 2_000;

    /// <summary>
    /// The number of voters that a new database counts its majority from, so that a node that starts apart from the
    /// others commits nothing; <c>kv.consistency.voters</c>. The database stores it.
    /// </summary>
    public int LeastVoters { get; init; } = 1;

    /// <summary>That number as the seeds imply it, if <c>kv.consistency.voters</c> is auto; otherwise null.</summary>
    public int? SeededVoters { get; init; } = 1;

    /// <summary>
    /// Whether the replica takes the vote by itself when it has loaded; else an operator gives it. The first one always
    /// votes; <c>kv.consistency.votes</c>.
    /// </summary>
    public bool TakesVote { get; init; } = true;

    /// <summary>
    /// Whether a replica that finds no serving peer waits for a majority of the voters before it serves or founds a
    /// database; <c>kv.cluster.wait-for-majority</c>.
    /// </summary>
    public bool WaitsForMajority { get; init; }

    /// <summary>Whether a new database needs all seeds present and empty; <c>kv.cluster.wait-for-seeds</c>.</summary>
    public bool WaitsForSeeds { get; init; }

    /// <summary>False if only a new group may start without data; <c>kv.discovery.founders = 0</c>.</summary>
    public bool MayFoundDatabase { get; init; } = true;

    /// <summary>
    /// The highest protocol version that this node agrees to activate; <c>kv.cluster.protocol-limit</c>. One below
    /// the oldest, such as 0, is no limit.
    /// </summary>
    public int ProtocolLimit { get; init; }

    /// <summary>The newest protocol version of this build. Tests change it to play another build.</summary>
    public byte NewestProtocol { get; init; } = ProtocolVersion.Newest;

    /// <summary>The bound on each wait of a command for the voters; <c>kv.consistency.timeout</c>.</summary>
    public long QuorumTimeoutMs { get; init; } = 5_000;

    /// <summary>
    /// A node whose wall clock is further than this from the clocks of most of its live peers refuses client writes:
    /// its versions would beat, or lose to, all others for as long; <c>kv.replication.max-drift</c>.
    /// </summary>
    public long MaxDriftMs { get; init; } = 60_000;

    /// <summary>
    /// How long a step of the wall clock must last before the replica's time follows it, unless the peers' time
    /// confirms it; <c>kv.clock.step-delay</c>. With 0 the time is always the wall clock.
    /// </summary>
    public long StepDelayMs { get; init; } = 60_000;

    /// <summary>As <see cref="ForgetAfterMs"/>: time alone is no reason to forget a replica.</summary>
    public const long WhenNeeded = long.MaxValue;

    /// <summary>
    /// The silence after which this voter agrees to forget a replica. With 0 it never agrees, for any reason;
    /// <c>kv.replication.forget-after</c>.
    /// </summary>
    public long ForgetAfterMs { get; init; } = WhenNeeded;

    /// <summary>
    /// Whether a replica that the voters forgot merges its unreplicated writes, or only sets them aside;
    /// <c>kv.replication.merge-on-return</c>.
    /// </summary>
    public bool MergesOnReturn { get; init; } = true;

    /// <summary>The memory of the machine or container, which tombstones must not fill; 0 if unknown.</summary>
    public long MachineMemoryBytes { get; init; }

    /// <summary>The data and indexes that fit into the machine; 0 if unknown. Applies without a memory limit.</summary>
    public long CapacityBytes { get; init; }

    /// <summary>The most data that a replica loads, since with more it would be killed; 0 for no limit.</summary>
    public long LoadLimitBytes { get; init; }

    /// <summary>The memory for values that may leave it; 0 for no limit. <c>kv.limits.values-in-memory</c>.</summary>
    public long ValuesInMemoryBytes { get; init; }

    /// <summary>A shorter value stays in memory, since it would free too little. Only tests change this.</summary>
    public int LeastColdBytes { get; init; } = 1024;

    /// <summary>Whether the owner can write a set-aside backup even if it keeps no log.</summary>
    public bool HasSetAsideFolder { get; init; }

    /// <summary>The last conflicts are kept, this many at most.</summary>
    public int ConflictsKept { get; init; } = 16_384;

    /// <summary>
    /// How long a loading replica waits for members that are in the cluster but silent or unreachable, before it
    /// decides without them. It is the time a downing provider takes, so that a member that is really gone has left by
    /// then.
    /// </summary>
    public long SilenceMs { get; init; } = 20_000;

    /// <summary>
    /// How often keyspaces are compared with a peer's, the next one each time; 0 for never. Replicas that agree
    /// exchange a kilobyte, so a minute costs nothing, and what slipped past everything else is gone within one for
    /// each peer.
    /// </summary>
    public long AntiEntropyIntervalMs { get; init; } = 60_000;

    /// <summary>
    /// A session that no replica waits for rests this long behind every <see cref="MessageBytes"/>, so that it leaves
    /// time and bandwidth to clients. It is looked at ten times a second: with any pause but 0 a megabyte or two a
    /// second move.
    /// </summary>
    public long RepairPauseMs { get; init; } = 50;

    /// <summary>
    /// How many chunks are asked for ahead, so that donor, network and receiver work at the same time; 1 to 64.
    /// </summary>
    public int TransferWindow { get; init; } = 4;
}
