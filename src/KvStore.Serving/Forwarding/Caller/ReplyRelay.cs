using System.Text;
using KvStore.Commands.Execution;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Leader;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Forwarding.Caller.Splitting;
using KvStore.Serving.Forwarding.Links;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Blocking;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Forwarding.Caller;

/// <summary>
/// Answers commands with the replies of other nodes. It has the one rule for failures: a write that may have run is
/// reported as in doubt, unless it only prefers the leader. Every other command is admitted again.
/// </summary>
internal sealed class ReplyRelay(
    CommandExecutor executor,
    CallStatistics statistics,
    BlockedClients blocked,
    Leadership leadership,
    Targets targets,
    Retries retries,
    LocalTracking reads,
    Scatterer scatterer)
{
    private static readonly byte[] LeaderLost = Line(Errors.LeaderLost);
    private static readonly byte[] NodeLost = Line(Errors.NodeLost);
    private static readonly byte[] NoLeader = Line(Errors.NoLeader);
    private static readonly byte[] NoRound = Line(Errors.NoRound);
    private static readonly byte[] SlotMoving = Line(Errors.SlotMoving);
    private static readonly byte[] Ok = [.. "+OK\r\n"u8];
    private static readonly byte[] Queued = [.. "+QUEUED\r\n"u8];

    /// <summary>The reply to a command that may have run on a node whose link was lost.</summary>
    public static ReadOnlyMemory<byte> UnknownOutcome(SessionHandle handle) =>
        handle is { Target: Target.Leader, Link.IsPeer: true } or { Target: Target.Round } ? LeaderLost : NodeLost;

    /// <summary>Whether a callee has refused a command because its slot is moving.</summary>
    public static bool IsSlotMoving(ReadOnlyMemory<byte> reply) => reply.Span.SequenceEqual(SlotMoving);

    /// <summary>Answers the batch's current command from another node; null if it must be admitted.</summary>
    public Verdict? Resume(CommandBatch batch, ref CommandContext context)
    {
        var (session, client) = (context.Session, (ClientRoutes)context.Session.Routes!);
        if (!client.HasReplies)
            return null;
        // The messages that a script or transaction publishes follow its reply.
        if (session.IsListener && !context.Spec.ExecutesOthers)
            session.MovePushesTo(context.Reply);
        if (!client.IsOver)
        {
            context.Suspend(session.Continuation ?? client);
            return Verdict.Wait;
        }

        if (session.Continuation == client)
            session.Continuation = null;
        if (client.Gather is not null)
            return Join(client, batch, ref context);
        if (client.Asked is [{ Target: Target.Named } called, ..])
        {
            return context.Spec.Reach == Reach.AllNodes
                ? NodeCalls.FinishOnAll(client)
                : NodeCalls.Finish(called, ref context);
        }

        // The first request is that of the current command.
        var first = client.Asked.Count > 0 ? client.Asked[0] : null;
        foreach (var handle in client.Asked)
            TakeReplies(batch, handle);
        client.ClearAsked();
        if (first is not null)
            (batch.Output.Claim as ReplyClaim)?.OnRelayed(client.StoredBytes);
        var isAnswered = client.TryTake(batch.Next - 1, out var reply);
        // The replies share a frame, which lives as long as the last of them.
        if (client.StoredBytes == 0)
            (batch.Output.Claim as ReplyClaim)?.ReleaseRelayed();
        if (isAnswered)
            return Relay(reply, client, ref context);
        return first is null || (session.Continuation is BlockedClient waiter && blocked.EndOf(waiter) != WaitEnd.None)
            ? null
            : retries.AfterBounce(new(first), isOptional: first.MayRepeat is [true, ..], ref context);
    }

    private Verdict Join(ClientRoutes client, CommandBatch batch, ref CommandContext context)
    {
        if (context.Spec.Writes && client.Asked.Exists(static part => part.MayHaveRun && part.IsRepeated(command: 0)))
            (client.Session.Batch.RepeatedWrites ??= []).Add(batch.Next - 1);
        var claim = batch.Output.Claim as ReplyClaim;
        claim?.IsJoining = true;
        try
        {
            return scatterer.Continue(client, ref context);
        }
        finally
        {
            claim?.IsJoining = false;
        }
    }

    private void TakeReplies(CommandBatch batch, SessionHandle handle)
    {
        var answered = StoreReplies(batch, handle);
        if (handle.Target == Target.Leader)
            NoteLeaderCall(handle, answered);
        else if (answered > 0 && handle is { Target: Target.Round, Client.IsInBlockingCommand: false })
            statistics.CountAtLevel(handle.Level, handle.SentAt, answered);
    }

    // Returns the number of commands and transactions that the callee has answered.
    private int StoreReplies(CommandBatch batch, SessionHandle handle)
    {
        var (client, items, replies, answered) = (handle.Client, handle.Items, handle.Replies, 0);
        var ranHere = handle.IsInOwnRound && handle.Outcome != RunOutcome.Failed;
        var share = ShareOfRoundTrip(handle);

        // After a lost link, a read before a write fails too: if it were sent again, it could see that write. After an
        // overdue request, each later command for the leader would wait as long again.
        for (var i = 0; i < items.Count; i++)
        {
            // A transaction shares the fate of its EXEC. If that was handed back, it begins again with MULTI.
            var transaction = batch[items[i]].Command is CommandSpec { Role: TransactionRole.Begins }
                ? PipelinedTransaction.At(batch, items[i])
                : null;
            var first = i;
            i += transaction?.Acknowledgements ?? 0;
            var (at, hasReply) = (items[i], i < replies.Count);
            if (handle.IsRepeated(i))
            {
                if (handle.MayHaveRun && PipelineSender.SpecOf(batch, at)!.Writes)
                    (client.Session.Batch.RepeatedWrites ??= []).Add(at);
                continue;
            }

            var calls = hasReply ? handle.Calls?[i].ToLookup(static call => call.Step) : null;
            // EXEC gets the shares of its queued commands.
            var microseconds = share * Math.Max(i - first, 1);
            if (hasReply || handle.Outcome == RunOutcome.Failed)
                client.Store(at, new(replies[Math.Min(i, replies.Count - 1)], ranHere, calls, microseconds));
            else if (handle.Outcome == RunOutcome.Lost && i < handle.Unrepeatable)
                client.Store(at, new(UnknownOutcome(handle)));
            else if (handle.Outcome == RunOutcome.Overdue && at >= batch.Next
                && NeedsLeader(batch, at, transaction, handle))
                client.Store(at, new(handle.Target == Target.Round ? NoRound : NoLeader));
            else
                continue;
            answered += hasReply ? 1 : 0;
            for (var step = first; step < i; step++)
            {
                client.Store(items[step], hasReply
                    ? new(replies[step], ranHere, Microseconds: share)
                    : new(step == first ? Ok : Queued));
            }
        }

        return answered;
    }

    // As in Redis, the time for which a command blocks does not count.
    private float? ShareOfRoundTrip(SessionHandle handle) =>
        handle.Link.Link.IsLocal || handle.Outcome == RunOutcome.Failed || handle.Replies.Count == 0 ? null
        : handle.Client.IsInBlockingCommand ? 0
        : (float)(statistics.MicrosecondsSince(handle.SentAt) / handle.Replies.Count);

    private bool NeedsLeader(CommandBatch batch, int at, PipelinedTransaction? transaction, SessionHandle handle)
    {
        var (session, spec) = (handle.Client.Session, PipelineSender.SpecOf(batch, at)!);
        return transaction is { } whole
            ? whole.LevelAt(session.Levels) != ConsistencyLevel.One
            : targets.Of(handle.Link.Group, spec, batch.ArgumentsOf(in batch[at]), session) != Target.Replica;
    }

    private void NoteLeaderCall(SessionHandle handle, int answered)
    {
        if (handle is { Outcome: RunOutcome.Lost, Unrepeatable: > 0, IsOptional: false })
            leadership.Forwards.Failed++;
        if (answered == 0)
            return;

        // The round trip began after the whole batch had arrived, so it is a barrier for the batch's later reads.
        handle.Client.Session.Batch.IsCaughtUp |= handle.Link.IsPeer && !handle.Client.IsInBlockingCommand;
        handle.Client.Session.Batch.ConfirmCaughtUp(leadership);
        if (!handle.Client.IsInBlockingCommand)
            statistics.CountAtLevel(ConsistencyLevel.Leader, handle.SentAt, answered);
    }

    private Verdict Relay(RemoteReply answer, ClientRoutes client, ref CommandContext context)
    {
        var (spec, session, reply, ranHere) = (context.Spec, context.Session, answer.Bytes, answer.RanHere);
        session.Bounces = default;

        // Only this node knows whether the command is part of a pipeline.
        if (IsSlotMoving(reply))
            return Verdict.Refuse(Errors.SlotMoving, spec.Role);
        if (spec.Role == TransactionRole.Executes)
            RelayTransaction(answer, ref context);
        else
            context.Reply.Relay(reply.Span);

        // The callee has already admitted these. They are kept for the monitors, which see them with EXEC.
        var queue = session.Transaction;
        queue?.Add(spec, context.Arguments, bytes: 0);
        if (spec.Role == TransactionRole.Begins)
            session.Transaction = new Transaction();
        if (spec.Has(CommandFlags.Watches) && !RespValues.IsError(reply))
        {
            var watch = session.Watch ??= new Watch();
            for (var i = 1; i < context.Count; i++)
                watch.RemoteKeys.Add(new StorageKey(session.Database, context[i]).ToArray());
            watch.RemoteNumber = client.Requests;
        }
        else if (spec.Has(CommandFlags.Watches) && reply.Span.StartsWith("-NOQUORUM"u8))
        {
            // A client that has not read this error must not commit its transaction unguarded.
            (session.Watch ??= new Watch()).IsBroken = true;
        }

        if (!spec.HasKeys && queue is null && !RespValues.IsError(reply))
            IndexChanges.DropIfFlushed(in context);
        if (ranHere)
            context.Reply.ForgetError();
        else if (queue is null && !spec.Has(CommandFlags.Blocking))
            executor.NoteRelayed(spec, context.Arguments, session, context.Reply);
        ShowCalls(answer, step: 0, in context);
        if (queue is null && answer.Microseconds is { } microseconds)
            executor.CountForwarded(spec, context.Arguments, session, context.Reply, microseconds);
        if (context.Reply.HasError)
            statistics.CountError(context.Reply);
        return Verdict.Answered;
    }

    // Also runs the commands that concern this node.
    private void RelayTransaction(RemoteReply answer, ref CommandContext context)
    {
        var (session, reply, transaction) = (context.Session, context.Reply, context.Session.Transaction!);
        var (replies, ranHere, step) = (answer.Bytes, answer.RanHere, 0);
        context.Connections.Discard(session);
        if (RespValues.IsError(replies) || RespValues.IsNull(replies))
        {
            reply.Relay(replies.Span);
            return;
        }

        replies = RespValues.ElementsOf(replies);
        reply.Array(transaction.Count);
        var hasTrackingChanged = false;
        foreach (ref readonly var command in transaction.Commands)
        {
            var (spec, arguments) = ((CommandSpec)command.Command, transaction.ArgumentsOf(command));
            reply.SwitchTo(session.Format);
            var remote = RequestFormat.RunsRemotely(spec) ? RespValues.Take(ref replies) : default;
            step += remote.IsEmpty ? 0 : 1;
            hasTrackingChanged |= spec.Has(CommandTraits.ChangesTracking);
            if (hasTrackingChanged)
                reads.Invalidate(session, spec, arguments);

            // SELECT runs on both nodes, unless it has failed there.
            if (remote.IsEmpty || (spec.Has(CommandTraits.Selects) && !RespValues.IsError(remote)))
            {
                executor.CallInTransaction(spec, arguments, reply, session);
                continue;
            }

            executor.RelayNested(remote.Span, ref context);
            if (!ranHere)
                executor.NoteRelayed(spec, arguments, session, reply);
            if (answer.Microseconds is { } microseconds)
                executor.CountForwarded(spec, arguments, session, reply, microseconds / transaction.Count);
            ShowCalls(answer, step, in context);
        }

        context.Select(session.Database);
        session.UpdateLevels();
    }

    private void ShowCalls(RemoteReply answer, int step, ref readonly CommandContext context)
    {
        if (answer is not { RanHere: false, Calls: { } calls })
            return;
        foreach (var call in calls[step])
            executor.ShowCall?.Invoke(call, context.Server.NowMicroseconds);
    }

    private static byte[] Line(string error) => Encoding.ASCII.GetBytes($"-{error}\r\n");
}
