using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Blocking;
using KvStore.Commands.Forwarding;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Leading;
using KvStore.Core.Replication.Messages;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Dispatch;

/// <summary>Suspends a batch at a blocking command, and answers the command when its wait is over.</summary>
internal sealed class BlockedCommands(CommandExecutor executor, MapWaits waits)
{
    /// <summary>Queues the command that has just run here and found nothing to take.</summary>
    public void Wait(Waiter waiter, ref CommandContext context)
    {
        var (spec, session) = (context.Spec, context.Session);
        context.Waiter = null;
        waiter.NeedsLeader =
            spec.Writes && CommandLevels.Of(spec, context.Arguments, session.Levels) == ConsistencyLevel.Leader;
        context.Suspend(executor.Blocked.Wait(session, waiter));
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
        return client.Call?.Outcome switch
        {
            ForwardOutcome.Answered when ForwardFormat.EpochIfNotServed(client.Call.Reply.Span) is { } epoch =>
                AnswerUnserved(client, ref context) ?? waits.AfterBounce(client.Call.Leader, epoch, ref context),
            ForwardOutcome.Answered => Relay(client.Call, ref context),
            ForwardOutcome.Unknown => Verdict.Refuse(Errors.LeaderLost),
            _ => AnswerUnserved(client, ref context),
        };
    }

    private Verdict Relay(ForwardedCall call, ref CommandContext context)
    {
        var reply = new ForwardedRun(call, commands: 1, startedAt: 0).TakeReply();
        if ((RunStatus)call.Reply.Span[0] == RunStatus.Refused)
            return Verdict.Refuse(Encoding.Latin1.GetString(reply));
        context.Session.ForwardedWrites.Note(call.Leader, call.LeaderNumber);
        context.Reply.Relay(reply);
        if (context.Reply.HasError)
            executor.CountError(context.Reply);
        return Verdict.Answered;
    }

    private Verdict? AnswerUnserved(BlockedClient client, ref CommandContext context)
    {
        switch (executor.Blocked.EndOf(client))
        {
            case WaitEnd.Timeout:
                context.Reply.NullArray();
                return Verdict.Answered;
            case WaitEnd.Error:
                return Verdict.Refuse(Errors.Unblocked);
            // A guest hands the command back, and its gateway knows why it was withdrawn.
            case WaitEnd.Gone when context.Server.Stopping || context.Session.Guest is not null:
                return Verdict.Refuse(Errors.Stopping);
            case WaitEnd.Gone:
                // As in Redis, neither this command nor those after it get a reply.
                context.Session.Closing = true;
                return Verdict.Answered;
            default:
                return client is { IsBlocked: false, Call.Outcome: ForwardOutcome.NotApplied }
                    ? Verdict.Refuse(Errors.NoLeader)
                    : null;
        }
    }
}
