using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Replication.Leading;

/// <content>
/// Calls that the leader has parked. They count towards neither the floor nor the window, and have no reply timeout.
/// The gateway renews their leases at the status interval, which also fetches a reply that was lost.
/// </content>
internal sealed partial class OutgoingCalls
{
    /// <summary>The most releases in one message, which has room for them beside the longest payload.</summary>
    private const int MaxReleases = 256;

    // Sorted, so that the calls keep their order at the next leader.
    private readonly SortedDictionary<long, ForwardedCall> _parked = [];

    // They travel with the next message, to spare each served command a message of its own. The next tick
    // sends the rest.
    private readonly Queue<(IncarnationId Leader, long Id)> _released = new();
    private (IncarnationId Leader, long AtMs) _renewed;

    /// <summary>Ends a blocking call as not applied, unless the leader runs it first.</summary>
    public void Withdraw(ForwardedCall call)
    {
        if (call.IsWithdrawn || call.Outcome != ForwardOutcome.Pending || !call.Reply.IsEmpty)
            return;
        call.IsWithdrawn = true;
        if (Find(call.Id) is not null)
            _due.Add(call);
        else
            (call.IsCancelled, call.Outcome) = (true, ForwardOutcome.NotApplied);
    }

    private ForwardStep StepOf(ForwardedCall call) =>
        call.IsWithdrawn ? ForwardStep.Withdraw : _sent.ContainsKey(call.Id) ? ForwardStep.Run : ForwardStep.Renew;

    private void Park(ForwardedCall call, ReadOnlySpan<byte> note)
    {
        if (call.Observer is null || !_sent.ContainsKey(call.Id))
            return;
        _parked.Add(call.Id, Take(call));
        call.RequeuedAtMs = null;
        call.Observer.OnParked(note);
    }

    private ForwardedCall Unpark(ForwardedCall call)
    {
        _parked.Remove(call.Id);
        _released.Enqueue((call.Leader, call.Id));
        return call;
    }

    private void AddReleases(IncarnationId leader, List<ForwardRequest> requests)
    {
        for (var i = 0; i < MaxReleases && _released.TryDequeue(out var released); i++)
        {
            if (released.Leader == leader)
                requests.Add(new ForwardRequest(released.Id, ReplyOffset: 0, Payload: default, ForwardStep.Release));
        }
    }

    private void RenewParked()
    {
        var (leader, nowMs) = (election.View.Leader, election.RunningMs);
        if (_parked.Count == 0
            || (leader == _renewed.Leader && nowMs - _renewed.AtMs < context.Settings.StatusIntervalMs))
            return;
        _renewed = (leader, nowMs);
        var (checkedLeader, isAlive) = (IncarnationId.None, false);
        List<ForwardedCall> lost = [];
        foreach (var call in _parked.Values)
        {
            if (call.Leader != checkedLeader)
                isAlive = election.IsAlive(peers.Find(checkedLeader = call.Leader));
            (isAlive ? _due : lost).Add(call);
        }
        context.Counters.OrphanedWaiters += lost.Count;
        // Workers wait here while their queue is idle, and many exit on an error. So a parked call waits on at the next
        // leader, although the lost one may have served it in its last moment.
        foreach (var call in lost)
        {
            if (call.Pieces is null)
                Requeue(Take(call));
            else
                Abandon(Take(call));
        }
    }
}
