using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Families.Transactions;

/// <summary>
/// MULTI, EXEC and DISCARD. What stands between them is queued by the executor, and executed by EXEC in one turn, which
/// nothing divides: no command in it can wait, and the reply may be as long as all of theirs.
/// </summary>
internal static class TransactionCommands
{
    public static void Multi(ref CommandContext context)
    {
        if (context.Session.Transaction is not null)
        {
            context.Reply.Error("ERR MULTI calls can not be nested"u8);
            return;
        }
        context.Session.Transaction = new Transaction();
        context.Reply.Ok();
    }

    public static void Discard(ref CommandContext context)
    {
        if (context.Session.Transaction is null)
        {
            context.Reply.Error("ERR DISCARD without MULTI"u8);
            return;
        }
        context.Connections.Discard(context.Session);
        context.Reply.Ok();
    }

    /// <summary>
    /// Executes all that is queued, or nothing: an error for a command that could not be queued, or can't be executed
    /// any more, comes before the null for a watched key that has changed.
    /// </summary>
    public static void Exec(ref CommandContext context)
    {
        if (context.Session.Transaction is not { } transaction)
        {
            context.Reply.Error("ERR EXEC without MULTI"u8);
            return;
        }
        context.Session.Transaction = null;
        var refusal = context.Authorization.RefusalOfTransaction(transaction);
        var hasChanged = context.Connections.HasWatchedKeyChanged(context.Session);
        context.Connections.Unwatch(context.Session);
        if (refusal is not null)
            context.Reply.Error(Errors.Discarded(refusal));
        else if (transaction.IsAborted)
            context.Reply.Error("EXECABORT Transaction discarded because of previous errors."u8);
        else if (hasChanged is null)
            context.Reply.Error(Errors.WatchLost);
        else if (hasChanged.Value)
            context.Reply.NullArray();
        else
            Execute(transaction, ref context);
        context.Session.UpdateLevels();
    }

    private static void Execute(Transaction transaction, ref CommandContext context)
    {
        var (reply, session, running) = (context.Reply, context.Session, context.Running);
        var database = session.Database;
        reply.Array(transaction.Count);
        var isUndoable = transaction.MayWrite && running.TryBegin();
        string? refusal = null;
        foreach (ref readonly var command in transaction.Commands)
        {
            refusal = RefusalByMemory(reply);
            if (refusal is not null)
                running.Exceed(refusal);
            // One that has committed some of its writes must run to its end.
            if (isUndoable ? running.Excess is not null : refusal is not null)
                break;
            // HELLO may have changed it.
            reply.SwitchTo(session.Format);
            context.Executor.CallInTransaction(
                (CommandSpec)command.Command, transaction.ArgumentsOf(command), reply, session);
            if (running.Excess is not null)
                break;
        }
        if ((isUndoable ? running.End() : refusal) is { } excess)
        {
            session.Database = database;
            reply.Rollback();
            reply.Error(Errors.Discarded(excess));
        }
        // What follows in the batch is for the database that a SELECT in the transaction may have chosen.
        context.Select(context.Session.Database);
    }

    // Many short replies add up to a long one.
    private static string? RefusalByMemory(ReplyWriter reply)
    {
        try
        {
            reply.ReserveForNested();
            return null;
        }
        catch (ReplyTooLongException error)
        {
            return Errors.ReplyLacksMemory(error.LackingBytes);
        }
    }
}
