using System.Buffers;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Streams;

namespace KvStore.Core.Replication.Leading;

/// <summary>
/// The gateway's side of forwarding. A call waits for a leader, then for the reply, then for the leader's mutations.
/// Once sent, it goes to another leader only if the first one says that it did not run it. A connection has at most
/// one call, so the limit on clients bounds their number.
/// </summary>
internal sealed partial class OutgoingCalls(ReplicaContext context, Peers peers, Election election, Causality causality)
{
    /// <summary>Unanswered payload beyond this waits here, so that the transport's queue does not overflow.</summary>
    private const long WindowBytes = 4 * 1024 * 1024;

    /// <summary>What a request takes in a message beside its payload.</summary>
    private const int RequestOverheadBytes = 17;

    private readonly Queue<ForwardedCall> _unsent = new();
    private readonly Dictionary<long, ForwardedCall> _sent = [];
    private readonly List<ForwardedCall> _answered = [];
    private readonly List<ForwardedCall> _due = [];
    private IncarnationId _incarnation;
    private IncarnationId _checkedLeader;
    private long _nextId = 1;
    private long _floor = 1;
    private long _reportedFloor = 1;
    private long _sentBytes;

    // The view in which the leader refused a call. It is outdated, so nothing is sent until it changes.
    private (IncarnationId Leader, long Term) _refusedBy;

    public int Count => _unsent.Count + _sent.Count + _answered.Count;

    public bool NeedsFlush => _due.Count > 0 || (_unsent.Count > 0 && MaySend);

    private bool MaySend =>
        _sentBytes < WindowBytes
        && election.Followed is not null
        && _refusedBy != (election.View.Leader, election.View.Term);

    public ForwardedCall Add(ReadOnlyMemory<byte> payload, IBlockingCaller? observer)
    {
        var call = new ForwardedCall(payload) { SinceMs = election.RunningMs, Observer = observer };
        _unsent.Enqueue(call);
        return call;
    }

    /// <summary>Sends the calls that wait. This replica's own mutations must be published first.</summary>
    public void Flush()
    {
        AbandonAfterRebuild();
        while (MaySend && _unsent.TryDequeue(out var call))
        {
            if (call.IsCancelled)
                continue;
            (call.Id, call.SinceMs) = (_nextId++, election.RunningMs);
            (call.Leader, call.Term) = (election.View.Leader, election.View.Term);
            _sent.Add(call.Id, call);
            _sentBytes += call.Payload.Length;
            _due.Add(call);
            context.Counters.Forwarded++;
        }
        if (_due.Count > 0)
            SendDue();
    }

    public void OnReplies(ForwardReplies message)
    {
        if (message.Gateway != context.Identity.Incarnation)
            return;
        foreach (var reply in message.Replies)
        {
            if (Find(reply.Id) is { } call && call.Leader == message.Leader)
                OnReply(call, reply, message.Position);
        }
    }

    /// <summary>Ends the calls whose wait is over. Called after every input.</summary>
    public void Settle()
    {
        while (election.IsLeading && _unsent.TryDequeue(out var call))
            call.Outcome = ForwardOutcome.Moved;
        VersionVector? position = null;
        var (isCovered, kept) = (false, 0);
        for (var i = 0; i < _answered.Count; i++)
        {
            var call = _answered[i];
            // The calls of one message share their position.
            if (!ReferenceEquals(call.Position, position))
                isCovered = causality.Covers(position = call.Position);
            if (isCovered)
                call.Outcome = ForwardOutcome.Answered;
            else
                _answered[kept++] = call;
        }
        _answered.RemoveRange(kept, _answered.Count - kept);
        if (election.View.HasOldCalls || election.View.Leader != _checkedLeader)
            CheckOldCalls();
    }

    /// <summary>Repeats what may have been lost, and ends the calls that have waited too long.</summary>
    public void Tick()
    {
        AbandonAfterRebuild();
        var (nowMs, timeoutMs) = (election.RunningMs, context.Settings.ForwardTimeoutMs);
        while (_unsent.TryPeek(out var first) && nowMs - first.SinceMs >= timeoutMs)
            Fail(_unsent.Dequeue(), ForwardOutcome.NotApplied);
        foreach (var call in _sent.Values.ToList())
        {
            // The leader's own timeout comes first, since it can tell that the call did not run.
            if (!election.IsAlive(peers.Find(call.Leader)) || nowMs - call.SinceMs >= 2 * timeoutMs)
                Abandon(Take(call));
            else if (nowMs >= call.RepeatAtMs)
                _due.Add(call);
        }
        foreach (var call in _answered.Where(c => nowMs > c.SinceMs + context.Settings.OverdueMs).ToList())
        {
            causality.Fetch(call.Position);
            if (election.IsAlive(peers.Find(call.Leader)) && nowMs - call.SinceMs < timeoutMs)
                continue;
            _answered.Remove(call);
            Abandon(call);
        }
        RenewParked();
        // Lets the leader free its stored replies when no request follows.
        while ((_reportedFloor < _floor || _released.Count > 0) && _due.Count == 0 && election.Followed is { } leader)
            Send(leader.Replica, VersionVector.Empty, []);
    }

    private void CheckOldCalls()
    {
        _checkedLeader = election.View.Leader;
        election.ReportOldCalls(
            _sent.Values.Concat(_answered).Concat(_parked.Values).Any(call => call.Leader != _checkedLeader));
    }

    private void OnReply(ForwardedCall call, in ForwardReply reply, VersionVector position)
    {
        switch (reply.Outcome)
        {
            case ForwardOutcome.Answered when reply.Offset != (call.Pieces?.WrittenCount ?? 0):
                break;
            case ForwardOutcome.Answered when !reply.IsLast:
                (call.Pieces ??= new()).Write(reply.Bytes.Span);
                call.SinceMs = election.RunningMs;
                _due.Add(call);
                break;
            case ForwardOutcome.Answered:
                call.Pieces?.Write(reply.Bytes.Span);
                call.Reply = call.Pieces?.WrittenMemory ?? reply.Bytes;
                (call.Position, call.SinceMs) = (position, election.RunningMs);
                _answered.Add(Take(call));
                break;
            case ForwardOutcome.Moved:
                if (call.Leader == election.View.Leader && call.Term == election.View.Term)
                    _refusedBy = (call.Leader, call.Term);
                Requeue(Take(call));
                break;
            case ForwardOutcome.Parked:
                Park(call, reply.Bytes.Span);
                break;
            case ForwardOutcome.NotApplied when call.IsWithdrawn:
                Take(call).Outcome = ForwardOutcome.NotApplied;
                break;
            case ForwardOutcome.NotApplied:
                Fail(Take(call), ForwardOutcome.NotApplied);
                break;
            default:
                Abandon(Take(call));
                break;
        }
    }

    private void SendDue()
    {
        var position = causality.Position();
        var requests = new List<ForwardRequest>(_due.Count);
        var (leader, bytes) = (IncarnationId.None, 0L);
        foreach (var call in _due)
        {
            if (Find(call.Id) is null)
                continue;
            var (offset, step) = (call.Pieces?.WrittenCount ?? 0, StepOf(call));
            var payload = offset == 0 && step == ForwardStep.Run ? call.Payload : default;
            bytes += payload.Length + RequestOverheadBytes;
            if (requests.Count > 0 && (call.Leader != leader || bytes > context.Settings.MessageBytes))
            {
                Send(leader, position, requests);
                (requests, bytes) = ([], payload.Length + RequestOverheadBytes);
            }
            leader = call.Leader;
            requests.Add(new ForwardRequest(call.Id, offset, payload, step));
            // The interval doubles, so that a busy leader is not flooded.
            var waitedMs = election.RunningMs - call.SinceMs;
            call.RepeatAtMs = election.RunningMs + Math.Max(waitedMs, context.Settings.StatusIntervalMs);
        }
        _due.Clear();
        if (requests.Count > 0)
            Send(leader, position, requests);
    }

    private void Send(IncarnationId leader, VersionVector position, List<ForwardRequest> requests)
    {
        _reportedFloor = _floor;
        AddReleases(leader, requests);
        context.Outbox.SendAtOnce(leader, new ForwardRequests(_incarnation, leader, position, _floor, requests));
    }

    // The leader knows requests by the sender's incarnation. Repeated under a new one, they would run again.
    private void AbandonAfterRebuild()
    {
        if (_incarnation == context.Identity.Incarnation)
            return;
        _incarnation = context.Identity.Incarnation;
        foreach (var call in _sent.Values.Concat(_parked.Values).ToList())
            Abandon(Take(call));
    }

    private ForwardedCall? Find(long id) => _sent.GetValueOrDefault(id) ?? _parked.GetValueOrDefault(id);

    private ForwardedCall Take(ForwardedCall call)
    {
        if (!_sent.Remove(call.Id))
            return Unpark(call);
        _sentBytes -= call.Payload.Length;
        while (_floor < _nextId && !_sent.ContainsKey(_floor))
            _floor++;
        return call;
    }

    // The leader is lost or overdue. It may have run the call, so only a barrier is repeated. A blocking command's
    // reply is delivered without its mutations: a job that runs twice is better than one that is lost.
    private void Abandon(ForwardedCall call)
    {
        if (call.IsBarrier)
            Requeue(call);
        else if (call.Observer is not null && !call.Reply.IsEmpty)
            call.Outcome = ForwardOutcome.Answered;
        else
            Fail(call, ForwardOutcome.Unknown);
    }

    // A call that moves from leader to leader gives up too.
    private void Requeue(ForwardedCall call)
    {
        (call.SinceMs, call.Pieces) = (election.RunningMs, null);
        call.RequeuedAtMs ??= election.RunningMs;
        if (call.IsWithdrawn)
            call.Outcome = ForwardOutcome.NotApplied;
        else if (election.RunningMs - call.RequeuedAtMs < context.Settings.ForwardTimeoutMs)
            _unsent.Enqueue(call);
        else
            Fail(call, ForwardOutcome.NotApplied);
    }

    private void Fail(ForwardedCall call, ForwardOutcome outcome)
    {
        call.Outcome = outcome;
        context.Counters.ForwardsFailed++;
    }
}
