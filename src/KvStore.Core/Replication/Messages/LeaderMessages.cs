namespace KvStore.Core.Replication.Messages;

/// <summary>A replica's view of the leadership, which it reports in its status.</summary>
/// <param name="Sequence">Grows with each change, so that a late status does not undo a newer one.</param>
/// <param name="Leader">The leader that it follows or awaits; its own id if it claims the role.</param>
/// <param name="Term">The number of that leader's claim; 0 for a leader that has not claimed the role yet.</param>
/// <param name="IsActive">True if it is the leader and has caught up.</param>
/// <param name="IsEligible">True if it serves, accepts writes and is not stopping.</param>
public readonly record struct LeaderView(
    long Sequence, IncarnationId Leader, long Term, bool IsActive, bool IsEligible)
{
    /// <summary>True while it has unfinished calls to an earlier leader, which should not stop yet.</summary>
    public bool HasOldCalls { get; init; }
}

/// <summary>
/// An operator asks the leader to hand over. If it is lost, the operator sees no change and repeats it.
/// </summary>
/// <param name="Successor">The replica that is to lead.</param>
public sealed record LeaderMove(IncarnationId Successor) : PeerMessage;

/// <summary>
/// The sender is alive, but a long command keeps it from sending its status. If several in a row are lost, its
/// followers elect another leader.
/// </summary>
/// <param name="Replica">The sender.</param>
public sealed record StillBusy(IncarnationId Replica) : PeerMessage;

/// <summary>
/// Commands for the leader, from all connections of one round. The gateway repeats a request until it is answered, and
/// the leader runs each id at most once.
/// </summary>
/// <param name="Gateway">The sender.</param>
/// <param name="Leader">The receiver. Any other incarnation ignores the message.</param>
/// <param name="Position">The mutations that the leader must have applied before it runs the requests.</param>
/// <param name="Floor">The gateway has finished with every id below this, except those that are parked.</param>
/// <param name="Requests">The requests; none if only the floor has moved.</param>
public sealed record ForwardRequests(
    IncarnationId Gateway,
    IncarnationId Leader,
    VersionVector Position,
    long Floor,
    IReadOnlyList<ForwardRequest> Requests) : PeerMessage;

/// <summary>Consecutive commands of one connection.</summary>
/// <param name="Id">Unique at the gateway, and growing.</param>
/// <param name="ReplyOffset">The bytes of the reply that the gateway already has.</param>
/// <param name="Payload">The commands, which replication does not interpret. Empty for a read barrier.</param>
/// <param name="Step">What the gateway asks for.</param>
public readonly record struct ForwardRequest(
    long Id, int ReplyOffset, ReadOnlyMemory<byte> Payload, ForwardStep Step = ForwardStep.Run);

/// <summary>What a gateway asks for a request. The byte is part of the peer protocol.</summary>
public enum ForwardStep : byte
{
    /// <summary>Run it, or repeat its outcome.</summary>
    Run,

    /// <summary>Keep it parked, or repeat its outcome.</summary>
    Renew,

    /// <summary>End it unless it has run, and send its outcome.</summary>
    Withdraw,

    /// <summary>Forget a parked request, without a reply. If this is lost, the request's lease runs out.</summary>
    Release,
}

/// <summary>The leader's answers. If it is lost, the gateway asks again and gets the stored answers.</summary>
/// <param name="Leader">The sender.</param>
/// <param name="Gateway">The receiver. Any other incarnation ignores the message.</param>
/// <param name="Position">The mutations that the gateway must have applied before it answers its clients.</param>
/// <param name="Replies">The answers.</param>
public sealed record ForwardReplies(
    IncarnationId Leader, IncarnationId Gateway, VersionVector Position, IReadOnlyList<ForwardReply> Replies)
    : PeerMessage;

/// <summary>The answer to one request, or a piece of a long one.</summary>
/// <param name="Id">The request.</param>
/// <param name="Outcome">What became of it.</param>
/// <param name="Offset">Where this piece begins in the reply.</param>
/// <param name="IsLast">False if the gateway must ask for more.</param>
/// <param name="Bytes">The piece.</param>
public readonly record struct ForwardReply(
    long Id, ForwardOutcome Outcome, int Offset, bool IsLast, ReadOnlyMemory<byte> Bytes);

/// <summary>What became of a forwarded request. The byte is part of the peer protocol.</summary>
public enum ForwardOutcome : byte
{
    /// <summary>Nothing is known yet.</summary>
    Pending,

    /// <summary>The leader ran it.</summary>
    Answered,

    /// <summary>It did not run, because the leadership has moved. It may be submitted again.</summary>
    Moved,

    /// <summary>It did not run, and never will: no leader was ready for it in time.</summary>
    NotApplied,

    /// <summary>It may or may not have run.</summary>
    Unknown,

    /// <summary>It is a blocking command that waits on the leader. Another outcome follows.</summary>
    Parked,
}
