namespace KvStore.Serving.Forwarding.Links;

/// <summary>The first byte of a frame on a link. The number of a remote session follows in 8 bytes.</summary>
internal enum FrameKind : byte
{
    /// <summary>To the callee: a request, in <see cref="RequestFormat"/>. A session has one at a time.</summary>
    Run,

    /// <summary>To the callee: stop waiting. A <see cref="Cancellation"/> follows.</summary>
    Cancel,

    /// <summary>To the callee: the connection has ended, or has gone on to another node.</summary>
    Close,

    /// <summary>To the callee: the connection's options of CLIENT TRACKING. From it: they apply.</summary>
    Track,

    /// <summary>To the caller: a <see cref="RunOutcome"/>, the callee's epoch in 8 bytes, and RESP replies.</summary>
    Reply,

    /// <summary>Either way: the sender's <see cref="Links.Position"/>, for the requests or replies before it.</summary>
    Position,

    /// <summary>To the caller: a count and as many keys to invalidate; 0 for all.</summary>
    Invalidate,

    /// <summary>To the caller: the callee is stopping, and waits until the link is ended.</summary>
    Leaving,

    /// <summary>
    /// To the caller: a blocking command has found nothing to take. Its timeout follows in 8 bytes, and for XREAD the
    /// command with which it waits.
    /// </summary>
    Blocked,

    /// <summary>To the caller: that command has left its queues, and may have taken something.</summary>
    Unblocked,

    /// <summary>
    /// To the callee: the connection's address and user, before its first request and after a change.
    /// </summary>
    Client,

    /// <summary>To the caller: acknowledge this segment now, and not with the next tick.</summary>
    Probe,

    /// <summary>To the caller, before the reply to a monitored request: the calls of its scripts.</summary>
    ScriptCalls,

    /// <summary>
    /// To the caller, before the reply to a peer's session with NOLOOP: the versions that its
    /// request has written. Without it, the connection gets needless invalidations.
    /// </summary>
    Written,

    /// <summary>
    /// To the callee, before a request with WATCH: answer with the marks. Before one with EXEC, the connection's watch
    /// follows. Since protocol 21.
    /// </summary>
    Watch,

    /// <summary>To the callee, before a request of a resumable session: its numbers. Since protocol 21.</summary>
    Numbers,
}

/// <summary>How a request ended. Unless it was <see cref="Lost"/>, the commands without a reply have not run.</summary>
internal enum RunOutcome : byte
{
    /// <summary>It ran to its end, or up to a command that the callee has handed back.</summary>
    Ran,

    /// <summary>The next command needs the leader, which the callee is not.</summary>
    NeedsLeader,

    /// <summary>The callee is loading or stopping.</summary>
    Closed,

    /// <summary>One end waited too long for the other's writes, or the callee for its lease or its role.</summary>
    Overdue,

    /// <summary>Its round may still be committed, so the request must be repeated. The session has ended.</summary>
    InDoubt,

    /// <summary>The last reply is an error that stands for all remaining commands. The session has ended.</summary>
    Failed,

    /// <summary>The next command may write, and the callee does not hold the client's resumable session.</summary>
    Unbound,

    /// <summary>The link was lost, so any of the commands may have run. Never sent.</summary>
    Lost,

    /// <summary>The link was lost before the callee had a lease. Never sent.</summary>
    Unreached,
}

/// <summary>Why a remote session must stop waiting.</summary>
internal enum Cancellation : byte
{
    /// <summary>A blocking command is withdrawn, or the client has gone.</summary>
    Withdrawn,

    /// <summary>CLIENT UNBLOCK, for WAIT and its like.</summary>
    Timeout,

    /// <summary>The same with ERROR.</summary>
    Error,
}
