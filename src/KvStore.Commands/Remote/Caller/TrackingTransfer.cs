using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Commands.Users;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Remote.Caller;

/// <summary>
/// NOLOOP for a script that runs on the leader. Only the leader can tell the script's writes from those of others, so
/// it first takes over the declared keys that this node tracks: a barrier reads them there. When that returns, this
/// node has reported every earlier change, and the leader reports every later one.
/// </summary>
internal sealed class TrackingTransfer(Admission admission, Targets targets, RequestWriter writer)
{
    /// <summary>Suspends the current command for the barrier; false if it needs none.</summary>
    public bool TryBegin(ref CommandContext context)
    {
        var session = context.Session;
        if (session.Tracking is not { SkipsOwnWrites: true } reader || !context.Spec.IsScript
            || TrackedKeys(reader, in context) is not { Count: > 0 } keys)
            return false;

        var words = new ArgumentList();
        words.Add("exists"u8);
        foreach (var key in keys)
            words.Add(key);
        var (exists, arguments) = (context.Table.Find("exists"u8)!, words.Take(0, words.Count));
        var client = targets.RoutesOf(session);
        if (!admission.MaySendAhead(exists, arguments, session)
            || targets.SessionAt(context.Replica.Groups.Name, Target.Leader, client) is not { } handle)
            return false;

        client.Ask(handle, isBarrier: true);
        handle.TransferredKeys = keys;
        writer.Begin(handle, in context);
        writer.Add(exists, arguments);
        writer.End();
        context.Suspend(client);
        return true;
    }

    private static List<byte[]> TrackedKeys(TrackingState reader, ref readonly CommandContext context)
    {
        List<byte[]> keys = [];
        foreach (var i in KeyAccess.KeysOf(context.Spec, context.Arguments))
        {
            if (context.Tracking.Remembers(reader, context[i]))
                keys.Add(context[i].ToArray());
        }

        return keys;
    }
}
