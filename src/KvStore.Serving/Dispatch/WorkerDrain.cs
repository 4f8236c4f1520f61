using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core.Flow;
using KvStore.Core.Storage;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views;

namespace KvStore.Serving.Dispatch;

/// <summary>
/// How a stopping node treats the workers of job queues. They take a job with one command and claim or complete it
/// with others, so a refusal in between loses the job or runs it twice.
/// </summary>
internal static class WorkerDrain
{
    /// <summary>
    /// Passes on the verdict for a blocking command, unless the node is draining. Then the command takes nothing, and
    /// waits: an error now would make the worker reconnect, and abandon the jobs that it has prefetched.
    /// </summary>
    public static Verdict Admit(Verdict verdict, ref CommandContext context)
    {
        var (session, server) = (context.Session, context.Server);
        if (!verdict.Proceeds || session.Remote is not null)
            return verdict;
        session.IsWorker |= context.Spec.Writes;
        if (!server.Draining)
            return verdict;
        if (server.Stopping)
            return Verdict.Refuse(Errors.Stopping);
        context.Suspend(new UntilStopping(server));
        return Verdict.Wait;
    }

    /// <summary>
    /// True if a refused command, and all after it, must get no reply. ioredis resends unanswered commands when it has
    /// reconnected, but passes LOADING on, and BullMQ then runs the job again that its script was to complete.
    /// KvStore.Client needs the error to know that it may resend, and is told apart by RESP3.
    /// </summary>
    public static bool LeavesUnanswered(string error, ref readonly CommandContext context)
    {
        if (error != Errors.Stopping || !context.Spec.ExecutesOthers || context.Session.RespVersion == 3)
            return false;
        var declared = KeyPositions.Counted(context.Arguments, index: 2);
        foreach (var i in new CommandKeys(KeyPositions.NoKey, declared, context.Count))
        {
            if (context.Keyspace.TypeOf(context[i]) is KeyType.List or KeyType.SortedSet or KeyType.Stream)
                return true;
        }
        return false;
    }

    private sealed record UntilStopping(IServerInfo Server) : IContinuation
    {
        public bool IsOver => Server.Stopping;

        public Wait NextChange(Signals signals) => signals.Tick.Next;
    }
}
