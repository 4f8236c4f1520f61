using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core.Flow;
using KvStore.Core.Storage;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;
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
    /// True if a stopping node closes the connection instead of refusing a command. Libraries send an unanswered
    /// command to another node, but pass LOADING on to the application.
    /// </summary>
    public static bool ClosesInstead(ref readonly CommandContext context)
    {
        var (session, server) = (context.Session, context.Server);
        // Commands after this one have been sent to other nodes, and must not be repeated.
        if (session.Routes is { HasReplies: true })
            return false;
        if (StopNotices.For(session, server.IsClusterMode) == StopNotice.Refusal)
            return false;
        return server.Closing || IsScriptOnQueue(in context);
    }

    // A node that is being removed keeps its port open, and answers other commands with the cause. But after LOADING,
    // BullMQ runs the job again that its script was to complete.
    private static bool IsScriptOnQueue(ref readonly CommandContext context)
    {
        if (!context.Spec.ExecutesOthers)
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
