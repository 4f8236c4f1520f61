using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Commands.Views;
using KvStore.Core.Storage;

namespace KvStore.Commands.Families.Transactions;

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
        context.Executor.Discard(context.Session);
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
        var refusal = RefusalOf(transaction, ref context);
        WatchCommands.FindExpired(ref context);
        var hasChanged = context.Executor.Unwatch(context.Session);
        if (refusal is not null)
            context.Reply.Error(Errors.Discarded(refusal));
        else if (transaction.IsAborted)
            context.Reply.Error("EXECABORT Transaction discarded because of previous errors."u8);
        else if (hasChanged)
            context.Reply.NullArray();
        else
            Execute(transaction, ref context);
        context.Session.UpdateLevels();
    }

    /// <summary>The key of all that is queued, and of the watch.</summary>
    public static EnclosedKey FindKey(ref readonly CommandContext context)
    {
        // One that will execute nothing says why by itself.
        if (context.Session.Transaction is not { IsAborted: false } transaction)
            return default;
        if (transaction.Count > EnclosedKey.MaxCommands)
            return EnclosedKey.Refused(Errors.TooManyInBallot);
        byte[]? key = null;
        foreach (ref readonly var command in transaction.Commands)
        {
            var spec = (CommandSpec)command.Command;
            if (!BallotGate.IsOffered(spec))
                return EnclosedKey.Refused(Errors.NotAtThisLevel(spec));
            if (spec.Fields.First > 0)
                return EnclosedKey.Refused(Errors.FieldsInTransaction(spec));
            var arguments = transaction.ArgumentsOf(command);
            key ??= arguments[1].ToArray();
            if (!EnclosedKey.IsAllOf(spec, arguments, key))
                return EnclosedKey.Refused(Errors.SeveralKeysInTransaction);
        }
        var watched = context.Session.Watch?.Keys ?? [];
        var name = key is not null ? StorageKey.ToArray(StorageKeyKind.Key, context.Session.Database, key)
            : watched.Count > 0 ? watched[0]
            : null;
        // The voters are not asked whether another key has changed.
        return watched.TrueForAll(k => k.AsSpan().SequenceEqual(name))
            ? new EnclosedKey(name, transaction.MayWrite, Refusal: null)
            : EnclosedKey.Refused(Errors.SeveralKeysInTransaction);
    }

    // Making room for the writes may evict a watched key.
    private static string? RefusalOf(Transaction transaction, ref CommandContext context)
    {
        foreach (ref readonly var command in transaction.Commands)
        {
            if (context.Executor.RefusalOf((CommandSpec)command.Command) is { } refusal)
                return refusal;
        }
        return null;
    }

    private static void Execute(Transaction transaction, ref CommandContext context)
    {
        var reply = context.Reply;
        reply.Array(transaction.Count);
        context.Transactions.Begin();
        var rest = transaction.Bytes;
        foreach (ref readonly var command in transaction.Commands)
        {
            rest -= command.Bytes;
            context.Transactions.Continue(rest);
            // HELLO may have changed it.
            reply.SwitchTo(context.Session.Format);
            var arguments = transaction.ArgumentsOf(command);
            if (!context.Session.User.MayDoAll
                && context.Users.RefusalOf(command.Command, arguments, context.Session, CommandOrigin.Transaction)
                    is { } denial)
                context.Executor.Refuse((CommandSpec)command.Command, denial, reply);
            else
                context.Executor.Execute((CommandSpec)command.Command, arguments, reply, context.Session);
        }
        context.Transactions.End();
        // What follows in the batch is for the database that a SELECT in the transaction may have chosen.
        context.Select(context.Session.Database);
    }
}
