using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Sessions;
using KvStore.Core.Flow;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Writes;
using KvStore.Protocol.Resp;
using KvStore.Serving.Forwarding;
using KvStore.Serving.Forwarding.Caller;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Blocking;
using KvStore.Serving.Pipeline.Slices;
using KvStore.Serving.Pipeline.Waits;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;
using KvStore.Serving.Views.Statistics;

namespace KvStore.Serving.Dispatch;

/// <summary>
/// The entrance of the request path: runs a connection's batch, which is the commands that it has sent together.
/// <list type="number">
/// <item>The batch waits while its writes or replies would exceed a bound (<see cref="BatchLimits"/>).</item>
/// <item><see cref="Admission"/> decides on each command: may it run, where, and what does it wait for?</item>
/// <item>The command runs here (<see cref="CommandExecutor"/>), or is sent to another node (<see cref="Router"/>).
/// </item>
/// <item>The blocked clients whose keys it has changed are served, before the next command.</item>
/// </list>
/// This is an event loop, as in Redis: one command runs at a time, and none holds the thread while it waits. A command
/// that must wait is suspended instead. Its batch steps back to it, and is run again once it is woken. So the commands
/// of a connection run and answer in order, and each has exactly one reply, unless the client has turned replies off.
/// Used on the store's turn.
/// </summary>
public sealed partial class CommandDispatcher
{
    private readonly CommandExecutor _executor;
    private readonly CommandViews _views;
    private readonly RequestLimits _limits;
    private readonly CommandCounters _counters;
    private readonly Admission _admission;
    private readonly Authorization _authorization;
    private readonly BatchBudget _budget;
    private readonly BatchLimits _batchLimits;
    private readonly DueFields _dueFields;
    private readonly MemoryBudget _memory;
    private readonly BlockedClients _blockedClients;
    private readonly TrackedCommands _tracked;
    private readonly BlockedCommands _blocked;
    private readonly Reruns _reruns;
    private readonly NumberedCommands _numbered;
    private readonly WaiterRunner _waiters;
    private readonly ClientWrites _writes;
    private readonly int _lightOutputBytes;

    /// <summary>Creates the dispatcher of a store.</summary>
    /// <param name="parts">The parts that execute commands.</param>
    public CommandDispatcher(CommandParts parts)
    {
        ArgumentNullException.ThrowIfNull(parts);
        (_executor, _views, _limits) = (parts.Executor, parts.Views, parts.Limits);
        (_admission, _authorization) = (parts.Admission, parts.Authorization);
        (_budget, _batchLimits, _memory) = (parts.Budget, parts.BatchLimits, parts.Memory);
        (_longScripts, _running) = (parts.LongScripts, parts.Running);
        _counters = parts.Statistics.Counters;
        _lightOutputBytes = Math.Min(_limits.MaxOutputBytes, ReplyBuffer.RetainedBytes / 2);
        (_dueFields, _writes) = (new(_views.Replica), _views.Replica.Writes);
        _blockedClients = parts.Blocked;
        _tracked = new(_executor, parts.Tracking);
        _blocked = new(parts.Blocked, _views.Replica);
        _reruns = new(parts);
        _numbered = new(parts.Bindings);
        _waiters = new(
            _executor, _views, parts.Waiters, parts.Blocked, _authorization, parts.Placement, parts.Bindings, _limits);
        Remote = new(parts, _waiters, Run);
    }

    /// <summary>Runs commands on other nodes, and theirs on this one.</summary>
    public RemoteExecution Remote { get; }

    /// <summary>True while keys have changed whose waiters <see cref="ServeWaiters()"/> has not run yet.</summary>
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
        ArgumentNullException.ThrowIfNull(session);
        if (session.Wait is not { } wait || MustClose(batch, session) || wait.Test())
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
        if (MustClose(batch, session))
        {
            session.EndWait()?.EndTurn();
            _blockedClients.Check(session);
            return Close(batch);
        }
        var turn = session.EndWait();
        if (FindLimit(batch, session, turn) is { } wait)
        {
            turn?.EndTurn();
            session.Wait = wait;
            return BatchStatus.Suspended;
        }

        session.Command.Turn = turn?.Credit;
        BeforeRun(batch, session);
        var receipts = ReceiptsOf(session);
        receipts?.BeginRun();
        var status = RunAndRecover(batch, session);
        receipts?.EndRun();
        _batchLimits.OnRun(session);
        (batch.Output.Claim as ReplyClaim)?.OnRun();
        turn?.EndTurn();
        AfterRun(batch, session, status);
        return status;
    }

    private static bool MustClose(CommandBatch batch, ClientSession session)
    {
        if (session.Closing)
            return true;
        return session.Wait is not null && batch.Output.Claim is ReplyClaim { IsGivenUp: true };
    }

    private Claim? FindLimit(CommandBatch batch, ClientSession session, Claim? turn)
    {
        // A round has asked the limits already, and its requests share one budget.
        if (session.IsInRounds)
            return null;
        _budget.Renew();
        return IsInScript ? null : _batchLimits.Find(batch, session, turn);
    }

    private void BeforeRun(CommandBatch batch, ClientSession session)
    {
        var replica = _views.Replica;
        _batchLimits.BeforeRun();
        if (session.User == User.Anonymous)
            _views.Users.Admit(session);
        var mayBeToldBusy = TryBegin(batch, session) && session.Remote is null;
        _blocking = mayBeToldBusy ? _longScripts.Blocking : null;
        session.Batch.ConfirmCaughtUp(replica.Leadership);
        _executor.NumberBeforeRun = replica.Status.LastNumber;
        replica.Data.IgnoresUses = session.IgnoresUses;
    }

    private void AfterRun(CommandBatch batch, ClientSession session, BatchStatus status)
    {
        var replica = _views.Replica;
        if (status == BatchStatus.Done && session is { Batch.HasUsedLeader: true, Remote: null })
            replica.Leadership.CountClientBatch();
        session.KnownNumber = replica.Status.LastNumber;
        replica.Data.IgnoresUses = false;
        // A reply that was rolled back must not keep its memory while the connection waits.
        if (batch.Output is { Length: 0, Bytes.Length: > ReplyBuffer.RetainedBytes })
            batch.Output.Clear();
    }

    // False for a batch that resumes: a suspended command may already have been sent at the old levels.
    private bool TryBegin(CommandBatch batch, ClientSession session)
    {
        if (batch.Next != 0 || session.Command.IsResumed)
            return false;
        session.UpdateLevels();
        session.Batch = default;
        if (session is { IsResumable: true, Remote: null })
            _numbered.TakeAcknowledgements(batch, session);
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
                if (TryAwaitMemory(batch, error))
                    return Suspend(batch, ref context);
                session.Command = default;
                context.IsSuspended = false;
                _executor.Recover(ref context, error);
                EndCommand(batch, session);
                if (session.Replies != ReplyMode.Sent)
                    Silence(batch, session);
            }
        }
    }

    private bool TryAwaitMemory(CommandBatch batch, Exception error)
    {
        if (error is not ReplyTooLongException { CanWait: true } tooLong)
            return false;
        return batch.Output.Claim is ReplyClaim claim && claim.TryDefer(tooLong.LackingBytes, _views.Replica.ElapsedMs);
    }

    private BatchStatus Run(CommandBatch batch, ref CommandContext context)
    {
        var session = context.Session;
        var hasCommandState = session.Command.IsResumed || session.Command.Turn is not null;
        var (counted, receipts) = (CountOf(session), ReceiptsOf(session));
        var state = ReadState(batch, session);
        while (batch.Next < batch.Count)
        {
            if (batch.Output.Length >= _lightOutputBytes && IsOutputFull(batch, session, in state))
                return BatchStatus.OutputFull;
            var mayYield = _budget.IsSpent || _dueFields.MayBeMany;
            if (mayYield && Yields(batch, session, in state))
            {
                session.Wait = new SliceWait();
                return BatchStatus.OutputFull;
            }
            if (KeyPrefetch.IsDue(batch) && RunsHereNow(session))
                KeyPrefetch.Run(batch, _views.Databases[session.Database], _limits.MaxKeyBytes);
            ref readonly var request = ref batch[batch.Next++];
            batch.Reply.Begin(request.IsText ? ReplyFormat.Text : session.Format);
            context.Point(batch.ArgumentsOf(in request));
            _counters.Processed += counted;
            if (session.Tracking is not null && !IsInScript)
                _tracked.BeginRequest((CommandSpec?)request.Command, in context);
            if (request.Command is not CommandSpec spec)
                RejectUnknown(ref context, request.Error?.Message ?? Errors.UnknownCommand(in context), request.Error);
            else if (session.Numbering is null || !NumberedCommands.TryAnswer(batch, spec, ref context))
                Dispatch(batch, spec, ref context, ref state);
            if (session.Command.DefinesAt is { } level && !context.IsSuspended)
                DefinitionChanges.Confirm(level, batch, ref context);
            if (context.IsSuspended)
                return Suspend(batch, ref context);
            if (session.Batch.RepeatedWrites is not null || receipts is not null || session.Numbering is not null)
                EndCommand(batch, session);
            if (_waiters.HasReady && !IsInScript)
                ServeWaiters(receipts);
            if (request.IsText)
                TypingHints.AppendTo(batch.Reply, context.Arguments);
            if (hasCommandState)
            {
                session.Command = default;
                hasCommandState = false;
            }
            if (session.Replies != ReplyMode.Sent)
                Silence(batch, session);
            if (session.Closing)
                return Close(batch);
        }
        return BatchStatus.Done;
    }

    private NodeState ReadState(CommandBatch batch, ClientSession session)
    {
        var hasStarted = session.Command.IsResumed || session.Remote is { IsClosed: false };
        var state = _authorization.ReadState(hasStarted, session) with { IsAtLeader = _admission.IsAtLeader(session) };
        return batch.HasLargeBuffer ? state with { TakesAll = false } : state;
    }

    private bool IsOutputFull(CommandBatch batch, ClientSession session, ref readonly NodeState state)
    {
        if (batch.Output.Length >= _limits.MaxOutputBytes)
            return true;
        if (session.Remote is not null)
            return false;
        // Before login, and while memory is short, short replies leave in portions that need none of the budget.
        if (session.User == User.Anonymous)
            return true;
        return MayPause(in state) && _memory.IsShort(ownBytes: 0);
    }

    // After a LOADING, the rest must be refused in this run.
    private bool MayPause(ref readonly NodeState state) => state.Closed is null && !IsInScript;

    private bool Yields(CommandBatch batch, ClientSession session, ref readonly NodeState state)
    {
        if (!MayPause(in state))
            return false;
        // A remote session that has spent its budget is handed back instead.
        if (_budget.IsSpent && session.Remote is null)
            return true;
        // A round expires fields before a request.
        if (session.Command.IsResumed || session.IsInRounds)
            return false;
        return UsesLocalKeys(session) && _dueFields.RunSlice(batch, commands: 1, session);
    }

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
        if (session.Continuation is SlicedWork work)
            AwaitNextSlice(work, batch, session);

        // Earlier replies, and messages to a subscriber, do not wait with it.
        var needsConnection = batch.Output.Length > 0 || session.Continuation is IOutsideWork;
        return needsConnection ? BatchStatus.OutputFull : BatchStatus.Suspended;
    }

    private static void AwaitNextSlice(SlicedWork work, CommandBatch batch, ClientSession session)
    {
        session.Wait = new SliceWait();
        if (work is not SlicedReply { Read: not null } read)
            return;
        // A read for which there is no memory drops its state, and begins again when there is.
        if ((batch.Output.Claim as ReplyClaim)?.OnSlice(read.SizeBytes) is { } room)
            (session.Continuation, session.Wait) = (null, room);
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
