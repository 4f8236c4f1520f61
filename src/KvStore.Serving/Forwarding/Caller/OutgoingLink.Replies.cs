using KvStore.Core.Binary;
using KvStore.Protocol.Resp;
using KvStore.Serving.Forwarding.Caller.Splitting;
using KvStore.Serving.Forwarding.Links;

namespace KvStore.Serving.Forwarding.Caller;

/// <content>Holds each reply until this node has the callee's position, and then ends its request.</content>
internal sealed partial class OutgoingLink
{
    private void OnPosition(Position position)
    {
        var isFirst = _committed is null;
        (_number, _committed) = (position.Number, position.Committed);
        if (isFirst)
        {
            foreach (var handle in _handles.Values)
                handle.Since ??= LastReported(handle.Target);
        }

        _replies.OnPosition(position);
    }

    private long? LastReported(Target target) =>
        target == Target.Round || _committed is null ? _committed?.Number : _number;

    private void DeliverAll(Func<SessionHandle, bool> isWanted)
    {
        foreach (var (reply, position) in _replies.All.Where(queued => isWanted(queued.Item.Handle)))
        {
            var reached = position is not null && _replies.HasReached(position) ? position : null;
            Deliver(reply, reached, otherwise: RunOutcome.Lost);
        }
    }

    private void Repeat(SessionHandle handle)
    {
        if (handle.Repeats == 0)
            (handle.FormerLeader, handle.WasBlocked) = (Node, handle.BlockedAs > 0);
        Unblock(handle);
        repeat(handle);
    }

    // The callee reports an unblocked command before its mutations, so it is in none up to the last position.
    private void Unblock(SessionHandle handle)
    {
        if (handle.BlockedAs > 0 && LastReported(handle.Target) is { } number)
            handle.Since = Math.Max(handle.Since ?? 0, number);
        handle.Client.SetBlocked(handle, 0);
    }

    private void OnReply(SessionHandle handle, ref ByteReader from)
    {
        var outcome = (RunOutcome)from.Byte();
        (handle.Epoch, UsedAtMs) = (from.Number(), replica.ElapsedMs);
        for (var replies = from.Rest(); !replies.IsEmpty;)
            handle.Replies.Add(RespValues.Take(ref replies));
        var lacksItsError = outcome == RunOutcome.Failed && handle.Replies.Count == 0;
        if (outcome > RunOutcome.Unbound || lacksItsError)
            throw from.Malformed("an unknown outcome");
        if (outcome == RunOutcome.Closed)
            nodes.AvoidClosed(Node);

        if (AwaitsPosition(handle, outcome))
            _replies.Add((handle, outcome, handle.Attempt));
        else
            Finish(handle, outcome);
    }

    private bool AwaitsPosition(SessionHandle handle, RunOutcome outcome)
    {
        if (IsPeer && !handle.IsForLeader)
            return false;
        if (handle.Replies.Count > 0)
            return true;
        return handle.IsBarrier && outcome == RunOutcome.Ran;
    }

    // Finishes a request with its outcome if this node has reached the callee's position, and otherwise as told.
    private void Deliver((SessionHandle, RunOutcome, long) reply, Position? reached, RunOutcome otherwise)
    {
        var (handle, outcome, attempt) = reply;
        if (handle is not { IsClosed: false, IsInFlight: true })
            return;
        // A reply that was delivered early stays queued, and must not end the session's next request.
        if (handle.Attempt != attempt)
            return;
        if (reached is null && handle is { Target: Target.Leader, Request: not null, Repeats: 0 } && IsPeer)
        {
            // The write may be beyond the leader's boundary. The next one knows.
            handle.Replies.Clear();
            Finish(handle, RunOutcome.InDoubt);
            return;
        }
        handle.IsUnused = handle.Client.Gather is ResumeGather && !ResumeGather.NamesWrites(handle);
        if (handle is { Unrepeatable: > 0, Replies.Count: > 0, IsUnused: false })
            NoteWrite(handle, reached);
        if (reached is null && NeedsLeadersMutations(handle))
            outcome = handle.Unrepeatable > 0 ? RunOutcome.Lost : otherwise;
        Finish(handle, outcome);
    }

    // Without them the client would not read its own write, which may even be lost.
    private bool NeedsLeadersMutations(SessionHandle handle)
    {
        // A round's reply is committed.
        if (!IsPeer || handle.Target == Target.Round)
            return false;
        // Unless every reply needs a copy, a pop is delivered: a job that runs twice is better than one that is lost.
        return replica.CopyWait.HasBoundaries || !handle.Client.IsInBlockingCommand;
    }

    private void NoteWrite(SessionHandle handle, Position? reached)
    {
        var writes = handle.Client.WritesIn(group);
        if (handle.Target != Target.Round)
        {
            writes.Note(Node, reached?.Number ?? _number);
            return;
        }
        var (origin, number) = reached?.Committed ?? _committed.GetValueOrDefault();
        writes.Note(origin, number);
    }

    private void Finish(SessionHandle handle, RunOutcome outcome)
    {
        handle.Attempt++;
        // Only a leader that has looked at the receipts can tell that an earlier attempt has not run.
        if (outcome != RunOutcome.Ran && handle is { Repeats: > 0, Replies.Count: 0 })
            outcome = RunOutcome.InDoubt;
        if (outcome is RunOutcome.Failed or RunOutcome.InDoubt)
        {
            Close(handle);
            handle.Client.OnSessionLost(handle);
        }

        if (outcome != RunOutcome.InDoubt)
            handle.Client.OnEnded(handle, outcome);
        else if (handle.Request is not null)
            Repeat(handle);
        else
            handle.Client.OnEnded(handle, RunOutcome.Lost);
    }
}
