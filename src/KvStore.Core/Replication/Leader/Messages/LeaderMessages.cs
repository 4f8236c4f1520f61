namespace KvStore.Core.Replication.Messages;

/// <summary>A replica's view of the leadership, which it reports in its status.</summary>
/// <param name="Sequence">Grows with each change, so that a late status does not undo a newer one.</param>
/// <param name="Leader">The leader that it follows or awaits; its own id if it claims the role.</param>
/// <param name="Claim">The number of that leader's claim; 0 for a leader that has not claimed the role yet.</param>
/// <param name="IsActive">True if it is the leader and has caught up.</param>
/// <param name="IsEligible">True if it serves, accepts writes and is not stopping.</param>
public readonly record struct LeaderView(
    long Sequence, IncarnationId Leader, long Claim, bool IsActive, bool IsEligible)
{
    /// <summary>Whether it shows a claim of that replica: the replica's own, or one that it follows.</summary>
    public bool IsClaimOf(IncarnationId replica) => Leader == replica && Claim > 0;

    /// <summary>Whether it names that leader, and that one of its claims.</summary>
    internal bool Names(IncarnationId leader, long claim) => Leader == leader && Claim == claim;

    /// <summary>Whether it names that replica as the candidate, which has not claimed the role yet.</summary>
    internal bool Awaits(IncarnationId candidate) => Names(candidate, claim: 0);
}

/// <summary>
/// An operator asks the leader to hand over, and all replicas to trust the successor. If it is lost, the operator sees
/// no change and repeats it.
/// </summary>
/// <param name="Successor">The replica that is to lead.</param>
public sealed record LeaderMove(IncarnationId Successor) : PeerMessage;

/// <summary>
/// A follower tells its leader how much its clients use it, so that the role can move to them. It is sent once a second
/// while they do. If several in a row are lost, the sender counts as idle.
/// </summary>
/// <param name="Replica">The sender.</param>
/// <param name="BatchesPerSecond">The batches of its clients that needed the leader.</param>
public sealed record ClientLoad(IncarnationId Replica, long BatchesPerSecond) : PeerMessage;

/// <summary>
/// The sender is alive, but a long command keeps it from sending its status. If several in a row are lost, its
/// followers elect another leader.
/// </summary>
/// <param name="Replica">The sender.</param>
public sealed record StillBusy(IncarnationId Replica) : PeerMessage;
