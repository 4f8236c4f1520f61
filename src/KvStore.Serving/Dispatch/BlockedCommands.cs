using KvStore.Commands.Execution;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Blocking;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Dispatch;

/// <summary>Suspends a batch at a blocking command, and answers the command when its wait is over.</summary>
internal sealed class BlockedCommands(BlockedClients blocked, Replica replica)
{
    /// <summary>Queues the command that has just run here and found nothing to take.</summary>
    public void Wait(Waiter waiter, ref CommandContext context)
    {
        var (spec, session) = (context.Spec, context.Session);
        context.Waiter = null;
        waiter.IsInRounds = session.IsInRounds;
        waiter.NeedsLeader = waiter.IsInRounds
            || (spec.Writes && session.Levels.Of(spec.KindOf(context.Arguments)) == ConsistencyLevel.Leader);
        context.Suspend(blocked.Wait(session, waiter));
    }

    /// <summary>Answers the batch's current command; null if it must be admitted again, at another node.</summary>
    public Verdict? Resume(BlockedClient client, CommandBatch batch, ref CommandContext context)
    {
        if (context.Session.IsListener)
            context.Session.MovePushesTo(context.Reply);
        if (!client.IsOver)
        {
            context.Suspend(client);
            return Verdict.Wait;
        }
        if (client.Resolved is { } resolved)
            context.Point(batch.Rewrite(batch.Next - 1, resolved));
        client.Resolved = null;
        if (client.Reply is { } reply)
        {
            // The log may have failed on this very pop.
            if (context.Spec.Writes && context.Server.WriteRefusal is { } refusal && reply[0] != '-')
                return Verdict.Refuse("ERR the last request may or may not have been applied: " + refusal);
            context.Reply.Relay(reply);
            return Verdict.Answered;
        }
        return AnswerUnserved(client, ref context);
    }

    /// <summary>
    /// Passes on the verdict for a blocking command, unless a lost leader may have served it. Running it again, or an
    /// error that says that it did not run, would then hide the loss of an element.
    /// </summary>
    public Verdict ResolveDoubt(Verdict verdict, ref readonly CommandContext context)
    {
        var (remote, client) = (context.Session.Remote, context.Session.Continuation as BlockedClient);
        if ((remote?.Doubt ?? client?.Doubt) is not { } doubt
            || verdict.Kind is VerdictKind.Wait or VerdictKind.Answered)
            return verdict;
        remote?.Doubt = null;
        client?.Doubt = null;
        return verdict.Kind == VerdictKind.Run && !MayHaveServed(doubt, in context)
            ? verdict
            : Verdict.Refuse(Errors.LeaderLost);
    }

    private bool MayHaveServed(Doubt doubt, ref readonly CommandContext context)
    {
        if (doubt.Group != replica.Groups.Name)
            return true;
        foreach (var i in context.Spec.DeclaredKeysIn(context.Arguments))
        {
            var key = new StorageKey(context.Session.Database, context[i]).ToArray();
            if (replica.Leadership.MayHaveWritten(doubt.Leader, doubt.Number, key))
                return true;
        }

        return false;
    }

    private Verdict? AnswerUnserved(BlockedClient client, ref CommandContext context)
    {
        switch (blocked.EndOf(client))
        {
            case WaitEnd.Timeout:
                context.Reply.NullArray();
                return Verdict.Answered;
            case WaitEnd.Error:
                return Verdict.Refuse(Errors.Unblocked);
            // A remote session hands the command back, and its caller knows why it was withdrawn.
            case WaitEnd.Gone when context.Server.Stopping || context.Session.Remote is not null:
                return Verdict.Refuse(Errors.Stopping);
            case WaitEnd.Gone:
                // As in Redis, neither this command nor those after it get a reply.
                context.Session.Closing = true;
                return Verdict.Answered;
            default:
                return null;
        }
    }
}
