using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Blocking;
using KvStore.Commands.Sessions;
using KvStore.Core.Binary;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Forwarding;

/// <summary>
/// A follower's side of level leader. Used on the store's turn.
/// <list type="number">
/// <item><see cref="Start"/> suspends the command. It sends a write to the leader, together with the commands that
/// follow it. For a read it sends only a barrier.</item>
/// <item><see cref="ForwardedExecutor"/> runs the commands on the leader.</item>
/// <item><see cref="Resume"/> relays the replies, once this node has applied the leader's mutations. After a barrier,
/// the read runs here.</item>
/// </list>
/// </summary>
internal sealed class Forwarder(CommandExecutor executor, MapWaits waits)
{
    /// <summary>No further command joins a run of this size, so that one message carries many connections.</summary>
    private const int MaxRunBytes = 64 * 1024;

    /// <summary>After this many, a batch reads anyway, so that a long repair cannot starve it.</summary>
    private const int MaxExtraBarriers = 32;

    private readonly Replica _replica = executor.Views.Replica;
    private readonly ByteWriter _payload = new();
    private readonly ForwardedReads _reads = new(executor.Tracking);
    private readonly TransactionRelay _transactions = new(executor);
    private byte[] _name = [];

    /// <summary>Forwards the batch's current command, or lets it run here if it needs no leader.</summary>
    public Verdict Start(CommandBatch batch, ref CommandContext context)
    {
        var (spec, session) = (context.Spec, context.Session);
        // The leader must have a script that this pipeline has loaded before it gets the EVALSHA.
        if (session.Announcement is { IsOver: false } announcement)
        {
            context.Suspend(announcement);
            return Verdict.Wait;
        }
        var isTransaction = spec.Role == TransactionRole.Executes;
        _payload.CutTo(0);
        var commands = 0;
        // Only EXEC, WATCH and scripts get this far on a node that cannot apply the leader's writes. They refuse here.
        if (context.Server.Loading)
            return Verdict.Run;
        // This node's memory may have filled since the commands were queued.
        if (isTransaction
            && session.Transaction is { } transaction
            && executor.Admission.RefusalOfTransaction(transaction) is { } refusal)
            return Verdict.Refuse(refusal, spec.Role);
        if (context.Server.WriteRefusal is null
            && (isTransaction ? MayCommit(session) : spec.MayWrite || ReadsExpiredKey(in context)))
        {
            ForwardFormat.WriteHeader(_payload, session, isTransaction, session.ExpectedRanges);
            commands = isTransaction ? WriteTransaction(session, context.Reply.Format) : WriteRun(batch, in context);
        }
        else if (session.Levels.Read != ConsistencyLevel.Leader || MayRead(session))
        {
            return Verdict.Run;
        }
        if (_payload.Length > _replica.Leadership.MaxPayloadBytes)
            return Verdict.Refuse(Errors.TooLongToForward(_payload.Length), spec.Role);
        if (commands > 0 && spec.Has(CommandFlags.Blocking))
            return StartBlocking(ref context);
        var call = _replica.Leadership.Forward(_payload.Bytes.ToArray());
        context.Suspend(session.Forwarded = new ForwardedRun(call, commands, executor.Time.GetTimestamp()));
        return Verdict.Wait;
    }

    /// <summary>Answers the batch's current command from its run; null if the command must be admitted again.</summary>
    public Verdict? Resume(ForwardedRun run, ref CommandContext context)
    {
        var session = context.Session;
        // A command of a failed run that is running here instead, and had to wait.
        if (session.Waiting is not (null or ForwardedRun))
            return null;
        if (session.IsListener)
            session.MovePushesTo(context.Reply);
        if (!run.IsOver)
        {
            context.Suspend(run);
            return Verdict.Wait;
        }
        var outcome = run.Call.Outcome;
        if (outcome == ForwardOutcome.Answered && run.IsAtStart)
            NoteAnswered(run, session);
        if (--run.Remaining <= 0)
            session.Forwarded = null;
        if (outcome is ForwardOutcome.NotApplied or ForwardOutcome.Unknown)
            return Fail(outcome, in context);
        if (outcome == ForwardOutcome.Moved || run.IsBarrier)
            return Readmit(session);
        if (ForwardFormat.EpochIfNotServed(run.Call.Reply.Span) is { } epoch)
            return Readmit(session) ?? waits.AfterBounce(run.Call.Leader, epoch, ref context);
        var status = (RunStatus)run.Call.Reply.Span[0];
        if (status == RunStatus.Refused)
        {
            // The rest of the run did not run either, and is forwarded again.
            session.Forwarded = null;
            return Verdict.Refuse(Encoding.Latin1.GetString(run.TakeReply()), context.Spec.Role);
        }
        if (context.Spec.Role == TransactionRole.Executes)
            RelayTransaction(run, status, ref context);
        else if (run.HasReply)
            context.Reply.Relay(run.TakeReply());
        else
            return Readmit(session);
        executor.NoteRelayed(context.Spec, context.Arguments, session, context.Reply);
        if (context.Reply.HasError)
            executor.CountError(context.Reply);
        return Verdict.Answered;
    }

    private Verdict StartBlocking(ref CommandContext context)
    {
        // Monitors see it when it arrives, since it may never be served.
        if (context.Session.Waiting is not BlockedClient)
            executor.NoteRelayed(context.Spec, context.Arguments, context.Session, context.Reply);
        context.Suspend(executor.Blocked.Forward(context.Session, _payload.Bytes.ToArray()));
        return Verdict.Wait;
    }

    private Verdict? Fail(ForwardOutcome outcome, ref readonly CommandContext context)
    {
        var (spec, session) = (context.Spec, context.Session);
        // A plain command that only went along needs no leader, unless it is a write that may have run there.
        if (executor.Admission.LevelOf(spec, context.Arguments, session) == ConsistencyLevel.One
            && (outcome == ForwardOutcome.NotApplied || !spec.MayWrite))
            return null;
        // EXECABORT would claim that nothing was applied.
        if (spec.Role == TransactionRole.Executes)
            executor.Discard(session);
        return Verdict.Refuse(outcome == ForwardOutcome.Unknown ? Errors.LeaderLost : Errors.NoLeader);
    }

    private static Verdict? Readmit(ClientSession session)
    {
        (session.Forwarded, session.Waiting) = (null, null);
        return null;
    }

    // Another barrier fetches the writes that are missing before those that came out of order.
    private bool MayRead(ClientSession session) =>
        session.IsCaughtUp && (!_replica.Leadership.HasWritesOutOfOrder || ++session.ExtraBarriers > MaxExtraBarriers);

    // The leader may have renewed the key in time, and only it can tell. XREAD stays here, where it can wait.
    private bool ReadsExpiredKey(ref readonly CommandContext context)
    {
        if (context.Spec.Has(CommandFlags.Blocking))
            return false;
        if (!context.Session.IsCaughtUp || !context.Spec.Has(CommandFlags.ReadOnly))
            return false;
        foreach (var i in context.Spec.KeysIn(context.Arguments))
        {
            if (_replica.Data.HasExpired(new StorageKey(context.Session.Database, context[i]).In(ref _name)))
                return true;
        }
        return false;
    }

    // EXEC answers here if it has nothing to write or will not run.
    private bool MayCommit(ClientSession session) =>
        session.Transaction is { IsAborted: false, MayWrite: true } && !executor.IsWatchBroken(session);

    private int WriteTransaction(ClientSession session, ReplyFormat format)
    {
        // The watch is intact, so this vector describes the keys as the client saw them.
        ForwardFormat.WriteWatch(_payload, session.Watch?.Keys ?? [], _replica.Status.Vector);
        var transaction = session.Transaction!;
        foreach (ref readonly var command in transaction.Commands)
        {
            var spec = (CommandSpec)command.Command;
            _reads.Track(session, spec, transaction.ArgumentsOf(command));
            if (ForwardFormat.RunsOnLeader(spec))
                ForwardFormat.WriteCommand(_payload, transaction.ArgumentsOf(command), format);
            // The new protocol is not known yet, and every client can read RESP2.
            else if (spec.Name == "hello" && format != ReplyFormat.Text)
                format = ReplyFormat.Resp2;
        }
        return 1;
    }

    // Plain commands between two forwarded ones go along, or each would cost the pipeline another round trip.
    private int WriteRun(CommandBatch batch, ref readonly CommandContext context)
    {
        var session = context.Session;
        ForwardFormat.WriteCommand(_payload, context.Arguments, context.Reply.Format);
        _reads.Track(session, context.Spec, context.Arguments);
        // CLIENT CACHING applies to this command only, and a blocking command travels alone.
        if (session.Tracking is { HasCachingFlag: true } || context.Spec.Has(CommandFlags.Blocking))
            return 1;
        var (commands, length) = (1, _payload.Length);
        for (var at = batch.Next; at < batch.Count && _payload.Length < MaxRunBytes; at++)
        {
            ref readonly var request = ref batch[at];
            var arguments = batch.ArgumentsOf(in request);
            if (request.Command is not CommandSpec spec || !MayJoin(spec, arguments, session))
                break;
            if (_replica.Groups.IsActive
                && (session.Routes?.HasAnswered(at) == true || !executor.Placement.RunsHere(spec, arguments, session)))
                break;
            var level = executor.Admission.LevelOf(spec, arguments, session);
            if (level > ConsistencyLevel.Leader || CommandLevels.RefusalAt(level, spec, arguments) is not null)
                break;
            ForwardFormat.WriteCommand(_payload, arguments, request.IsText ? ReplyFormat.Text : session.Format);
            _reads.Track(session, spec, arguments);
            if (level == ConsistencyLevel.Leader && spec.MayWrite && _payload.Length < 2 * MaxRunBytes)
                (commands, length) = (at - batch.Next + 2, _payload.Length);
        }
        _payload.CutTo(length);
        return commands;
    }

    // A slow read stays here: it may run in slices, or return a cursor that only this node understands.
    private bool MayJoin(CommandSpec spec, RequestArguments arguments, ClientSession session) =>
        (spec.MayWrite || (spec.Has(CommandFlags.ReadOnly) && spec.Has(CommandFlags.Fast) && spec.Keys.First > 0))
        && spec.Role == TransactionRole.Queued
        && !spec.Has(CommandFlags.Blocking)
        && spec.Accepts(arguments.Count)
        && (session.User.MayDoAll || executor.Views.Users.FindRefusal(spec, arguments, session.User) is null);

    private void NoteAnswered(ForwardedRun run, ClientSession session)
    {
        // The round trip began after the whole batch had arrived, so it is a barrier for the batch's later reads.
        session.IsCaughtUp = true;
        if (!run.IsBarrier)
            session.ForwardedWrites.Note(run.Call.Leader, run.Call.LeaderNumber);
        executor.CountAtLevel(ConsistencyLevel.Leader, run.StartedAt, Math.Max(run.Remaining, 1));
    }

    private void RelayTransaction(ForwardedRun run, RunStatus status, ref CommandContext context)
    {
        if (status != RunStatus.WatchBroken)
        {
            _transactions.Relay(ForwardFormat.RunsOnLeader, run.TakeReply, ref context);
            return;
        }
        executor.Discard(context.Session);
        context.Reply.NullArray();
    }
}
