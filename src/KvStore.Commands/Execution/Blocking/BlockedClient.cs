using System.Buffers.Binary;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Leading;
using KvStore.Core.Replication.Messages;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution.Blocking;

/// <summary>Why a blocking command stops waiting before it is served.</summary>
internal enum WaitEnd
{
    /// <summary>It goes on waiting.</summary>
    None,

    /// <summary>Its time is up, or CLIENT UNBLOCK says so.</summary>
    Timeout,

    /// <summary>CLIENT UNBLOCK with ERROR.</summary>
    Error,

    /// <summary>The client has ended its input, or the node is stopping.</summary>
    Gone,

    /// <summary>The node is about to stop. The command leaves its queue, and is not answered yet.</summary>
    Draining,
}

/// <summary>
/// A connection's blocking command, as its gateway sees it. It waits in this node's queues, at the leader or in
/// another group, and moves among them when the leader or the slot map changes. It is never polled:
/// <see cref="BlockedClients.Woken"/> reports when its batch must run again.
/// </summary>
public sealed class BlockedClient : ISuspension, IBlockingCaller
{
    private readonly BlockedClients _all;

    internal BlockedClient(BlockedClients all, ClientSession session, long startedMs, long number) =>
        (_all, Session, StartedMs, Number) = (all, session, startedMs, number);

    /// <summary>The connection.</summary>
    public ClientSession Session { get; }

    /// <inheritdoc/>
    public bool IsOver => Waiter is null && Withdraw is null && Call is not { Outcome: ForwardOutcome.Pending };

    /// <inheritdoc/>
    public bool HasRead => Reply is not null;

    /// <inheritdoc/>
    public bool IsBlocked => DeadlineMs != 0;

    /// <inheritdoc/>
    public bool IsWoken => true;

    /// <summary>Grows with each blocking command of this node.</summary>
    internal long Number { get; }

    /// <summary>When the command arrived, on the replica's monotonic clock.</summary>
    internal long StartedMs { get; }

    /// <summary>When its time is up; 0 until a node has parsed the command and parked it.</summary>
    internal long DeadlineMs { get; set; }

    internal WaitEnd End { get; set; }

    /// <summary>Set while it waits on this node.</summary>
    internal Waiter? Waiter { get; set; }

    /// <summary>Set if it was last sent to the leader.</summary>
    internal ForwardedCall? Call { get; set; }

    /// <summary>Set while it waits in another group, or for the slot map. Asks for the end of that wait.</summary>
    internal Action? Withdraw { get; set; }

    /// <summary>The rules of its user when it was last sent to the leader, which keeps a copy of them.</summary>
    internal UserRules? SentRules { get; set; }

    /// <summary>True if the leader has parked it with permissions that its user may have lost since.</summary>
    internal bool HasOutdatedRules =>
        (Call is not null || Withdraw is not null) && IsBlocked
        && !Session.User.MayDoAll && !ReferenceEquals(SentRules, Session.User.Rules);

    /// <summary>The arguments with which XREAD has waited here, once it has left the queues unserved.</summary>
    internal RequestArguments? Resolved { get; set; }

    /// <summary>Its reply, if it was served on this node.</summary>
    internal byte[]? Reply { get; set; }

    /// <inheritdoc/>
    public bool TryEnd(bool withError)
    {
        if (IsOver || End != WaitEnd.None)
            return false;
        _all.End(this, withError ? WaitEnd.Error : WaitEnd.Timeout);
        return true;
    }

    // The note is the command's timeout.
    void IBlockingCaller.OnParked(ReadOnlySpan<byte> note) =>
        _all.SetDeadline(this, BinaryPrimitives.TryReadInt64LittleEndian(note, out var timeoutMs) ? timeoutMs : 0);

    void IBlockingCaller.OnEnded(ForwardedCall forwarded)
    {
        if (forwarded == Call)
            _all.Finish(this);
    }
}
