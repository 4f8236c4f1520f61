using System.Runtime.CompilerServices;
using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Protocol.Resp;
using KvStore.Serving.Forwarding.Caller;
using KvStore.Serving.Forwarding.Caller.Splitting;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Blocking;
using KvStore.Serving.Pipeline.Slices;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Dispatch;

/// <content>The way of one command: it takes the result for which it has waited, or else is admitted.</content>
public sealed partial class CommandDispatcher
{
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Dispatch(CommandBatch batch, CommandSpec spec, ref CommandContext context, ref NodeState state)
    {
        var session = context.Session;
        if (spec.HasSubcommands && context.Count > 1)
        {
            if (FindSubcommand(spec, ref context) is not { } subcommand)
                return;
            spec = subcommand;
        }
        if (context.Spec != spec)
            (context.Spec, session.LastCommand) = (spec, spec.Name);
        var mayHaveBegun = session.Continuation is not null || session.Routes is not null;
        if (mayHaveBegun && TryResume(batch, ref context, ref state))
            return;
        if (_blocking is not null)
            CarryOut(DecideWhileBusy(spec, batch, ref context, in state), batch, ref context, ref state);
        else if (_admission.ChecksFor(spec, in context, in state) is not Checks.None and var checks)
            CarryOut(_admission.Decide(checks, batch, ref context, in state), batch, ref context, ref state);
        else if (!spec.MayWrite || session is { Batch.HasUsedLeader: true, Numbering: null })
            _executor.Call(spec, ref context);
        else
            Execute(spec, ref context, ref state);
    }

    private CommandSpec? FindSubcommand(CommandSpec container, ref CommandContext context)
    {
        var subcommand = container.FindSubcommand(context[1]);
        if (subcommand is null)
            RejectUnknown(ref context, Errors.UnknownSubcommand(container, context.Text(1)));
        return subcommand;
    }

    // False if the command has not run anywhere, and so must be admitted.
    private bool TryResume(CommandBatch batch, ref CommandContext context, ref NodeState state)
    {
        var continuation = context.Session.Continuation;
        var relayed = context.Session.Routes is null ? null : Remote.Replies.Resume(batch, ref context);
        var resumed = relayed ?? continuation switch
        {
            Removal removal => RemovalRunner.Resume(removal, ref context),
            BlockedClient client => _blocked.Resume(client, batch, ref context),
            DefinitionWait definition => DefinitionChanges.Resume(definition, ref context),
            GatherStart start => Remote.Router.Scatter(start.Gather, ref context),
            _ => null,
        };
        if (resumed?.Kind == VerdictKind.Answered)
            context.Session.Batch.HasLeadersData |= context.Session.Batch.HasUsedLeader;
        if (resumed is { Kind: not (VerdictKind.Answered or VerdictKind.Wait) } verdict)
            CarryOut(verdict, batch, ref context, ref state);
        return resumed is not null;
    }

    private void CarryOut(Verdict verdict, CommandBatch batch, ref CommandContext context, ref NodeState state)
    {
        var spec = context.Spec;
        if (spec.Checks.Has(Checks.Blocking))
            verdict = WorkerDrain.Admit(verdict, ref context);
        if (spec.Checks.Has(Checks.Definitions))
            verdict = DefinitionChanges.Admit(verdict, ref context);
        if (verdict.Kind != VerdictKind.Run)
            verdict = InvolveOtherNodes(verdict, batch, ref context);
        if (spec.Checks.Has(Checks.Blocking))
            verdict = _blocked.ResolveDoubt(verdict, in context);
        switch (verdict.Kind)
        {
            case VerdictKind.Run:
                Execute(spec, ref context, ref state);
                break;
            case VerdictKind.Queue:
                context.Session.Transaction!.Add(spec, context.Arguments, spec.MaxWrittenBytes(context.Arguments));
                context.Reply.Simple("QUEUED"u8);
                break;
            case VerdictKind.Refuse:
                OnRefused(verdict, batch, ref context, ref state);
                break;
        }
    }

    private void Execute(CommandSpec spec, ref CommandContext context, ref NodeState state)
    {
        if (context.Session.Numbering is not null && NumberedCommands.NeedsBinding(in context)
            && _numbered.TryStopWrite(ref context))
            return;
        context.Session.Numbering?.ReplyPlace = ReplyPlace.OwnGroup;
        // It may change the levels, or hand the role over.
        if (!spec.HasKeys)
            state = state with { IsAtLeader = false };
        _writes.AreLocal = context.Session is { Batch.HasUsedLeader: false, IsInRounds: false };
        try
        {
            if (_views.Replica.Cold.IsInUse)
                _reruns.Call(spec, ref context);
            else
                _executor.Call(spec, ref context);
        }
        finally
        {
            _writes.AreLocal = false;
        }
        if (context.Waiter is Waiter waiter)
            _blocked.Wait(waiter, ref context);
    }

    private static void OnRefused(Verdict verdict, CommandBatch batch, ref CommandContext context, ref NodeState state)
    {
        if (context.Session.Numbering is not null && NumberedCommands.TryEnd(verdict, ref context))
            return;
        // A command that CLIENT UNBLOCK ends has already run.
        if (verdict.Error is Errors.Unblocked)
            context.Statistics.Commands[context.Spec.Ordinal].Failed++;
        else
            context.Statistics.Commands[context.Spec.Ordinal].Rejected++;
        if (verdict.IsNodeClosed)
        {
            // Clients take LOADING to mean that the commands which follow did not run either.
            state = state with { Closed = verdict.Error, TakesAll = false };
            if (Redirection.TryAvoidThisNode(ref context))
                return;
        }
        if (verdict.Error == Errors.Stopping && WorkerDrain.ClosesInstead(in context))
            (context.Session.Replies, context.Session.Closing) = (ReplyMode.Off, true);
        var error = Errors.IsOfMinority(verdict.Error!)
            ? PipelineErrors.SendAway(verdict.Error!, batch, in context)
            : PipelineErrors.Guard(verdict.Error!, batch, in context);
        Refuse(ref context, error, verdict.Role);
    }

    private Verdict InvolveOtherNodes(Verdict verdict, CommandBatch batch, ref CommandContext context)
    {
        if (verdict.Kind == VerdictKind.Forward && context.Session.Numbering is { IsUnbound: true })
            return Verdict.Refuse(Errors.Unbound);
        if (verdict.Kind == VerdictKind.Forward)
            verdict = Remote.Router.Start(verdict.Destination, batch, ref context);
        // The caller of a remote session tries another node instead.
        if (context.Session.Remote is not null && verdict.IsNodeClosed)
            return Router.HandBack(ref context);
        return verdict;
    }

    private void RejectUnknown(ref CommandContext context, string error, RequestError? cause = null)
    {
        _counters.Rejected++;
        Refuse(ref context, error, TransactionRole.Queued);
        context.Session.Closing |= cause is { Closes: true };
    }

    // A refused command aborts the transaction that it belongs to.
    private static void Refuse(ref CommandContext context, string error, TransactionRole role)
    {
        var session = context.Session;
        if (role == TransactionRole.Executes)
        {
            context.Connections.Discard(session);
            error = Errors.Discarded(error);
        }
        else if (role == TransactionRole.Begins)
        {
            // The client may already have sent the rest, and meant it to run as a whole.
            session.Transaction ??= new Transaction();
        }
        session.Transaction?.Abort();
        context.Reply.Error(error);
        context.Statistics.CountError(context.Reply);
    }
}
