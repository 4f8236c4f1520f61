namespace KvStore.Core.Replication.Sharding;

/// <summary>
/// Lets a move write in slices, no faster than the healthy peers apply them. Otherwise the transport would drop
/// mutations, and the peers would need anti-entropy. It waits for the same peers as <see cref="WriteWindow"/>.
/// </summary>
internal sealed class PacedWrites(ReplicaContext context, Peers peers, Origins origins, MutationStream stream)
{
    private const int SlicesInFlight = 8;

    // The number of the last mutation of each recent slice, and the running time at its end.
    private readonly Queue<(long Number, long EndMs)> _slices = new();
    private IncarnationId _origin;
    private long _passed;

    // A mutation by whose acknowledgement the delay of the slowest peer is measured.
    private (IncarnationId Origin, long Number, long SinceMs) _probe;
    private bool _hasStraggler;

    /// <summary>Whether a slice may be written now.</summary>
    public bool MayWrite => context.Leader.IsEligible
        && context.Reservation.MayStamp
        && (_slices.Count < SlicesInFlight
            || _origin != context.Identity.Incarnation
            || IsOverdue(_slices.Peek().EndMs)
            || !Followers.Any(IsAwaited));

    private IEnumerable<Peer> Followers => peers.Serving().Where(peer => !peers.IsForgotten(peer));

    /// <summary>Asks for a clock reservation, if a slice would have to wait for one.</summary>
    public void Prepare() => context.Reservation.MayStampOrExtend();

    public void EndSlice()
    {
        if (_origin != context.Identity.Incarnation)
        {
            _slices.Clear();
            (_origin, _passed) = (context.Identity.Incarnation, 0);
        }
        if (_slices.Count == SlicesInFlight)
            _passed = _slices.Dequeue().Number;
        _slices.Enqueue((origins.Pending.Last, context.RunningMs));
        stream.AskAcknowledgements();
    }

    /// <summary>Whether a peer is so far behind that a fence would wait long for it. Call it at every tick.</summary>
    public bool HasStraggler()
    {
        var isOwn = _probe.Origin == context.Identity.Incarnation;
        if (isOwn && Followers.Any(peer => peer.Acknowledged < _probe.Number))
            return _hasStraggler |= IsOverdue(_probe.SinceMs);
        // One that was late counts until it acknowledges in time.
        _hasStraggler &= isOwn && IsOverdue(_probe.SinceMs);
        _probe = (context.Identity.Incarnation, origins.Pending.Last, context.RunningMs);
        return _hasStraggler;
    }

    private bool IsOverdue(long sinceMs) => context.RunningMs - sinceMs >= context.Times.PatienceMs;

    // One that was passed counts again only when it has caught up.
    private bool IsAwaited(Peer peer) => peer.Acknowledged < _slices.Peek().Number && peer.Acknowledged >= _passed
        && peer.Health.State == HealthState.Healthy;
}
