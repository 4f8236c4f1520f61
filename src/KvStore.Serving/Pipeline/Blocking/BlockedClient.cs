using KvStore.Commands.Sessions;
using KvStore.Core.Flow;
using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Pipeline.Blocking;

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
/// A connection's blocking command. It waits in this node's queues or in another's, and moves among them when the
/// leader or the slot map changes. <see cref="BlockedClients"/> wakes its batch.
/// </summary>
public sealed class BlockedClient : IContinuation
{
    private readonly BlockedClients _all;

    internal BlockedClient(BlockedClients all, ClientSession session, long startedMs, long number) =>
        (_all, Session, StartedMs, Number) = (all, session, startedMs, number);

    /// <summary>The connection.</summary>
    public ClientSession Session { get; }

    /// <inheritdoc/>
    public bool IsOver => Waiter is null && Withdraw is null;

    /// <inheritdoc/>
    public bool HasRead => Reply is not null;

    /// <inheritdoc/>
    public bool IsBlocked => DeadlineMs != 0;

    /// <summary>Grows with each blocking command of this node.</summary>
    internal long Number { get; }

    /// <summary>When the command arrived, on the replica's monotonic clock.</summary>
    internal long StartedMs { get; }

    /// <summary>When its time is up; 0 until a node has parsed the command and queued it.</summary>
    internal long DeadlineMs { get; set; }

    internal WaitEnd End { get; set; }

    /// <summary>Set while it waits on this node.</summary>
    internal Waiter? Waiter { get; set; }

    /// <summary>Set while it is at another node, or waits to be sent to one. Asks for the end of that wait.</summary>
    internal Action? Withdraw { get; set; }

    /// <summary>Set from the loss of its leader until the next one has queued it.</summary>
    internal Doubt? Doubt { get; set; }

    /// <summary>The rules of its user when it was last sent to another node, which keeps a copy of them.</summary>
    internal UserRules? SentRules { get; set; }

    /// <summary>True if it waits at another node with permissions that its user may have lost since.</summary>
    internal bool HasOutdatedRules =>
        Withdraw is not null && IsBlocked && !Session.User.MayDoAll && !ReferenceEquals(SentRules, Session.User.Rules);

    /// <summary>The arguments with which XREAD has waited, for its next node.</summary>
    internal RequestArguments? Resolved { get; set; }

    /// <summary>Its reply, if it was served on this node.</summary>
    internal byte[]? Reply { get; set; }

    /// <inheritdoc/>
    public Wait? NextChange(Signals signals) => null;

    /// <inheritdoc/>
    public bool TryEnd(bool withError)
    {
        if (IsOver || End != WaitEnd.None)
            return false;
        _all.End(this, withError ? WaitEnd.Error : WaitEnd.Timeout);
        return true;
    }
}
