using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Replication.Leading;

/// <content>
/// Blocking commands that have found nothing to take. Each has a lease that its gateway renews. Without that it stops
/// waiting after the leader timeout, and its outcome is forgotten once the gateway counts as silent.
/// </content>
internal sealed partial class IncomingRequests
{
    private bool _hasParked;

    /// <summary>Parks a request that was just taken.</summary>
    public void Park(IncomingRequest request, ReadOnlyMemory<byte> note, Action drop)
    {
        var gateway = _gateways[request.Gateway];
        (request.Drop, request.Reply, request.Payload, request.RenewedAtMs) = (drop, note, default, election.RunningMs);
        gateway.Parked.Add(request.Id, request);
        _hasParked = true;
        QueueNotice(gateway, request.Id, ForwardOutcome.Parked, note);
    }

    private void OnRepeated(GatewayRequests gateway, IncomingRequest known, in ForwardRequest request)
    {
        known.RenewedAtMs = election.RunningMs;
        known.IsWithdrawn |= request.Step == ForwardStep.Withdraw;
        if (request.Step == ForwardStep.Release)
            Release(gateway, known);
        else if (known.Outcome != ForwardOutcome.Pending)
            QueueReply(gateway, known, request.ReplyOffset);
        else if (known.IsWithdrawn)
            Drop(known, ForwardOutcome.NotApplied);
        else if (known.Drop is not null && request.Step == ForwardStep.Run)
            QueueNotice(gateway, known.Id, ForwardOutcome.Parked, known.Reply);
    }

    private void ExpireLeases(GatewayRequests gateway, bool isLost)
    {
        var (nowMs, settings) = (election.RunningMs, context.Settings);
        if (gateway.Parked.Count == 0 || nowMs - gateway.LeasesCheckedAtMs < settings.StatusIntervalMs)
            return;
        gateway.LeasesCheckedAtMs = nowMs;
        // A lease that would run out before the next check ends now.
        var leaseMs = settings.LeaderTimeoutMs - settings.StatusIntervalMs;
        foreach (var request in gateway.Parked.Values.Where(r => isLost || nowMs - r.RenewedAtMs > leaseMs).ToList())
        {
            Drop(request, ForwardOutcome.NotApplied);
            if (nowMs - request.RenewedAtMs >= settings.SilenceMs)
                gateway.Release(request);
        }
    }

    private void Release(GatewayRequests gateway, IncomingRequest request)
    {
        Drop(request, ForwardOutcome.NotApplied);
        gateway.Release(request);
    }

    // Does nothing to a request that has been served.
    private void Drop(IncomingRequest request, ForwardOutcome outcome)
    {
        if (request.Drop is not { } drop)
            return;
        drop();
        Complete(request, outcome, default);
    }

    private void QueueNotice(GatewayRequests gateway, long id, ForwardOutcome outcome, ReadOnlyMemory<byte> note)
    {
        gateway.Unsent.Add(new(id, outcome, Offset: 0, IsLast: true, note));
        NeedsFlush = true;
    }
}
