using KvStore.Commands.Execution;
using KvStore.Core.Storage.Cold;
using KvStore.Serving.Forwarding.Caller;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Waits;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Dispatch;

/// <summary>
/// Runs the commands that may meet an unreadable cold value. While a peer may still supply that, the command,
/// transaction or script is rolled back, waits for the repair, and runs again. Used on the store's turn.
/// </summary>
internal sealed class Reruns(CommandParts parts)
{
    /// <summary>
    /// Ends the attempts if the disk fails each repaired value again. A caller gives up after 50 hand-backs.
    /// </summary>
    private const int MaxReruns = 40;

    private readonly RunningTransaction _running = parts.Running;
    private readonly ColdKeys _keys = parts.Waits.ColdKeys;

    /// <summary>Runs an admitted command. It is suspended if it must run again.</summary>
    public void Call(CommandSpec spec, ref CommandContext context)
    {
        var session = context.Session;
        var (database, transaction) = (session.Database, session.Transaction);
        // EXEC ends its watch, which must also cover the wait.
        var watch = spec.Role == TransactionRole.Executes ? parts.Watched.Copy(session.Watch) : null;
        try
        {
            if (TryCall(spec, transaction, ref context))
            {
                if (!context.IsSuspended)
                    session.Reruns = default;
                return;
            }
            context.Select(database);
            session.Transaction = transaction;
            if (watch is not null)
                (session.Watch, watch) = (watch, null);
            AwaitRepairs(spec, ref context);
        }
        finally
        {
            if (watch is not null)
                parts.Watched.Remove(watch);
        }
    }

    // A rollback undoes the writes and their messages, but no change of the connection or the node.
    private static bool IsUndone(Transaction transaction)
    {
        foreach (ref readonly var queued in transaction.Commands)
        {
            var spec = (CommandSpec)queued.Command;
            if (!spec.IsScript && spec.Has(CommandFlags.NoScript | CommandFlags.Admin))
                return false;
            if (spec.Has(CommandFlags.PubSub) && !transaction.MayWrite)
                return false;
        }
        return true;
    }

    // False if it must run again.
    private bool TryCall(CommandSpec spec, Transaction? transaction, ref CommandContext context)
    {
        var session = context.Session;
        var isUndoable = session.Continuation is null && _keys.WritesColdKey(spec, context.Arguments, session)
            && _running.TryBegin();
        var isRepeatable = isUndoable || IsRepeatable(spec);
        (_running.Unreadable, _running.HasLastingEffects) = (null, false);
        try
        {
            parts.Executor.Call(spec, ref context);
        }
        catch (UnreadableValueException error)
        {
            _running.Fail(error, Errors.Unreadable(error, spec));
            if (isRepeatable && MayRerun(session))
                return false;
            session.Reruns = default;
            throw;
        }
        finally
        {
            if (isUndoable)
                _running.End();
        }
        if (!MayRerun(session))
            return true;
        // A transaction or script has caught the error, and has rolled itself back.
        if (spec.Role == TransactionRole.Executes)
            return !IsUndone(transaction!);
        return !spec.IsScript;
    }

    // Whether it can run again without a rollback.
    private static bool IsRepeatable(CommandSpec spec)
    {
        if (spec.IsScript || spec.ValueUse == ValueUse.Unnamed)
            return true;
        return !spec.MayWrite && !spec.Has(CommandFlags.Admin);
    }

    private bool MayRerun(ClientSession session)
    {
        if (_running is not { Unreadable.MayBeRepaired: true, HasLastingEffects: false })
            return false;
        return session is { Reruns.Count: < MaxReruns, Continuation: not IRoutes };
    }

    private void AwaitRepairs(CommandSpec spec, ref CommandContext context)
    {
        var session = context.Session;
        var repairs = _keys.ForRepairs(spec, context.Arguments, session);
        session.Reruns = new(session.Reruns.Count + 1, repairs);
        session.Remote?.Trace?.ForgetCommand();
        // A draft cannot wait. The caller sends the command again, which then waits before its round.
        if (session.IsInRounds)
            Router.HandBack(ref context);
        else
            context.Await(repairs);
    }
}
