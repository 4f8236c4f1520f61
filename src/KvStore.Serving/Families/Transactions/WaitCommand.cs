using KvStore.Commands.Execution;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Families.Transactions;

/// <summary>WAIT and WAITAOF: how many nodes have what this connection has written.</summary>
internal static class WaitCommand
{
    /// <summary>
    /// <c>WAIT numreplicas timeout</c>: answers when so many peers have applied all that was written before the
    /// connection was answered last, its own writes first of all, or when so many milliseconds have passed, 0 for no
    /// end; always with how many there are.
    /// </summary>
    public static void Wait(ref CommandContext context)
    {
        if (!context.TryInteger(1, out var peers) || !context.TryTimeout(2, out var timeoutMs))
            return;
        var (replica, number, forwarded) = (context.Replica, NumberOf(in context), context.Session.ForwardedWrites);
        if (MayAnswer(ref context, timeoutMs, () => replica.Quorum.CountHolding(number, forwarded) >= peers))
            context.Reply.Integer(Known(replica.Quorum.CountHolding(number, forwarded), in context));
    }

    /// <summary>
    /// <c>WAITAOF numlocal numreplicas timeout</c>: as WAIT, of what is on the disk of this node, 0 or 1, and on those
    /// of peers.
    /// </summary>
    public static void WaitForDisks(ref CommandContext context)
    {
        if (!context.TryInteger(1, out var local) || !context.TryInteger(2, out var peers)
            || !context.TryTimeout(3, out var timeoutMs))
            return;
        if (local is < 0 or > 1)
        {
            context.Reply.Error("ERR value is out of range, value must between 0 and 1"u8);
            return;
        }
        var (replica, number, forwarded) = (context.Replica, NumberOf(in context), context.Session.ForwardedWrites);
        if (local > 0 && replica.Status.SyncedNumber is null)
        {
            context.Reply.Error("ERR WAITAOF cannot be used when numlocal is set but kv.durability is off.");
            return;
        }
        int OwnDisk() => replica.Quorum.IsSynced(number, forwarded) ? 1 : 0;
        int PeerDisks() => replica.Quorum.CountSynced(number, forwarded);
        if (context.Session.Continuation is null && !context.IsNested)
            replica.Quorum.AskSyncs(number, forwarded, here: OwnDisk() < local, onPeers: PeerDisks() < peers);
        if (!MayAnswer(ref context, timeoutMs, () => OwnDisk() >= local && PeerDisks() >= peers))
            return;
        context.Reply.Array(2);
        context.Reply.Integer(Known(OwnDisk(), in context));
        context.Reply.Integer(Known(PeerDisks(), in context));
    }

    /// <summary>
    /// True when there is enough, or the time is up; otherwise the command waits, or was ended with an error, and has
    /// answered that.
    /// </summary>
    internal static bool MayAnswer(ref CommandContext context, long timeoutMs, Func<bool> isEnough)
    {
        var wait = context.Session.Continuation as ReplicationWait
            ?? new ReplicationWait(context.Replica, context.Session, NumberOf(in context), timeoutMs, isEnough);
        if (!wait.IsOver && !context.IsNested)
        {
            context.Replica.Quorum.AskAcknowledgements(context.Session.ForwardedWrites);
            context.Suspend(wait);
            return false;
        }
        if (wait.HasFailed)
            context.Reply.Error(Errors.Unblocked);
        return !wait.HasFailed;
    }

    // In a transaction, the other groups that the connection has written to cannot be asked.
    private static int Known(int nodes, ref readonly CommandContext context) =>
        context.Session.Routes is { HasWritten: true } ? 0 : nodes;

    // What is written while the command waits is none of its business.
    private static long NumberOf(ref readonly CommandContext context) =>
        context.Session.Continuation is ReplicationWait wait
            ? wait.Number
            : context.Executor.NumberKnownTo(context.Session);
}
