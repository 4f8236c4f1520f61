namespace KvStore.Core.Replication.Leader;

/// <summary>
/// Tells which of a group's live replicas are too far from their median time to lead. A leader that is ahead finds
/// locks expired, and one that is behind grants locks that the next finds expired. The median is always the time of
/// one of them, so that one can lead. Times are kept as differences from this node's monotonic clock.
/// </summary>
internal sealed class MedianTime(ReplicaContext context, Peers peers)
{
    /// <summary>Well above the error of synchronized clocks, and the usual delay of a status.</summary>
    private const long ToleranceMs = 2_000;

    /// <summary>A late status makes its sender look slow, so the best of two such periods counts.</summary>
    private const long PeriodMs = 5_000;

    // One for each peer.
    private readonly Dictionary<IncarnationId, (long SinceMs, long BestMs, long EarlierMs)> _origins = [];
    private long _medianMs;

    // The last median that was no tie.
    private long? _agreedMs;

    public bool IsOwnOff => Math.Abs(OwnMs - _medianMs) > ToleranceMs;

    private long MonotonicMs => context.Time.NowMs - context.Time.OriginMs;

    private long OwnMs => context.Time.SteadyMs - MonotonicMs;

    public bool IsOff(Peer peer) => Math.Abs(OriginOf(peer) - _medianMs) > ToleranceMs;

    /// <summary>Takes in the time of a peer's last status.</summary>
    public void Hear(Peer peer, long runningMs)
    {
        var originMs = Math.Clamp(peer.ClockMs, 0, PeerClocks.MaxReadingMs) - MonotonicMs;
        var last = _origins.GetValueOrDefault(peer.Replica, (SinceMs: runningMs, BestMs: originMs, originMs));
        _origins[peer.Replica] = runningMs - last.SinceMs >= PeriodMs
            ? (runningMs, originMs, last.BestMs)
            : last with { BestMs = Math.Max(last.BestMs, originMs) };
        foreach (var replica in _origins.Keys.Where(replica => peers.Find(replica) is null))
            _origins.Remove(replica);
    }

    /// <summary>Finds the median of this replica and its live peers.</summary>
    public void Update(IEnumerable<Peer> live)
    {
        List<long> origins = [OwnMs];
        foreach (var peer in live)
            origins.Add(OriginOf(peer));
        origins.Sort();
        var (earlyMs, lateMs) = (origins[(origins.Count - 1) / 2], origins[origins.Count / 2]);
        if (lateMs - earlyMs > ToleranceMs)
        {
            _medianMs = BreakTie(earlyMs, lateMs);
            return;
        }
        _medianMs = earlyMs;
        if (origins.Count > 1)
            _agreedMs = _medianMs;
    }

    // The last agreed median decides, so a replica that has failed since still breaks the tie. Otherwise the earlier
    // time is the safer one, because it frees no lock too soon.
    private long BreakTie(long earlyMs, long lateMs) =>
        _agreedMs is { } agreedMs && Math.Abs(lateMs - agreedMs) <= ToleranceMs ? lateMs : earlyMs;

    private long OriginOf(Peer peer) =>
        _origins.TryGetValue(peer.Replica, out var origin) ? Math.Max(origin.BestMs, origin.EarlierMs) : OwnMs;
}
