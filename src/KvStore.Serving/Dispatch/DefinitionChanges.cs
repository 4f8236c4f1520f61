using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core.Flow;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Consistency;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Dispatch;

/// <summary>
/// Above level one, the voters confirm the definitions twice for a command that changes users: before it
/// runs, so that it builds on every acknowledged change, and before its reply leaves.
/// </summary>
internal static class DefinitionChanges
{
    /// <summary>Passes on the verdict, unless the command must wait for the voters.</summary>
    public static Verdict Admit(Verdict verdict, ref CommandContext context)
    {
        if (!verdict.Proceeds
            || context.Session is not { Command.DefinesAt: null, Remote: null } session
            || !NeedsVoters(in context) || !Defines(context.Spec, context.Arguments, session)
            || context.Server.Loading || context.Server.WriteRefusal is not null)
            return verdict;
        var confirmation = context.Replica.Quorum.ConfirmDefinitions(LevelOf(session));
        return Resume(new(confirmation), ref context) ?? verdict;
    }

    /// <summary>Holds back the reply of a command that was admitted, and has ended.</summary>
    public static void Confirm(ConsistencyLevel level, CommandBatch batch, ref CommandContext context)
    {
        var session = context.Session;
        var reply = batch.Output.Written[^context.Reply.WrittenBytes..];
        session.Command.DefinesAt = null;
        // An error in the reply to EXEC may be that of another command.
        if (context.Reply.HasError && (context.Spec.Role != TransactionRole.Executes || reply is [(byte)'-', ..]))
            return;
        var confirmation = context.Replica.Quorum.ConfirmDefinitions(level);
        if (confirmation is { IsOver: true, Shortfall: null })
            return;
        context.Suspend(new DefinitionWait(confirmation, reply.ToArray(), session.Closing));
        session.Closing = false;
    }

    /// <summary>Answers the batch's current command; null if it may be admitted.</summary>
    public static Verdict? Resume(DefinitionWait wait, ref CommandContext context)
    {
        var (session, shortfall) = (context.Session, wait.Confirmation.Shortfall);
        if (!wait.IsOver)
        {
            context.Suspend(wait);
            return Verdict.Wait;
        }
        session.Continuation = null;
        session.Closing |= wait.Closes;
        if (shortfall is not null)
        {
            if (context.Spec.Role == TransactionRole.Executes)
                context.Connections.Discard(session);
            return Verdict.Refuse(wait.Reply is null ? Errors.NoQuorum(shortfall) : Errors.Unacknowledged(shortfall));
        }
        if (wait.Reply is null)
        {
            session.Command.DefinesAt = LevelOf(session);
            return null;
        }
        context.Reply.Replay(wait.Reply);
        return Verdict.Answered;
    }

    // A minority must not acknowledge a revocation that the serving nodes know nothing of.
    private static bool NeedsVoters(ref readonly CommandContext context) => context.Session.PreferredLevels.Write switch
    {
        ConsistencyLevel.One => false,
        ConsistencyLevel.Leader => context.Replica.Leadership.NeedsMajority,
        _ => true,
    };

    private static ConsistencyLevel LevelOf(ClientSession session) =>
        ConsistencyLevels.Stronger(session.Levels.Write, ConsistencyLevel.Quorum);

    private static bool Defines(CommandSpec spec, RequestArguments arguments) =>
        spec.Has(CommandFlags.Defines) || spec.DefinesIf?.Invoke(arguments) == true;

    private static bool Defines(CommandSpec spec, RequestArguments arguments, ClientSession session)
    {
        if (spec.Role != TransactionRole.Executes || session.Transaction is not { } transaction)
            return Defines(spec, arguments);
        foreach (ref readonly var queued in transaction.Commands)
        {
            if (Defines((CommandSpec)queued.Command, transaction.ArgumentsOf(in queued)))
                return true;
        }
        return false;
    }
}

/// <summary>A command that waits until the voters have confirmed the definitions.</summary>
/// <param name="Confirmation">The question to the voters.</param>
/// <param name="Reply">Its reply; null if it has not run yet.</param>
/// <param name="Closes">True if it has deleted its own user, so that the connection closes after the reply.</param>
internal sealed record DefinitionWait(Confirmation Confirmation, byte[]? Reply = null, bool Closes = false)
    : IContinuation
{
    public bool IsOver => Confirmation.IsOver;

    public bool HasRead => Reply is not null;

    public bool IsBlocked => false;

    public Wait NextChange(Signals signals) => signals.Replica.Next;
}
