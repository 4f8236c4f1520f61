using System.Runtime.CompilerServices;
using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.Core;
using KvStore.Core.Replication.Writes;
using KvStore.Core.Storage.Cold;
using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Serving.Pipeline;

/// <summary>
/// Runs one admitted command at a time, on the store's turn, and tells the observers. The other parts of this class
/// count and time the calls.
/// </summary>
public sealed partial class CommandExecutor
{
    // For the contexts of commands, and their budget.
    private readonly CommandParts _parts;
    private readonly CommandViews _views;
    private readonly CallStatistics _statistics;
    private readonly Authorization _authorization;
    private readonly RunningTransaction _running;
    private readonly MemoryAccount _account;
    private readonly int _maxReplyBytes;
    private ICommandObserver[] _observers = [];

    internal CommandExecutor(CommandParts parts)
    {
        (_parts, _views, _statistics, _authorization) = (parts, parts.Views, parts.Statistics, parts.Authorization);
        (_running, _maxReplyBytes) = (parts.Running, parts.Limits.MaxReplyBytes);
        _account = _views.Replica.Writes.Account;
    }

    /// <summary>Shows a call to this node's monitors, with a time in microseconds; null while it has none.</summary>
    internal Action<TracedCall, long>? ShowCall { get; set; }

    /// <summary>The number of this node's last mutation when the current run of a batch began.</summary>
    internal long NumberBeforeRun { get; set; }

    /// <summary>Creates the context for a connection's commands.</summary>
    internal CommandContext ContextFor(ClientSession session, ReplyWriter reply) =>
        new(_parts.Host, session, _parts.Views.Databases[session.Database], reply);

    /// <summary>The number of the last mutation that a connection may have written or read.</summary>
    internal long NumberKnownTo(ClientSession session)
    {
        var last = _views.Replica.Status.LastNumber;
        return last != NumberBeforeRun ? last : session.KnownNumber;
    }

    internal void AddObserver(ICommandObserver observer) => _observers = [.. _observers, observer];

    internal void RemoveObserver(ICommandObserver observer) =>
        _observers = [.. _observers.Where(o => o != observer)];

    /// <summary>Tells the observers of a command that another node has run for a connection.</summary>
    internal void NoteRelayed(CommandSpec spec, RequestArguments arguments, ClientSession session, ReplyWriter reply)
    {
        if (_observers.Length == 0)
            return;
        var context = ContextFor(session, reply) with { Spec = spec };
        context.Point(arguments);
        foreach (var observer in _observers)
            observer.OnRelayed(in context);
    }

    /// <summary>Runs an admitted command from within EXEC or a script.</summary>
    /// <param name="spec">The command, or the subcommand of a container.</param>
    /// <param name="arguments">Its arguments, the name included.</param>
    /// <param name="reply">Receives exactly one value, which is an error if the command throws.</param>
    /// <param name="session">The connection for which it runs.</param>
    internal void CallNested(CommandSpec spec, RequestArguments arguments, ReplyWriter reply, ClientSession session)
    {
        var context = ContextFor(session, reply) with { Spec = spec, IsNested = true };
        context.Point(arguments);
        var outer = reply.BeginNested();
        try
        {
            _account.ReleaseReads();
            // Before the command, since a script may catch the error and keep its writes.
            if (spec.Writes)
                _account.ChargeWrite(0);
            Call(spec, ref context);
        }
        catch (Exception error) when (MayRecover(error, spec))
        {
            Recover(ref context, error);
        }
        reply.EndNested(outer);
    }

    /// <summary>Runs one command of a transaction, unless it is refused by now.</summary>
    internal void CallInTransaction(
        CommandSpec spec, RequestArguments arguments, ReplyWriter reply, ClientSession session)
    {
        session.Remote?.Trace?.NextStep();
        // An operator's command may send the replica's state to peers, or discard it.
        if (spec.Has(CommandFlags.Admin) && spec.Has(CommandFlags.Extension) && !spec.Writes)
            _running.KeepWrites();
        if (_authorization.RefusalInTransaction(spec, arguments, session) is { } refusal)
            RefuseNested(spec, refusal, reply);
        else
            CallNested(spec, arguments, reply, session);
        _running.Resume();
    }

    /// <summary>Writes another node's reply to one command of a transaction.</summary>
    internal void RelayNested(ReadOnlySpan<byte> relayed, ref CommandContext context)
    {
        var outer = context.Reply.BeginNested();
        try
        {
            context.Reply.Relay(relayed);
        }
        catch (ReplyTooLongException error)
        {
            Recover(ref context, error);
        }
        context.Reply.EndNested(outer);
    }

    /// <summary>Writes the refusal of a nested command.</summary>
    internal void RefuseNested(CommandSpec spec, string error, ReplyWriter reply)
    {
        var outer = reply.BeginNested();
        try
        {
            reply.Error(error);
        }
        catch (ReplyTooLongException)
        {
            // Nothing may escape from the middle of a transaction.
            reply.Rollback();
            reply.Error(Errors.ReplyTooLong(_maxReplyBytes));
        }
        _statistics.Counters.Rejected++;
        CountRefusal(spec, reply);
        reply.EndNested(outer);
    }

    /// <summary>Counts the refusal that has just been written, for a command that may be unknown.</summary>
    internal void CountRefusal(CommandSpec? spec, ReplyWriter reply)
    {
        if (spec is not null)
            _statistics.Commands[spec.Ordinal].Rejected++;
        _statistics.CountError(reply);
    }

    /// <summary>Whether the node outlives a command's exception. A write that lacks memory may be half done.</summary>
    internal static bool MayRecover(Exception error, CommandSpec? spec) => error switch
    {
        CorruptStateException => false,
        OutOfMemoryException => spec is { MayWrite: false } && spec.Has(CommandFlags.ReadOnly),
        _ => true,
    };

    /// <summary>Replaces the partial reply of a command that has thrown by an error.</summary>
    internal void Recover(ref CommandContext context, Exception error)
    {
        context.Reply.Rollback();
        if (error is WrongTypeException)
        {
            context.Reply.Error(Errors.WrongType);
        }
        else if (error is WriteTooLongException)
        {
            context.ExceedLimit("ERR " + error.Message);
        }
        else if (error is RequestTooLargeException)
        {
            context.ExceedLimit(error.Message);
        }
        else if (error is OutOfMemoryException)
        {
            context.ExceedLimit(Errors.AllocationFailed);
        }
        else if (error is UnreadableValueException unreadable)
        {
            var text = Errors.Unreadable(unreadable, context.Spec);
            context.Reply.Error(text);
            _running.Fail(unreadable, text);
        }
        else if (error is ReplyTooLongException tooLong)
        {
            context.ExceedLimit(Errors.ReplyTooLong(_maxReplyBytes, tooLong.LackingBytes));
        }
        else
        {
            _statistics.Counters.Failed++;
            context.ExceedLimit(Errors.Internal);
            _views.Server.OnExecutorFailure(context.Spec?.Name ?? "", error);
        }
        if (context.Spec is { } spec)
        {
            _statistics.Commands[spec.Ordinal].Calls += context.IsRepeated ? 0 : 1;
            _statistics.CountFailure(_statistics.Commands[spec.Ordinal], context.Reply);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Invoke(CommandSpec spec, ref CommandContext context)
    {
        if (_observers.Length == 0)
            spec.Method(ref context);
        else
            InvokeObserved(spec.Method, ref context, _observers);
    }

    private static void InvokeObserved(CommandMethod method, ref CommandContext context, ICommandObserver[] observers)
    {
        foreach (var observer in observers)
            observer.OnExecuting(in context);
        try
        {
            method(ref context);
        }
        finally
        {
            foreach (var observer in observers)
                observer.OnExecuted(in context);
        }
    }
}
