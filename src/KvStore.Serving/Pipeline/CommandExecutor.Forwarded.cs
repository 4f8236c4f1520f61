using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline.Blocking;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Pipeline;

/// <content>Counts the commands that other nodes have run for this node's clients.</content>
public sealed partial class CommandExecutor
{
    /// <summary>Counts a command whose reply has just been relayed, and logs it if it was slow.</summary>
    /// <param name="spec">The command.</param>
    /// <param name="arguments">Its arguments, the name included.</param>
    /// <param name="session">Its connection.</param>
    /// <param name="reply">Has its reply.</param>
    /// <param name="microseconds">Its share of the round trip.</param>
    internal void CountForwarded(
        CommandSpec spec, RequestArguments arguments, ClientSession session, ReplyWriter reply, double microseconds)
    {
        var (statistics, log) = (_statistics.ForwardedOf(spec), _statistics.SlowLog);
        // A blocking command was counted when it was sent, since it may never get a reply.
        if (session.Continuation is not BlockedClient)
            statistics.AddCall(microseconds);
        if (reply.HasError)
        {
            statistics.Failed++;
            _statistics.Errors.Count(reply.ErrorCode, isRelayed: true);
            reply.ForgetError();
        }

        // A command that runs in constant time is not the cause of a slow round trip.
        if (!log.Takes(microseconds) || (arguments.Count <= spec.MaxQuickArguments && !log.TimesAll)
            || spec.Role == TransactionRole.Executes)
            return;
        var context = ContextFor(session, reply) with { Spec = spec };
        context.Point(arguments);
        log.Add(SlowCommand.Describe(in context, (long)microseconds));
    }
}
