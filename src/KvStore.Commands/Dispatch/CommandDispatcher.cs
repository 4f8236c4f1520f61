using System.Runtime.CompilerServices;
using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Blocking;
using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Execution.Waits;
using KvStore.Commands.Remote;
using KvStore.Commands.Sessions;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Statistics;
using KvStore.Core.Flow;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Dispatch;

/// <summary>
/// Goes through a connection's batch: asks <see cref="Admission"/> about each command and carries out the verdict.
/// Used on the store's turn, for one batch at a time.
/// </summary>
/// <param name="parts">The parts that execute commands.</param>
public sealed partial class CommandDispatcher(CommandParts parts)
{
    private readonly CommandExecutor _executor = parts.Executor;
    private readonly CommandViews _views = parts.Views;
    private readonly RequestLimits _limits = parts.Limits;
    private readonly CommandCounters _counters = parts.Statistics.Counters;
    private readonly Admission _admission = parts.Admission;
    private readonly Authorization _authorization = parts.Authorization;
    private readonly BatchBudget _budget = parts.Budget;
    private readonly BatchLimits _batchLimits = parts.BatchLimits;
    private readonly DueFields _dueFields = new(parts.Views.Replica);
    private readonly MemoryBudget _memory = parts.Memory;
    private readonly int _lightOutputBytes = Math.Min(parts.Limits.MaxOutputBytes, ReplyBuffer.RetainedBytes / 2);
    private readonly BlockedClients _blockedClients = parts.Blocked;
    private readonly TrackedCommands _tracked = new(parts.Executor, parts.Tracking);
    private readonly BlockedCommands _blocked = new(parts.Blocked, parts.Views.Replica);
    private readonly Reruns _reruns = new(parts);
    private readonly WaiterRunner _waiters =
        new(parts.Executor, parts.Views, parts.Waiters, parts.Blocked, parts.Authorization, parts.Placement,
            parts.Limits);

    /// <summary>Runs commands on other nodes, and theirs on this one.</summary>
    public RemoteExecution Remote => field ??= new(parts, _waiters, Run);

    /// <summary>True while keys have changed whose waiters <see cref="ServeWaiters"/> has not run yet.</summary>
    public bool HasReadyWaiters => _waiters.HasReady;

    /// <summary>
    /// Runs the blocking commands whose keys have changed; false if it ran none. Call it after every input that is not
    /// a batch, before any other command runs.
    /// </summary>
    public bool ServeWaiters() => _waiters.Serve();

    /// <summary>
    /// Keeps a batch whose wait is not over from running. It may only take pushes to its client, and then leaves its
    /// credit's queue, because it cannot use a grant while it is away.
    /// </summary>
    /// <returns>Null if the batch should be run.</returns>
    public static BatchStatus? Hold(CommandBatch batch, ClientSession session)
    {
        ArgumentNullException.ThrowIfNull(batch);
        if (session is not { Wait: { } wait, Closing: false } || batch.Output.Claim is ReplyClaim { IsGivenUp: true }
            || wait.Test())
            return null;
        if (wait is not SliceWait)
            session.MovePushesTo(batch.Reply);
        if (batch.Output.Length == 0)
            return BatchStatus.Suspended;
        if (wait is Claim claim)
            claim.Credit.Leave(claim);
        return BatchStatus.OutputFull;
    }

    /// <summary>
    /// Runs the batch from where it stopped, until it ends, its output is full, its budget is spent, the connection
    /// must close or a command waits. A command that throws is answered with an error, and the batch goes on.
    /// </summary>
    public BatchStatus Run(CommandBatch batch, ClientSession session)
    {
        ArgumentNullException.ThrowIfNull(batch);
        ArgumentNullException.ThrowIfNull(session);
        session.LastActiveAtMs = _views.Databases[0].NowMs;
        if (session.Closing || (session.Wait is not null && batch.Output.Claim is ReplyClaim { IsGivenUp: true }))
        {
            session.EndWait()?.EndTurn();
            _blockedClients.Check(session);
            return Close(batch);
        }
        var turn = session.EndWait();
        // A round has asked the limits already, and its requests share one budget.
        if (!session.IsInRounds)
        {
            _budget.Renew();
            if (!IsInScript && _batchLimits.Find(batch, session, turn) is { } wait)
            {
                turn?.EndTurn();
                session.Wait = wait;
                return BatchStatus.Suspended;
            }
        }
        session.Command.Turn = turn?.Credit;
        _batchLimits.BeforeRun();
        if (session.User == User.Anonymous)
            _views.Users.Admit(session);
        _blocking = TryBegin(batch, session) && session.Remote is null ? _longScripts.Blocking : null;
        session.Batch.ConfirmCaughtUp(_views.Replica.Leadership);
        _executor.NumberBeforeRun = _views.Replica.Status.LastNumber;
        _views.Replica.Data.IgnoresUses = session.IgnoresUses;
        var status = RunAndRecover(batch, session);
        _batchLimits.OnRun(session);
        (batch.Output.Claim as ReplyClaim)?.OnRun();
        turn?.EndTurn();
        if (status == BatchStatus.Done && session is { Batch.HasUsedLeader: true, Remote: null })
            _views.Replica.Leadership.CountClientBatch();
        session.KnownNumber = _views.Replica.Status.LastNumber;
        _views.Replica.Data.IgnoresUses = false;
        // A reply that was rolled back must not keep its memory while the connection waits.
        if (batch.Output is { Length: 0, Bytes.Length: > ReplyBuffer.RetainedBytes })
            batch.Output.Clear();
        return status;
    }

    // False for a batch that resumes: a suspended command may already have been sent at the old levels.
    private static bool TryBegin(CommandBatch batch, ClientSession session)
    {
        if (batch.Next != 0 || session.Command.IsResumed)
            return false;
        session.UpdateLevels();
        session.Batch = default;
        return true;
    }

    private BatchStatus RunAndRecover(CommandBatch batch, ClientSession session)
    {
        var context = _executor.ContextFor(session, batch.Reply);
        while (true)
        {
            try
            {
                return Run(batch, ref context);
            }
            catch (Exception error) when (CommandExecutor.MayRecover(error, context.Spec))
            {
                if (error is ReplyTooLongException { CanWait: true } tooLong && batch.Output.Claim is ReplyClaim claim
                    && claim.TryDefer(tooLong.LackingBytes, _views.Replica.ElapsedMs))
                    return Suspend(batch, ref context);
                session.Command = default;
                context.IsSuspended = false;
                _executor.Recover(ref context, error);
                if (session.Replies != ReplyMode.Sent)
                    Silence(batch, session);
            }
        }
    }

    private BatchStatus Run(CommandBatch batch, ref CommandContext context)
    {
        var session = context.Session;
        var (isResumed, counted) = (session.Command.IsResumed || session.Command.Turn is not null, CountOf(session));
        var hasStarted = session.Command.IsResumed || session.Remote is { IsClosed: false };
        var state = _authorization.ReadState(hasStarted) with { IsAtLeader = _admission.IsAtLeader(session) };
        if (batch.HasLargeBuffer)
            state = state with { TakesAll = false };
        while (batch.Next < batch.Count)
        {
            if (batch.Output.Length >= _lightOutputBytes && IsOutputFull(batch, session, in state))
                return BatchStatus.OutputFull;
            // After a LOADING, the rest must be refused in this run.
            if ((_budget.IsSpent || _dueFields.MayBeMany) && state.Closed is null && Yields(batch, session))
            {
                session.Wait = new SliceWait();
                return BatchStatus.OutputFull;
            }
            if (batch.Next % Keyspace.MaxAhead == 0 && batch.Count - batch.Next > 1 && RunsHereNow(session))
                FetchAhead(batch, _views.Databases[session.Database]);
            ref readonly var request = ref batch[batch.Next++];
            batch.Reply.Begin(request.IsText ? ReplyFormat.Text : session.Format);
            context.Point(batch.ArgumentsOf(in request));
            _counters.Processed += counted;
            if (session.Tracking is not null && !IsInScript)
                _tracked.BeginRequest((CommandSpec?)request.Command, in context);
            if (request.Command is null)
                RejectUnknown(ref context, request.Error?.Message ?? Errors.UnknownCommand(in context), request.Error);
            else
                Dispatch(batch, (CommandSpec)request.Command, ref context, ref state);
            if (session.Command.DefinesAt is { } level && !context.IsSuspended)
                DefinitionChanges.Confirm(level, batch, ref context);
            if (context.IsSuspended)
                return Suspend(batch, ref context);
            if (session.Batch.RepeatedWrites is { } repeated && repeated.Remove(batch.Next - 1))
                PipelineErrors.KeepDoubt(batch);
            if (_waiters.HasReady && !IsInScript)
                _waiters.Serve();
            if (request.IsText)
                TypingHints.AppendTo(batch.Reply, context.Arguments);
            if (isResumed)
            {
                session.Command = default;
                isResumed = false;
            }
            if (session.Replies != ReplyMode.Sent)
                Silence(batch, session);
            if (session.Closing)
                return Close(batch);
        }
        return BatchStatus.Done;
    }

    // Before login, and while memory is short, short replies leave in portions that need none of the budget.
    private bool IsOutputFull(CommandBatch batch, ClientSession session, ref readonly NodeState state) =>
        batch.Output.Length >= _limits.MaxOutputBytes
        || (session.Remote is null
            && (session.User == User.Anonymous
                || (state.Closed is null && _memory.IsShort(ownBytes: 0) && !IsInScript)));

    // A remote session that has spent its budget is handed back instead, and a round expires fields before a request.
    private bool Yields(CommandBatch batch, ClientSession session) => !IsInScript
        && ((_budget.IsSpent && session.Remote is null)
            || (!session.Command.IsResumed && !session.IsInRounds && UsesLocalKeys(session)
                && _dueFields.RunSlice(batch, commands: 1, session)));

    // Above level leader, a client's own batch relays the replies of a round, unless it reads as a follower.
    private static bool UsesLocalKeys(ClientSession session) =>
        session.Levels.Read <= ConsistencyLevel.Leader || session.Remote is not null || session.Batch.Read is not null;

    // A follower's batch first waits for the leader, and may only relay its replies.
    private bool RunsHereNow(ClientSession session)
    {
        if (session.Remote is not null || session.PreferredLevels.Read != ConsistencyLevel.Leader)
            return UsesLocalKeys(session);
        if (_views.Replica.Leadership.IsLeading)
            return true;
        return session is { Batch.IsCaughtUp: true, Routes: not { HasReplies: true } };
    }

    // Prefetches the keys of the next commands into the processor's cache.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void FetchAhead(CommandBatch batch, IKeyspace keyspace)
    {
        var end = Math.Min(batch.Next + Keyspace.MaxAhead, batch.Count);
        for (var i = batch.Next; i < end; i++)
        {
            ref readonly var request = ref batch[i];
            if (request.Command is not CommandSpec spec || request.ArgumentCount < 2)
                continue;
            var arguments = batch.ArgumentsOf(in request);
            if (spec.Keys.First != 1)
            {
                // EVAL script numkeys key ..., of which the parser does not limit the key.
                if (spec.ExecutesOthers && arguments.Count > 3 && arguments[2] is not [(byte)'0']
                    && arguments[3].Length <= _limits.MaxKeyBytes)
                    keyspace.FetchAhead(arguments[3]);
                continue;
            }
            keyspace.FetchAhead(arguments[1]);
        }
        keyspace.FetchRecordsAhead();
    }

    // Steps back, so that the batch goes on with this command when its wait is over.
    private BatchStatus Suspend(CommandBatch batch, ref CommandContext context)
    {
        var session = context.Session;
        (context.IsSuspended, session.Command.IsResumed) = (false, true);
        batch.Reply.Rollback();
        batch.Next--;
        _counters.Processed -= CountOf(session);
        if (session.Remote is { HasStopped: true })
        {
            session.Command = default;
            return BatchStatus.Done;
        }
        if (session.Continuation is SlicedReply { Read: not null } sliced
            && (batch.Output.Claim as ReplyClaim)?.OnSlice(sliced.SizeBytes) is { } room)
            (session.Continuation, session.Wait) = (null, room);
        else if (session.Continuation is SlicedWork)
            session.Wait = new SliceWait();
        // Earlier replies, and messages to a subscriber, do not wait with it.
        return batch.Output.Length > 0 || session.Continuation is IOutsideWork
            ? BatchStatus.OutputFull
            : BatchStatus.Suspended;
    }

    // A command counts once in each group, on the node that it came to first.
    private static int CountOf(ClientSession session) => session.Remote is { IsPeer: true } ? 0 : 1;

    // QUIT, a protocol error, or CLIENT KILL from another connection.
    private static BatchStatus Close(CommandBatch batch)
    {
        batch.Next = batch.Count;
        return BatchStatus.Close;
    }

    // CLIENT REPLY.
    private void Silence(CommandBatch batch, ClientSession session)
    {
        if (session.Replies == ReplyMode.SkipsNext)
        {
            session.Replies = ReplyMode.Skips;
            return;
        }
        var length = batch.Output.Length;
        batch.Reply.Rollback();
        _budget.SpendBytes(length - batch.Output.Length);
        if (session.Replies == ReplyMode.Skips)
            session.Replies = ReplyMode.Sent;
    }
}
