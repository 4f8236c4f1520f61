using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Messages;

/// <summary>
/// What replicas say to each other. Any of these may be lost, duplicated or overtaken by another; none may be needed
/// for more than speed. A replica is named by its incarnation id.
/// </summary>
public abstract record PeerMessage
{
    /// <summary>
    /// The protocol version that a node needs to read this message. Send it only once that version is active.
    /// </summary>
    public virtual byte SinceProtocol => ProtocolVersion.RollingUpgrades;
}

/// <summary>
/// Mutations <paramref name="First"/> … <paramref name="First"/> + <paramref name="Count"/> − 1 of an origin. Published
/// to all when they are accepted, and sent to one replica as a backfill. If it is lost, the gap shows in the numbers.
/// </summary>
/// <param name="Origin">The replica that accepted and numbered them.</param>
/// <param name="First">Number of the first, from 1.</param>
/// <param name="Count">How many; at least 1.</param>
/// <param name="Records">As many <see cref="EntryRecord"/>s; checked when it was decoded, never changed
/// afterwards.</param>
public sealed record Mutations(IncarnationId Origin, long First, int Count, ReadOnlyMemory<byte> Records) : PeerMessage
{
    /// <summary>Number of the last one.</summary>
    public long Last => First + Count - 1;

    /// <summary>The writes of other groups that the sender knew of. They are sent, but not logged.</summary>
    public VersionVector Dependencies { get; init; } = VersionVector.Empty;

    /// <summary>The replica that sends them, for mutations of the commit origin. It is not logged either.</summary>
    public IncarnationId Sender { get; init; }
}

/// <summary>
/// A part of mutations <paramref name="First"/> … <paramref name="Last"/>, which must be applied together and do not
/// fit into one message. If one is lost, no part is applied, and the gap shows in the numbers.
/// </summary>
public sealed record MutationsPart(long First, long Last, Mutations Part) : PeerMessage;

/// <summary>
/// "I hold everything of <paramref name="Origin"/> up to <paramref name="Applied"/>." Sent to that origin. Cumulative,
/// so that one that is lost is made good by the next.
/// </summary>
public sealed record Acknowledge(IncarnationId Replica, IncarnationId Origin, long Applied) : PeerMessage;

/// <summary>
/// Asks for an acknowledgement at once, because a client waits for it. If it is lost, the next acknowledgement or
/// status comes a little later.
/// </summary>
/// <param name="Replica">The replica that asks.</param>
/// <param name="Origin">Whose mutations: its own, or those of the leader to which it forwarded writes.</param>
/// <param name="Number">For a leader's mutations, the number to acknowledge once it is applied.</param>
public sealed record AcknowledgeRequest(IncarnationId Replica, IncarnationId Origin, long Number) : PeerMessage;

/// <summary>A voter agrees to forget silent replicas. It is repeated, so a loss only delays the decision.</summary>
/// <param name="Replica">The voter.</param>
/// <param name="Registry">The hash of the registry under which it votes.</param>
/// <param name="Absent">The replicas.</param>
public sealed record ForgetVote(IncarnationId Replica, ulong Registry, IReadOnlyList<ReplicaId> Absent) : PeerMessage
{
    /// <inheritdoc/>
    public override byte SinceProtocol => ProtocolVersion.AutomaticForgetting;
}

/// <summary>Storage keys that the sender's clients have read. If it is lost, they may be evicted sooner.</summary>
public sealed record KeysRead(IReadOnlyList<byte[]> Keys) : PeerMessage;

/// <summary>
/// The heartbeat of a replica: sent to every member twice a second. It tells a peer what it has missed, who has it, and
/// how far a replica is that still loads. If it is lost, all of that is learned half a second later.
/// </summary>
/// <param name="Replica">The sender's incarnation id.</param>
/// <param name="Member">The sender's cluster member, <c>address#uid</c>.</param>
/// <param name="Name">The sender's <c>kv.node.name</c>.</param>
/// <param name="Ready">False while it loads.</param>
/// <param name="Entries">How many entries it holds, tombstones included.</param>
/// <param name="Applied">Its vector; its own entry is the last number it has given.</param>
public sealed record ReplicaStatus(
    IncarnationId Replica, string Member, string Name, bool Ready, long Entries, VersionVector Applied) : PeerMessage
{
    /// <summary>
    /// True when its keyspace was complete once, before a restart perhaps: then it may be the first to serve again.
    /// </summary>
    public bool Complete { get; init; }

    /// <summary>True while it has tombstones, whose collection may wait for the receiver to sync.</summary>
    public bool HasTombstones { get; init; }

    /// <summary>The identity of the data that it holds: it outlives the process where there is a data folder.</summary>
    public ReplicaId ReplicaId { get; init; }

    /// <summary>As <see cref="Applied"/>, of what a power cut would leave.</summary>
    public VersionVector Synced { get; init; } = VersionVector.Empty;

    /// <summary>What every replica of the registry had synced when tombstones were last collected.</summary>
    public VersionVector Collected { get; init; } = VersionVector.Empty;

    /// <summary>Tombstones up to this clock are collected.</summary>
    public ulong CollectedClock { get; init; }

    /// <summary>Values that it will never show again, whatever happens to the clocks. It has that on disk.</summary>
    public ExpiryBound FinalExpiry { get; init; }

    /// <summary>
    /// A hash of the replica registry that it knows: where it differs from the receiver's, the two exchange them.
    /// </summary>
    public ulong Registry { get; init; }

    /// <summary>Where it stands as a voter.</summary>
    public VoteState Vote { get; init; }

    /// <summary>A hash of the users that it knows: where it differs, they are sent.</summary>
    public ulong Users { get; init; }

    /// <summary>Its time in Unix milliseconds, without a step of its wall clock that is not confirmed.</summary>
    public long NowMs { get; init; }

    /// <summary>Its wall clock, which differs from <see cref="NowMs"/> while it is not trusted.</summary>
    public long WallMs { get; init; }

    /// <summary>When its process started, in Unix milliseconds by its own clock.</summary>
    public long StartedMs { get; init; }

    /// <summary>The generation of its registry; 0 while it knows none.</summary>
    public ulong Generation { get; init; }

    /// <summary>
    /// Origins that are gone or away, and of which the sender has something beyond the number in <see cref="Applied"/>.
    /// </summary>
    public IReadOnlyCollection<IncarnationId> Open { get; init; } = [];

    /// <summary>Where clients reach it, <c>host:port</c>; empty where they do not.</summary>
    public string Gateway { get; init; } = "";

    /// <summary>What it lets its clients write.</summary>
    public WriteLimits Limits { get; init; }

    /// <summary>Its view of the leadership.</summary>
    public LeaderView Leader { get; init; }

    /// <summary>The peers that it does not hear. They count it as dead, as if the network were cut both ways.</summary>
    public IReadOnlyCollection<IncarnationId> Unheard { get; init; } = [];

    /// <summary>The epoch of the slot map that it has on disk.</summary>
    public long MapEpoch { get; init; }

    /// <summary>Its protocol versions.</summary>
    public ProtocolReport Protocol { get; init; }
}

/// <summary>
/// "Send me the mutations of <paramref name="Origin"/> from <paramref name="From"/> on." Repeated if nothing comes.
/// </summary>
public sealed record BackfillRequest(IncarnationId Replica, IncarnationId Origin, long From) : PeerMessage;

/// <summary>
/// Ends the answer to a <see cref="BackfillRequest"/>. Without it, or one that was lost, the asker asks again.
/// </summary>
/// <param name="Replica">Who answers.</param>
/// <param name="Origin">As in the request.</param>
/// <param name="From">As in the request.</param>
/// <param name="Sent">How many mutations were sent; 0 when the backlog does not reach back that far.</param>
/// <param name="Applied">What the sender's keyspace holds of that origin: whether a transfer from it would
/// help.</param>
public sealed record BackfillEnd(IncarnationId Replica, IncarnationId Origin, long From, long Sent, long Applied)
    : PeerMessage;

/// <summary>
/// Who may hold data, as the sender knows it: sent where a status shows that the receiver knows something else. If it
/// is lost, the next status shows it again.
/// </summary>
public sealed record RegistryUpdate(IncarnationId Replica, ReplicaRegistry Registry) : PeerMessage
{
    /// <inheritdoc/>
    public override byte SinceProtocol => Registry.SinceProtocol ?? base.SinceProtocol;
}

/// <summary>
/// The users that the sender knows: sent to all when one has changed, and to a peer whose status shows that it knows
/// others. If it is lost, the next status shows it again.
/// </summary>
public sealed record UsersUpdate(IncarnationId Replica, UserRegistry Registry) : PeerMessage;
