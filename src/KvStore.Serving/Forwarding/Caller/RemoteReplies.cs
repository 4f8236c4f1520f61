using System.Text;
using KvStore.Commands.Execution;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consistency;
using KvStore.Protocol.Resp;
using KvStore.Serving.Forwarding.Callee;
using KvStore.Serving.Forwarding.Links;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Forwarding.Caller;

/// <summary>
/// Stores the replies of an ended request for the commands of its batch. It has the one rule for failures: a write that
/// may have run is reported as in doubt, unless it only prefers the leader. Every other command gets no reply, and so
/// is admitted again.
/// </summary>
internal sealed class RemoteReplies(CallStatistics statistics, Replica replica, Targets targets)
{
    private static readonly byte[] LeaderLost = Line(Errors.LeaderLost);
    private static readonly byte[] NodeLost = Line(Errors.NodeLost);
    private static readonly byte[] NoLeader = Line(Errors.NoLeader);
    private static readonly byte[] Ok = [.. "+OK\r\n"u8];
    private static readonly byte[] Queued = [.. "+QUEUED\r\n"u8];

    /// <summary>An error as RESP.</summary>
    public static byte[] Line(string error) => Encoding.ASCII.GetBytes($"-{error}\r\n");

    /// <summary>The reply to a command that may have run on a node whose link was lost.</summary>
    public static ReadOnlyMemory<byte> UnknownOutcome(SessionHandle handle) => handle.Target switch
    {
        Target.Round => LeaderLost,
        Target.Leader when handle.Link.IsPeer => LeaderLost,
        _ => NodeLost,
    };

    public void Take(CommandBatch batch, SessionHandle handle)
    {
        var answered = Store(batch, handle);
        if (handle is { Target: Target.Leader, Outcome: RunOutcome.Lost, Unrepeatable: > 0, IsOptional: false })
            replica.Leadership.Forwards.Failed++;
        if (answered == 0)
            return;

        var isTimed = !handle.Client.IsInBlockingCommand;
        if (handle.Target == Target.Leader)
        {
            // The round trip began after the whole batch had arrived, so it is a barrier for the batch's later reads.
            ref var state = ref handle.Client.Session.Batch;
            state.IsCaughtUp |= handle.Link.IsPeer && isTimed;
            state.ConfirmCaughtUp(replica.Leadership);
            if (isTimed)
                statistics.CountAtLevel(ConsistencyLevel.Leader, handle.SentAt, answered);
        }
        else if (handle.Target == Target.Round && isTimed)
        {
            statistics.CountAtLevel(handle.Level, handle.SentAt, answered);
        }
    }

    private static PipelinedTransaction? TransactionAt(CommandBatch batch, int at)
    {
        if (batch[at].Command is not CommandSpec { Role: TransactionRole.Begins })
            return null;
        return PipelinedTransaction.At(batch, at);
    }

    // Unless the callee has refused it, the client's later commands must find the new database, even after a failure.
    private static bool IsSelectToRunHere(CommandBatch batch, SessionHandle handle, int item) =>
        batch.SpecAt(handle.Items[item])!.Has(CommandTraits.Selects)
        && (item >= handle.Answered || !RespValues.IsError(handle.Replies[item]));

    // Stores the replies from `first` to `last`, which are one command, or a transaction from MULTI to EXEC.
    private static void StoreAnswer(SessionHandle handle, int first, int last, float? share)
    {
        var ranHere = handle.IsInOwnRound && handle.Outcome != RunOutcome.Failed;
        var calls = handle.Calls?[last].ToLookup(static call => call.Step);
        // EXEC gets the shares of its queued commands.
        var microseconds = share * Math.Max(last - first, 1);
        var isJournaled = handle is { IsNumbered: true, IsForLeader: true };
        var reply = new RemoteReply(handle.Replies[last], ranHere, calls, microseconds, isJournaled);
        handle.Client.Store(handle.Items[last], reply);
        for (var step = first; step < last; step++)
            handle.Client.Store(handle.Items[step], new(handle.Replies[step], ranHere, Microseconds: share));
    }

    private static void StoreFailure(SessionHandle handle, int first, int last, ReadOnlyMemory<byte> error)
    {
        handle.Client.Store(handle.Items[last], new(error));
        for (var step = first; step < last; step++)
            handle.Client.Store(handle.Items[step], new(step == first ? Ok : Queued));
    }

    // Returns the number of commands and transactions that the callee has answered.
    private int Store(CommandBatch batch, SessionHandle handle)
    {
        var (answered, share) = (0, ShareOfRoundTrip(handle));
        for (var last = 0; last < handle.Items.Count; last++)
        {
            // A transaction shares the fate of its EXEC. If that was handed back, it begins again with MULTI.
            var (first, transaction) = (last, TransactionAt(batch, handle.Items[last]));
            if (transaction is { } whole)
                last += whole.Acknowledgements;
            if (IsSelectToRunHere(batch, handle, last))
                continue;
            if (handle.IsRepeated(last))
            {
                if (handle.MayHaveRun && batch.SpecAt(handle.Items[last])!.Writes)
                    handle.Client.Session.Batch.NoteRepeatedWrite(handle.Items[last]);
            }
            else if (last < handle.Answered)
            {
                StoreAnswer(handle, first, last, share);
                answered++;
            }
            else if (FailureOf(batch, handle, last, transaction) is { IsEmpty: false } error)
            {
                StoreFailure(handle, first, last, error);
            }
        }
        return answered;
    }

    // The error for a command that the callee has not answered; empty if it is admitted again.
    private ReadOnlyMemory<byte> FailureOf(
        CommandBatch batch, SessionHandle handle, int item, PipelinedTransaction? transaction)
    {
        switch (handle.Outcome)
        {
            case RunOutcome.Failed or RunOutcome.Lost when IsReadAtLeader(batch, handle, item, transaction):
                return default;
            case RunOutcome.Failed:
                return handle.Replies[^1];
            // In a round, a read before a write fails too: if it were sent again, it could see that write.
            case RunOutcome.Lost when item < handle.Unrepeatable:
                return UnknownOutcome(handle);
            // Each later command for the leader would wait as long again.
            case RunOutcome.Overdue when IsLaterAndNeedsLeader(batch, handle.Items[item], transaction, handle):
                return handle.Target == Target.Round
                    ? Line(RoundErrors.OfNoLeader(replica, handle.Link.Group))
                    : NoLeader;
            default:
                return default;
        }
    }

    private static bool IsReadAtLeader(
        CommandBatch batch, SessionHandle handle, int item, PipelinedTransaction? transaction)
    {
        if (handle.Target != Target.Leader)
            return false;
        var isLost = handle.Outcome == RunOutcome.Lost || handle.Replies[^1].Span.SequenceEqual(LeaderLost);
        if (transaction is { } whole)
            return isLost && !whole.MayWrite;
        return isLost && batch.SpecAt(handle.Items[item])!.Has(CommandFlags.ReadOnly);
    }

    private float? ShareOfRoundTrip(SessionHandle handle)
    {
        if (handle.Link.Link.IsLocal || handle.Outcome == RunOutcome.Failed)
            return null;
        if (handle.Replies.Count == 0)
            return null;
        // As in Redis, the time for which a command blocks does not count.
        if (handle.Client.IsInBlockingCommand)
            return 0;
        return (float)(statistics.MicrosecondsSince(handle.SentAt) / handle.Replies.Count);
    }

    private bool IsLaterAndNeedsLeader(
        CommandBatch batch, int at, PipelinedTransaction? transaction, SessionHandle handle)
    {
        if (at < batch.Next)
            return false;
        var session = handle.Client.Session;
        if (transaction is { } whole)
            return whole.LevelAt(session.Levels) != ConsistencyLevel.One;
        var target = targets.Of(handle.Link.Group, batch.SpecAt(at)!, batch.ArgumentsOf(in batch[at]), session);
        return target != Target.Replica;
    }
}
