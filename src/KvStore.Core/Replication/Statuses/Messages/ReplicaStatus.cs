using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Messages;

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

    /// <summary>The hash of its users, settings and libraries.</summary>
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

    /// <summary>The boundaries that it knows.</summary>
    public IReadOnlyList<Boundary> Boundaries { get; init; } = [];

    /// <summary>The last committed record that it knows; null for none.</summary>
    public TermRecord? Term { get; init; }

    /// <summary>True if a power cut may have cost it writes that it has voted for.</summary>
    public bool IsInDoubt { get; init; }
}
