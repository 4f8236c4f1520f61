namespace KvStore.Core.Replication.Expiry;

/// <summary>
/// Tells up to which time no renewal of an expired key is in flight. A peer that has reported a time past a deadline
/// does not renew that key, so the expiry is settled once its earlier writes have arrived. Unlike
/// <see cref="FinalExpiry"/>, this does not wait for a minority of the replicas that is silent.
/// </summary>
public sealed class RenewalHorizon
{
    private readonly ReplicaContext _context;
    private readonly Peers _peers;
    private readonly Func<AwaitedWrites> _newWait;
    private AwaitedWrites? _awaited;
    private long _candidateMs;
    private long _settledMs;

    internal RenewalHorizon(ReplicaContext context, Peers peers, Func<AwaitedWrites> wait) =>
        (_context, _peers, _newWait) = (context, peers, wait);

    /// <summary>Moves the horizon as far as the last statuses allow, and returns it in Unix milliseconds.</summary>
    public long Advance()
    {
        var live = _peers.All.Where(peer => _peers.IsLive(peer) && !peer.Health.IsStuck).ToList();
        // The other side of a partition goes on renewing.
        if (!_peers.Replicas.MeetsEveryMajority(live.Count + 1) || !TrySettle(live))
            return _settledMs;
        _candidateMs = live.Aggregate(_context.NowMs, static (least, peer) => Math.Min(least, peer.ClockMs));
        _awaited = _newWait().Of(live);
        TrySettle(live);
        return _settledMs;
    }

    private bool TrySettle(List<Peer> live)
    {
        // A tail that only a dead peer has is not decided until the next command above level leader.
        if (_awaited?.HaveArrived(from: live) == false)
            return false;
        _settledMs = _candidateMs;
        return true;
    }
}
