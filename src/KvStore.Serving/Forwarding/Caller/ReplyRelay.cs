using KvStore.Commands.Execution;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Forwarding.Caller.Splitting;
using KvStore.Serving.Forwarding.Links;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Blocking;
using KvStore.Serving.Sessions;
using KvStore.Serving.Users;
using KvStore.Serving.Views;

namespace KvStore.Serving.Forwarding.Caller;

/// <summary>
/// Answers a forwarded command with the reply that <see cref="RemoteReplies"/> has stored for it, and does to the
/// connection what the command would have done here. A command without a reply is admitted again.
/// </summary>
internal sealed class ReplyRelay(
    CommandExecutor executor,
    CallStatistics statistics,
    BlockedClients blocked,
    RemoteReplies store,
    Retries retries,
    LocalTracking reads,
    Scatterer scatterer)
{
    private static readonly byte[] SlotMoving = RemoteReplies.Line(Errors.SlotMoving);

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

        return ResumePipeline(client, batch, ref context);
    }

    private Verdict? ResumePipeline(ClientRoutes client, CommandBatch batch, ref CommandContext context)
    {
        // The first request is that of the current command.
        var first = client.Asked.FirstOrDefault();
        foreach (var handle in client.Asked)
            store.Take(batch, handle);
        client.ClearAsked();
        var claim = batch.Output.Claim as ReplyClaim;
        if (first is not null)
            claim?.OnRelayed(client.StoredBytes);
        var isAnswered = client.TryTake(batch.Next - 1, out var reply);
        // The replies share a frame, which lives as long as the last of them.
        if (client.StoredBytes == 0)
            claim?.ReleaseRelayed();
        if (isAnswered)
            return Relay(reply, client, ref context);
        if (first is null)
            return null;
        if (context.Session.Continuation is BlockedClient waiter && blocked.EndOf(waiter) != WaitEnd.None)
            return null;
        return retries.AfterBounce(new(first), isOptional: first.MayRepeat is [true, ..], ref context);
    }

    private Verdict Join(ClientRoutes client, CommandBatch batch, ref CommandContext context)
    {
        if (context.Spec.Writes && client.Asked.Exists(static part => part.MayHaveRun && part.IsRepeated(command: 0)))
            client.Session.Batch.NoteRepeatedWrite(batch.Next - 1);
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

    private Verdict Relay(RemoteReply answer, ClientRoutes client, ref CommandContext context)
    {
        var (spec, session, reply, ranHere) = (context.Spec, context.Session, answer.Bytes, answer.RanHere);
        session.Bounces = default;

        // Only this node knows whether the command is part of a pipeline.
        if (IsSlotMoving(reply))
            return Verdict.Refuse(Errors.SlotMoving, spec.Role);
        if (answer.IsJournaled && !client.KeysMayHaveMoved)
            session.Numbering?.ReplyPlace = ReplyPlace.Leader;
        if (spec.Role == TransactionRole.Executes)
            RelayTransaction(answer, ref context);
        else if (spec.Has(CommandFlags.Watches))
            RelayWatch(reply, client, in context);
        else
            context.Reply.Relay(reply.Span);

        // The callee has already admitted these. They are kept for the monitors, which see them with EXEC.
        var queue = session.Transaction;
        queue?.Add(spec, context.Arguments, bytes: 0);
        if (spec.Role == TransactionRole.Begins)
            session.Transaction = new Transaction();

        if (ranHere)
            context.Reply.ForgetError();
        if (queue is null)
            NoteRun(answer, in context);
        else
            ShowCalls(answer, step: 0, in context);
        if (context.Reply.HasError)
            statistics.CountError(context.Reply);
        return Verdict.Answered;
    }

    private static void RelayWatch(ReadOnlyMemory<byte> reply, ClientRoutes client, ref readonly CommandContext context)
    {
        var session = context.Session;
        // A client that has not read this error must not commit its transaction unguarded.
        if (reply.Span.StartsWith("-NOQUORUM"u8))
            session.LoseWatch();
        if (RespValues.IsError(reply))
        {
            context.Reply.Relay(reply.Span);
            return;
        }
        var watch = session.Watch ??= new Watch();
        for (var i = 1; i < context.Count; i++)
            watch.RemoteKeys.Add(new StorageKey(session.Database, context[i]).ToArray());
        watch.RemoteNumber = client.Requests;
        if (reply.Span is [(byte)'$', ..])
        {
            session.AnswerWatch(context.Arguments, RespValues.BytesOf(reply), context.Reply);
            return;
        }
        watch.LacksMarks = true;
        context.Reply.Ok();
    }

    // Tells the indexes, monitors and statistics of this node.
    private void NoteRun(RemoteReply answer, ref readonly CommandContext context)
    {
        var (spec, session) = (context.Spec, context.Session);
        if (!spec.HasKeys && !RespValues.IsError(answer.Bytes))
            IndexChanges.DropAfterRemoteFlush(in context);
        if (!answer.RanHere && !spec.Has(CommandFlags.Blocking))
            executor.NoteRelayed(spec, context.Arguments, session, context.Reply);
        ShowCalls(answer, step: 0, in context);
        if (answer.Microseconds is { } microseconds)
            executor.CountForwarded(spec, context.Arguments, session, context.Reply, microseconds);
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
            if (!remote.IsEmpty)
                step++;
            hasTrackingChanged |= spec.Has(CommandTraits.ChangesTracking);
            if (hasTrackingChanged)
                reads.Invalidate(session, spec, arguments);

            if (RunsHere(spec, remote))
            {
                executor.CallInTransaction(spec, arguments, reply, session);
                continue;
            }

            executor.RelayNested(remote.Span, ref context);
            // Checking again puts the refusal into the ACL LOG of the client's own node.
            if (!ranHere && RefusalText.IsOfTransaction(remote.Span))
                context.Users.RefusalOf(spec, arguments, session, CommandOrigin.Transaction);
            if (!ranHere)
                executor.NoteRelayed(spec, arguments, session, reply);
            if (answer.Microseconds is { } microseconds)
                executor.CountForwarded(spec, arguments, session, reply, microseconds / transaction.Count);
            ShowCalls(answer, step, in context);
        }

        context.Select(session.Database);
        session.UpdateLevels();
    }

    private static bool RunsHere(CommandSpec spec, ReadOnlyMemory<byte> remoteReply)
    {
        if (remoteReply.IsEmpty)
            return true;
        // SELECT runs on both nodes, unless it has failed there.
        return spec.Has(CommandTraits.Selects) && !RespValues.IsError(remoteReply);
    }

    private void ShowCalls(RemoteReply answer, int step, ref readonly CommandContext context)
    {
        if (answer is not { RanHere: false, Calls: { } calls })
            return;
        foreach (var call in calls[step])
            executor.ShowCall?.Invoke(call, context.Server.NowMicroseconds);
    }
}
