using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Messages;

/// <summary>A message between a leader and a voter. If it or its answer is lost, the leader repeats it.</summary>
/// <param name="Replica">The sender.</param>
/// <param name="Registry">The hash of the registry that it knows. A replica that knows another ignores it.</param>
/// <param name="Term">The leader's term.</param>
public closed record QuorumMessage(IncarnationId Replica, ulong Registry, VersionStamp Term) : PeerMessage
{
    /// <summary>The entry of an <see cref="Accept"/> or <see cref="Promise"/>, if it is too large to be sent.</summary>
    public EntryName? Omitted { get; init; }

    /// <summary>The writes that the sender of one of these holds out of order, beyond its position.</summary>
    public VersionVector Beyond { get; init; } = VersionVector.Empty;
}

/// <summary>
/// Asks a voter to accept nothing of a lower term. With no term, a replica that installs an epoch asks for the tail.
/// </summary>
public sealed record Prepare(IncarnationId Replica, ulong Registry, VersionStamp Term)
    : QuorumMessage(Replica, Registry, Term);

/// <summary>Answers a <see cref="Prepare"/> once the promise is on disk.</summary>
/// <param name="Replica">The voter.</param>
/// <param name="Registry">As in the question.</param>
/// <param name="Term">As in the question.</param>
/// <param name="Position">The mutations that the voter has applied.</param>
/// <param name="Tail">The entry that it has accepted and does not know to be decided; null for none.</param>
public sealed record Promise(
    IncarnationId Replica, ulong Registry, VersionStamp Term, VersionVector Position, Proposal? Tail)
    : QuorumMessage(Replica, Registry, Term);

/// <summary>Asks a voter to store an entry, or only to confirm the term.</summary>
/// <param name="Replica">The leader.</param>
/// <param name="Registry">The registry that it knows.</param>
/// <param name="Term">Its term.</param>
/// <param name="Round">Grows with each round of the leader's process.</param>
/// <param name="Position">The mutations that the round may have read. The voter must have them on disk too.</param>
/// <param name="Entry">What the round has written; null for nothing.</param>
public sealed record Accept(
    IncarnationId Replica, ulong Registry, VersionStamp Term, long Round, VersionVector Position, Mutations? Entry)
    : QuorumMessage(Replica, Registry, Term);

/// <summary>Answers an <see cref="Accept"/> once a power cut would leave all that it asked for.</summary>
public sealed record Accepted(IncarnationId Replica, ulong Registry, VersionStamp Term, long Round)
    : QuorumMessage(Replica, Registry, Term);

/// <summary>Tells a leader that the voter has promised a higher term, which the message names.</summary>
public sealed record Outbid(IncarnationId Replica, ulong Registry, VersionStamp Term)
    : QuorumMessage(Replica, Registry, Term);

/// <summary>Asks for the omitted entry of a term that begins at <paramref name="Number"/>.</summary>
public sealed record TailRequest(IncarnationId Replica, ulong Registry, VersionStamp Term, long Number)
    : QuorumMessage(Replica, Registry, Term);

/// <summary>Answers a <see cref="TailRequest"/>, as long as that entry is the sender's tail.</summary>
public sealed record TailEntry(IncarnationId Replica, ulong Registry, VersionStamp Term, Mutations Entry)
    : QuorumMessage(Replica, Registry, Term);

/// <summary>
/// Replaces the mutations of a large committed entry for a voter that was sent it as a proposal. If either was lost,
/// the gap shows in the numbers.
/// </summary>
/// <param name="Replica">The leader.</param>
/// <param name="Registry">Unused, since a commit holds under any registry.</param>
/// <param name="Term">The term in which it was committed.</param>
/// <param name="Number">The number of its first mutation.</param>
/// <param name="Dependencies">As in <see cref="Mutations"/>.</param>
public sealed record Decided(
    IncarnationId Replica, ulong Registry, VersionStamp Term, long Number, VersionVector Dependencies)
    : QuorumMessage(Replica, Registry, Term);

/// <summary>Identifies an entry by the number of its first mutation and the term in which it was proposed.</summary>
public readonly record struct EntryName(long Number, VersionStamp Term);

/// <summary>An entry, and the term in which it was proposed.</summary>
public sealed record Proposal(VersionStamp Term, Mutations Entry);

/// <summary>Describes a replica's tail, which may still be committed.</summary>
/// <param name="Number">The number of its first mutation; 0 if there is no tail.</param>
/// <param name="Term">The term in which it was proposed.</param>
/// <param name="Clock">The lowest clock in any entry that the replica has had for that number.</param>
public readonly record struct UndecidedEntry(long Number, VersionStamp Term, ulong Clock);

/// <summary>Where a replica stands as a voter; part of its status.</summary>
/// <param name="Epoch">The last set of voters that it has installed, as a hash; 0 for none.</param>
/// <param name="IsDamaged">It may lack writes that it has acknowledged, so it counts for no majority.</param>
public readonly record struct VoteState(ulong Epoch, bool IsDamaged)
{
    /// <summary>The highest term that it has promised.</summary>
    public VersionStamp Promised { get; init; }

    /// <summary>Its tail.</summary>
    public UndecidedEntry Undecided { get; init; }
}
