namespace KvStore.Core.Replication.Sharding;

/// <summary>
/// Lets a move write in slices, no faster than the peers apply them. Otherwise the transport would drop mutations, and
/// the peers would need anti-entropy.
/// </summary>
internal sealed class PacedWrites(ReplicaContext context, Peers peers, Origins origins, MutationStream stream)
{
    private const int SlicesInFlight = 8;

    // The number of the last mutation of each recent slice.
    private readonly Queue<long> _slices = new();
    private IncarnationId _origin;

    /// <summary>Whether a slice may be written now.</summary>
    public bool MayWrite => context.Leader.IsEligible
        && context.Reservation.MayStamp
        && (_slices.Count < SlicesInFlight
            || _origin != context.Identity.Incarnation
            || peers.Serving().All(peer => peer.Acknowledged >= _slices.Peek() || peers.IsForgotten(peer)));

    /// <summary>Asks for a clock reservation, if a slice would have to wait for one.</summary>
    public void Prepare() => context.Reservation.MayStampOrExtend();

    public void EndSlice()
    {
        if (_origin != context.Identity.Incarnation)
            _slices.Clear();
        _origin = context.Identity.Incarnation;
        if (_slices.Count == SlicesInFlight)
            _slices.Dequeue();
        _slices.Enqueue(origins.Pending.Last);
        stream.AskAcknowledgements();
    }
}
