using System.Buffers.Binary;
using System.IO.Hashing;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Protocol.Resp;
using KvStore.Serving.Forwarding.Caller.Splitting;
using KvStore.Serving.Forwarding.Links;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Resuming;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Dispatch;

// Resumable sessions. A client that loses its connection sends its unanswered commands again, at any node, and each
// runs once. This is RIFL (Lee and others, 2015). docs/reference/protocol.md has the client's side.
//
// 1. KVRESUME has the leader of each group bind the session to that connection (ResumeGather, Resumption). Both ends
//    number the commands that follow.
// 2. Each reply goes into its leader's journal until the client acknowledges it. When a command writes, the journal
//    becomes a receipt among that command's mutations (Binding). So a node with a write also has the replies up to it.
//    The client's node sends the replies that it has made itself along with each request (BoundGroups).
// 3. Every replica keeps the last receipts of each session (KeptReplies). A leader has all committed mutations, and so
//    knows which commands have run in its group. If it has missed or dropped receipts, it says that it does not know.
// 4. The next KVRESUME ends the old binding, and so does a new term. A command writes only under its binding, so a late
//    first attempt cannot run. No node repeats such a command: it ends the connection, and the client resumes.
// 5. The client's new node answers the commands that have run from the receipts of all groups, and runs the rest. So
//    receipts need not move with their keys.

/// <summary>The dispatcher's steps before and after a command of a resumable session.</summary>
internal sealed class NumberedCommands(Bindings bindings)
{
    /// <summary>A longer reply to a read is kept as its hash, since a write replicates the reads before it.</summary>
    private const int MaxReadBytes = 4096;

    /// <summary>Takes the acknowledgements out of a new batch. They have neither a number nor a reply.</summary>
    public void TakeAcknowledgements(CommandBatch batch, ClientSession session)
    {
        var kept = 0;
        for (var at = 0; at < batch.Count; at++)
        {
            // The session must not end ahead of its commands, which would then run without receipts.
            if (batch[at] is { ArgumentCount: 2, Command: CommandSpec spec } && spec.Has(CommandTraits.Acknowledges)
                && AsciiInteger.TryParse(batch.Argument(at, 1), out var number) && (number >= 0 || kept == 0))
                Acknowledge(session, number);
            else
                batch.Move(at, kept++);
        }
        batch.Truncate(kept);
    }

    /// <summary>Answers a command that must not run, because it may have run before.</summary>
    public static bool TryAnswer(CommandBatch batch, CommandSpec command, ref CommandContext context)
    {
        var (session, numbering) = (context.Session, context.Session.Numbering!);
        numbering.PointAt(batch.Next - 1);
        if (numbering.HasLostRequest)
            return End(ref context, Errors.Resume(Errors.LeaderLost));
        if (command.Role == TransactionRole.Executes)
            numbering.HasSecretTransaction = !AllQueued(session, static spec => KindOf(spec) != KeptAs.Lost);
        // Its key may have moved while it waited here.
        if (numbering.ReplyPlace == ReplyPlace.OwnGroup)
            numbering.ReplyPlace = ReplyPlace.None;
        if (session.Routes is not { IsOver: false })
            numbering.Groups?.FollowMap(context.Replica.Groups.Map.Epoch);
        // One that has begun has passed the rest already.
        if (session.Command.IsResumed)
            return false;
        if (numbering.Replay is not { } replay)
            return batch.Next == 1 && numbering.Groups?.IsStale() == true && EndUnbound(ref context);
        if (session.Routes is { HasReplies: true } || command.Resolve(context.Arguments) is not { } spec)
            return false;
        return (session.Transaction is null || spec.Role != TransactionRole.Queued)
            && TryReplay(batch, spec, replay, ref context);
    }

    /// <summary>Whether the current command may write in the leader's order.</summary>
    public static bool NeedsBinding(ref readonly CommandContext context)
    {
        var spec = context.Spec;
        if (!spec.MayWrite || spec.Has(CommandTraits.Resumes))
            return false;
        return spec.KindOf(context.Arguments, context.Session).MayWrite();
    }

    /// <summary>Ends a command that is about to write without a binding; false if it may run.</summary>
    public bool TryStopWrite(ref CommandContext context)
    {
        var session = context.Session;
        if (bindings.MayWrite(session))
            return false;
        if (session.Remote is not { } remote)
            return EndUnbound(ref context);
        remote.StopUnbound();
        return context.IsSuspended = true;
    }

    /// <summary>Ends the connection for a refusal that another node or leader may not give; false for others.</summary>
    public static bool TryEnd(Verdict refusal, ref CommandContext context)
    {
        var (session, error) = (context.Session, refusal.Error!);
        if (session.Remote is not null)
            return false;
        var cause = Errors.CauseOf(error);
        if (Errors.IsOfUnknownOutcome(cause))
            return End(ref context, Errors.Resume(error));
        if (!Verdict.Refuse(cause).IsNodeClosed && !MayFindLeader(cause, session.Numbering!))
            return false;
        return cause == error ? EndUnapplied(ref context, error) : End(ref context, Errors.Resume(error));
    }

    /// <summary>Journals the reply of the batch's current command.</summary>
    public static void EndCommand(CommandBatch batch, ClientSession session, Numbering numbering)
    {
        ref readonly var request = ref batch[batch.Next - 1];
        var spec = (request.Command as CommandSpec)?.Resolve(batch.ArgumentsOf(in request));
        // The client has not counted that of a session which has just begun.
        if (spec is not null && spec.Has(CommandTraits.Resumes) && !batch.Reply.HasError)
        {
            // Its client must await this reply, or a late KVRESUME would bring late commands.
            session.Closing |= batch.Next < batch.Count;
            return;
        }
        if (!session.Closing && spec is { IsScript: true })
            DisarmError(batch);
        var isQueued = session.Transaction is not null && spec?.Role == TransactionRole.Queued;
        var kept = numbering.Replay?.Read(numbering.Number, out _);
        if (spec is not null && !isQueued && (kept is null or KeptAs.Part) && numbering.NeedsEntry
            && (!session.Closing || numbering.Binding is { HasWritten: true }))
            Journal(spec, batch, numbering);
        if (numbering.Replay is { } replay)
            EndReplayed(batch, replay, numbering);
        numbering.Binding?.EndCommand(numbering.Number);
        (numbering.Number, numbering.ReplyPlace, numbering.WaitedMs) = (numbering.Number + 1, default, 0);
    }

    private static bool TryReplay(CommandBatch batch, CommandSpec spec, Replay replay, ref CommandContext context)
    {
        var (session, number) = (context.Session, context.Session.Numbering!.Number);
        switch (replay.Read(number, out var bytes))
        {
            case KeptAs.Reply when spec.Has(CommandFlags.Watches) && bytes is [(byte)'$', ..]:
                session.EarlierMarks = RespValues.BytesOf(bytes.ToArray()).ToArray();
                return false;
            case KeptAs.Reply when spec.Role != TransactionRole.Executes || AllQueued(session, IsOnlyOfData):
                return Answer(spec, bytes, ref context);
            case KeptAs.Reply or KeptAs.Lost when KindOf(spec) != KeptAs.Nothing:
            case null or KeptAs.Part when MayHaveRun(spec, replay, batch, in context):
                return Answer(spec, [], ref context);
            case KeptAs.Part:
                context.Spec = spec;
                if (KeptParts.GatherOf(replay.PartsOf(number), in context) is not { } gather)
                    return Answer(spec, [], ref context);
                context.Suspend(new GatherStart(gather));
                return true;
            default:
                return false;
        }
    }

    // A group that had no leader at KVRESUME has its own errors, which must not cost the others' keys their connection.
    private static bool MayFindLeader(string error, Numbering numbering)
    {
        if (error == Errors.Unbound || Errors.IsOfMinority(error))
            return true;
        return Errors.IsOfMissingLeader(error) && numbering.Groups is not { LacksGroup: true };
    }

    private static bool EndUnbound(ref CommandContext context) => EndUnapplied(ref context, Errors.Unbound);

    // Later commands may have run in other groups.
    private static bool EndUnapplied(ref CommandContext context, string error) =>
        End(ref context, context.Session.Routes is { HasReplies: true } ? Errors.Resume(error) : Errors.Renew(error));

    private void Acknowledge(ClientSession session, long number)
    {
        if (number >= 0)
        {
            session.Numbering?.Acknowledge(number);
            return;
        }
        bindings.End(session.Numbering?.Binding);
        session.Numbering = null;
    }

    // A client would take a script's own error for the end of its connection, and send the script again.
    private static void DisarmError(CommandBatch batch)
    {
        var reply = batch.Output.Written[^batch.Reply.WrittenBytes..];
        if (!IsEnding(reply))
            return;
        byte[] error = [.. "ERR "u8, .. reply[1..^2]];
        batch.Reply.Rollback();
        batch.Reply.Error(error);
    }

    private static bool IsEnding(ReadOnlySpan<byte> reply) =>
        reply.StartsWith("-RESUME "u8) || reply.StartsWith("-RENEW "u8);

    private static void Journal(CommandSpec spec, CommandBatch batch, Numbering numbering)
    {
        var reply = batch.Output.Written[^batch.Reply.WrittenBytes..];
        var isSecret = spec.Role == TransactionRole.Executes && numbering.HasSecretTransaction;
        var kind = isSecret ? KeptAs.Lost : KindOf(spec);
        if (numbering.ReplyPlace == ReplyPlace.OwnGroup && (batch.Reply.HasError || spec.Has(CommandTraits.Publishes)))
            numbering.ReplyPlace = ReplyPlace.None;
        if (kind == KeptAs.Lost)
        {
            numbering.Keep(kind);
        }
        else if (kind == KeptAs.Reply && reply.Length > MaxReadBytes && MayGiveSameReply(spec, batch))
        {
            Span<byte> hash = stackalloc byte[sizeof(ulong)];
            XxHash3.Hash(reply, hash);
            numbering.Keep(KeptAs.Hash, hash);
        }
        else if (kind == KeptAs.Reply)
        {
            numbering.Keep(kind, reply);
        }
    }

    // Not if its own pipeline changes the key, as with LRANGE and LTRIM.
    private static bool MayGiveSameReply(CommandSpec spec, CommandBatch batch)
    {
        if (!spec.Has(CommandFlags.ReadOnly) || spec.Has(CommandFlags.Blocking))
            return false;
        if (spec.MayUseSeveralKeys || batch[batch.Next - 1].ArgumentCount <= spec.Keys.First)
            return !batch.HasWritesAhead;
        var key = batch.Argument(batch.Next - 1, spec.Keys.First);
        for (var at = batch.Next; at < batch.Count; at++)
        {
            for (var i = 1; batch[at].Command is { MayWrite: true } && i < batch[at].ArgumentCount; i++)
            {
                if (batch.Argument(at, i).SequenceEqual(key))
                    return false;
            }
        }
        return true;
    }

    private static void EndReplayed(CommandBatch batch, Replay replay, Numbering numbering)
    {
        var reply = batch.Output.Written[^batch.Reply.WrittenBytes..];
        if (replay.Read(numbering.Number, out var hash) == KeptAs.Hash && !IsEnding(reply)
            && XxHash3.HashToUInt64(reply) != BinaryPrimitives.ReadUInt64BigEndian(hash))
        {
            batch.Reply.Rollback();
            batch.Reply.Error(Errors.LongReadLost);
        }
        if (numbering.Number + 1 >= replay.End)
            numbering.Replay = null;
    }

    private static KeptAs KindOf(CommandSpec spec)
    {
        // An operator's reply may have a secret, which must stay out of the log.
        if (spec.Has(CommandFlags.Admin) && !spec.Has(CommandTraits.Status))
            return KeptAs.Lost;
        var usesData = spec.MayWrite || spec.Has(CommandFlags.ReadOnly | CommandFlags.Watches | CommandFlags.Defines)
            || spec.Has(CommandTraits.Publishes | CommandTraits.RunsWithData);
        return usesData ? KeptAs.Reply : KeptAs.Nothing;
    }

    // For a command without a receipt.
    private static bool MayHaveRun(
        CommandSpec spec, Replay replay, CommandBatch batch, ref readonly CommandContext context)
    {
        var session = context.Session;
        if (LeavesNoReceipt(spec))
            return true;
        // The drop of an index with its documents runs in parts, which have no number.
        if (spec is { Reach: Reach.Catalog, MayWrite: true } && spec.KindOf(context.Arguments) == CallKind.Local)
            return true;
        if (spec.Role == TransactionRole.Executes && !AllQueued(session, static queued => !LeavesNoReceipt(queued)))
            return true;
        if (replay.IsComplete || KindOf(spec) == KeptAs.Nothing || !spec.Accepts(context.Count))
            return false;
        var owner = context.Placement.Of(spec, context.Arguments, session).Owner;
        if (!replay.MayHide(owner, context.Replica.Groups.Map.Epoch))
            return false;
        // A read must not see a later write of its pipeline.
        return spec.MayWrite || batch.HasWritesAhead || replay.End > session.Numbering!.BatchStart + batch.Count;
    }

    private static bool LeavesNoReceipt(CommandSpec spec) =>
        KindOf(spec) == KeptAs.Lost || spec.Has(CommandFlags.Defines);

    // Its reply is whole on the leader, and it changes nothing on the client's node.
    private static bool IsOnlyOfData(CommandSpec spec) =>
        RequestFormat.RunsRemotely(spec) && !spec.Has(CommandTraits.Selects) && !LeavesNoReceipt(spec);

    private static bool AllQueued(ClientSession session, Func<CommandSpec, bool> holds)
    {
        foreach (ref readonly var queued in session.Transaction is { } transaction ? transaction.Commands : [])
        {
            if (!holds((CommandSpec)queued.Command))
                return false;
        }
        return true;
    }

    // An empty reply is a lost one.
    private static bool Answer(CommandSpec spec, ReadOnlySpan<byte> reply, ref CommandContext context)
    {
        var session = context.Session;
        if (spec.Role == TransactionRole.Executes)
            context.Connections.Discard(session);
        if (spec.Has(CommandFlags.Watches))
            session.LoseWatch();
        if (reply.IsEmpty)
            context.Reply.Error(Errors.ReplyLost);
        else
            context.Reply.Relay(reply);
        // This node has not tracked its keys.
        if (session.Tracking is { } tracking)
            context.Tracking.Invalidate(tracking, keys: null);
        return true;
    }

    // Has the client go on with another connection.
    private static bool End(ref CommandContext context, string error)
    {
        context.Reply.Error(error);
        (context.Session.Replies, context.Session.Closing) = (ReplyMode.Sent, true);
        context.Session.Command.DefinesAt = null;
        return true;
    }
}
