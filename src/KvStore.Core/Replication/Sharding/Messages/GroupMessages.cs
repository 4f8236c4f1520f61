using KvStore.Core.Storage;
using KvStore.Core.Slots;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Messages;

/// <summary>A message about groups and their slots. A cluster that has only the default group sends none.</summary>
public closed record GroupMessage : PeerMessage;

/// <summary>
/// What a node tells the members of all groups about itself, twice a second and when its part of a move advances. If
/// it is lost, the next one says the same.
/// </summary>
/// <param name="Replica">The sender.</param>
/// <param name="Sequence">Grows with each heartbeat, so that a late one does not undo a newer one.</param>
/// <param name="Member">Its cluster member, <c>address#uid</c>.</param>
/// <param name="Name">Its <c>kv.node.name</c>.</param>
/// <param name="Group">Its group.</param>
public sealed record NodeHeartbeat(IncarnationId Replica, long Sequence, string Member, string Name, string Group)
    : GroupMessage
{
    /// <summary>The identity of its data.</summary>
    public ReplicaId ReplicaId { get; init; }

    /// <summary>Its <c>kv.zone</c>; empty for none.</summary>
    public string Zone { get; init; } = "";

    /// <summary>Where clients reach it, <c>host:port</c>; empty if they do not.</summary>
    public string Gateway { get; init; } = "";

    /// <summary>Its state.</summary>
    public NodeTraits Traits { get; init; }

    /// <summary>The lineage of its slot map.</summary>
    public ulong Lineage { get; init; }

    /// <summary>The epoch of its slot map.</summary>
    public long Epoch { get; init; }

    /// <summary>The number of replicas that are registered in its group, whether they are live or not.</summary>
    public int Registered { get; init; }

    /// <summary>A registered replica of its group that is away or loading; empty if there is none.</summary>
    public string Missing { get; init; } = "";

    /// <summary>The keys in the slots that its group owns.</summary>
    public long Keys { get; init; }

    /// <summary>
    /// Those keys by database, for each that has any, in ascending order. Only heartbeats that were sent have it.
    /// </summary>
    public IReadOnlyList<DatabaseCounts> Databases { get; init; } = [];

    /// <summary>The keys in other slots: those of a move, or of another cluster that this node was in.</summary>
    public long StrayKeys { get; init; }

    /// <summary>Where those keys are.</summary>
    public KeyRegion Strays { get; init; }

    /// <summary>How many of its <see cref="Keys"/> are under each pin, from number 1 on.</summary>
    public IReadOnlyList<long> PinnedKeys { get; init; } = [];

    /// <summary>The pins that its commands would need after a split; none once the cluster is split.</summary>
    public IReadOnlyList<Crossing> Crossings { get; init; } = [];

    /// <summary>The generation of its data.</summary>
    public ulong Generation { get; init; }

    /// <summary>Its time in Unix milliseconds, without a step of its wall clock that is not confirmed.</summary>
    public long NowMs { get; init; }

    /// <summary>Its wall clock, which differs from <see cref="NowMs"/> while it is not trusted.</summary>
    public long WallMs { get; init; }

    /// <summary>The memory that counts towards its limit.</summary>
    public long MemoryBytes { get; init; }

    /// <summary>Its <c>kv.limits.memory</c>, or its ceiling without one; 0 for neither.</summary>
    public long MemoryLimitBytes { get; init; }

    /// <summary>The size of its values that are only on disk.</summary>
    public long ColdBytes { get; init; }

    /// <summary>Whether its long values may leave memory.</summary>
    public bool HasColdTier { get; init; }

    /// <summary>The size of its data, in memory or not.</summary>
    public long StoredBytes => MemoryBytes + ColdBytes;

    /// <summary>The hash of its users, settings and libraries.</summary>
    public ulong Users { get; init; }

    /// <summary>Its part in the current move.</summary>
    public MoveReport Move { get; init; } = MoveReport.None;

    /// <summary>Its protocol versions.</summary>
    public ProtocolReport Protocol { get; init; }

    /// <summary>Whether it has all of these traits.</summary>
    public bool Is(NodeTraits traits) => (Traits & traits) == traits;
}

/// <summary>A pin that a command needs, because it uses keys of several slots.</summary>
/// <param name="Database">The pin's database.</param>
/// <param name="Prefix">Its prefix, as in <see cref="Pin"/>.</param>
/// <param name="Command">The name of the command.</param>
/// <param name="Key">The beginning of one of its keys, one character for each byte.</param>
public sealed record Crossing(int Database, string Prefix, string Command, string Key);

/// <summary>The state of a node on its <see cref="NodeHeartbeat"/>.</summary>
[Flags]
public enum NodeTraits
{
    /// <summary>It is loading.</summary>
    None = 0,

    /// <summary>It answers clients.</summary>
    Serving = 1,

    /// <summary>It serves, accepts writes and is not stopping.</summary>
    Eligible = 2,

    /// <summary>It leads its group.</summary>
    Leader = 4,

    /// <summary>It is a voter of its group.</summary>
    Voter = 8,

    /// <summary>It is the cluster's first seed.</summary>
    Founder = 16,

    /// <summary>In its slot map, a range has changed owner.</summary>
    HasMoved = 32,

    /// <summary>It is reading its data folder, so its heartbeat may be incomplete.</summary>
    Recovering = 64,

    /// <summary>It has accepted damage, and may have forgotten its votes on the slot map.</summary>
    HasLostVotes = 128,
}

/// <summary>How far a node has come with its part of a move.</summary>
/// <param name="Attempt">The <see cref="SlotMove.Attempt"/>; 0 for none.</param>
/// <param name="Stage">The stage.</param>
/// <param name="Keys">The keys that it has sent or deleted.</param>
/// <param name="TotalKeys">The keys that it had in the ranges when it began.</param>
/// <param name="Clock">Once delivered: an upper bound of the versions of both groups.</param>
/// <param name="Error">Once failed or refused: why.</param>
public sealed record MoveReport(
    long Attempt, MoveStage Stage, long Keys = 0, long TotalKeys = 0, ulong Clock = 0, string Error = "")
{
    /// <summary>The report of a node without a part.</summary>
    public static readonly MoveReport None = new(0, MoveStage.Waiting);
}

/// <summary>The stages of a <see cref="MoveReport"/>. The byte is part of the peer protocol.</summary>
public enum MoveStage : byte
{
    /// <summary>It waits for other nodes.</summary>
    Waiting,

    /// <summary>It sends, imports or deletes keys.</summary>
    Working,

    /// <summary>The sender has sent every key, and keeps up with the changes.</summary>
    Copied,

    /// <summary>Every replica of the receiver has the ranges on disk, with the last change.</summary>
    Delivered,

    /// <summary>Every replica of the group has the deletion of its copy on disk.</summary>
    Dropped,

    /// <summary>This attempt cannot succeed, but another may.</summary>
    Failed,

    /// <summary>No attempt can succeed until an operator acts.</summary>
    Refused,
}

/// <summary>
/// Asks a node with a newer slot map for it. If it is lost, that node's next heartbeat causes another.
/// </summary>
public sealed record MapRequest(IncarnationId Replica) : GroupMessage;

/// <summary>A slot map that the acceptors have decided on. If it is lost, heartbeats show that it exists.</summary>
public sealed record MapUpdate(IncarnationId Replica, SlotMap Map) : GroupMessage
{
    /// <summary>The sender's definitions if they have changed or the receiver may have others, or null.</summary>
    public DefinitionSet? Definitions { get; init; }
}

/// <summary>A round of Paxos for the map of one epoch. It is repeated until it is answered.</summary>
/// <param name="Lineage">The lineage of the map before.</param>
/// <param name="Epoch">The epoch to decide.</param>
/// <param name="Ballot">A round number, and the proposer.</param>
/// <param name="Value">Null to prepare; otherwise the map to accept.</param>
public sealed record MapProposal(ulong Lineage, long Epoch, VersionStamp Ballot, SlotMap? Value) : GroupMessage;

/// <summary>An acceptor's vote, once it is on disk. If it is lost, the proposal is repeated.</summary>
public sealed record MapAnswer(ReplicaId Acceptor, MapVote Vote) : GroupMessage
{
    /// <summary>True if the acceptor may have forgotten an earlier vote, so that it counts for no majority.</summary>
    public bool HasLostVotes { get; init; }
}

/// <summary>An acceptor's state in the Paxos instance for one epoch.</summary>
/// <param name="Epoch">The epoch.</param>
/// <param name="Promised">It accepts no lower ballot.</param>
/// <param name="Accepted">The ballot of <paramref name="Value"/>.</param>
/// <param name="Value">The map that it accepted last; null for none.</param>
public sealed record MapVote(long Epoch, VersionStamp Promised, VersionStamp Accepted, SlotMap? Value)
{
    /// <summary>The state of an acceptor that has never voted.</summary>
    public static readonly MapVote None = new(0, VersionStamp.None, VersionStamp.None, null);
}

/// <summary>An operator starts or cancels a rebalance. It is repeated until the map has this number.</summary>
/// <param name="Author">The sender.</param>
/// <param name="Number">One more than the number of the plan that it replaces.</param>
/// <param name="Groups">The target of each group; null to cancel.</param>
/// <param name="EntriesPerSecond">The throttle; 0 for none.</param>
public sealed record PlanRequest(
    IncarnationId Author, long Number, IReadOnlyList<GroupSlots>? Groups, int EntriesPerSecond) : GroupMessage
{
    /// <inheritdoc cref="RebalanceState.DiscardsStrays"/>
    public bool DiscardsStrays { get; init; }

    /// <summary>The pins that the targets refer to: all of the map's, and any new ones.</summary>
    public PinTable Pins { get; init; } = PinTable.None;
}

/// <summary>
/// Asks the sender's peers to sync their logs once they have these mutations, and then to send their status. It is
/// repeated until they have.
/// </summary>
public sealed record SyncRequest(VersionVector Position) : GroupMessage;

/// <summary>Keys of moving ranges. It is repeated until it is acknowledged.</summary>
/// <param name="Attempt">The move.</param>
/// <param name="Number">From 1. Chunks are applied in this order.</param>
/// <param name="Clock">The sender's clock.</param>
/// <param name="IsLast">True if the ranges are fenced, and no change follows.</param>
/// <param name="Records">The <see cref="MovedRecord"/>s, checked when it was decoded.</param>
public sealed record SlotChunk(long Attempt, long Number, ulong Clock, bool IsLast, ReadOnlyMemory<byte> Records)
    : GroupMessage;

/// <summary>
/// A move's sender asks all nodes to hold the writers that outrun it. It replaces the last one, and lapses unless it is
/// repeated.
/// </summary>
/// <param name="Attempt">The move.</param>
/// <param name="HoldsAll">True for all keys that are moving.</param>
/// <param name="Keys">Otherwise the hashes of the keys.</param>
public sealed record MoveHold(long Attempt, bool HoldsAll, IReadOnlyList<ulong> Keys) : GroupMessage
{
    /// <summary>Their count takes one byte.</summary>
    internal const int MaxKeys = byte.MaxValue;

    internal static ulong HashOf(ReadOnlySpan<byte> key) => ContentHash.OfValue(key);
}

/// <summary>The importer has applied the chunks up to this one. If it is lost, chunks are repeated.</summary>
public sealed record SlotChunkAck(long Attempt, long Number) : GroupMessage;
