using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Time;

/// <summary>
/// The last clock readings of the other nodes, of all groups. Each is kept as its difference from this node's monotonic
/// clock, so it stays valid when this node's wall clock steps. Bounded by the membership.
/// </summary>
/// <param name="silenceMs">A node that is silent for longer does not count.</param>
internal sealed class PeerClocks(long silenceMs)
{
    /// <summary>Keeps differences of readings far from an overflow.</summary>
    public const long MaxReadingMs = (long)(HybridClock.Limit >> HybridClock.CounterBits);

    private readonly Dictionary<string, PeerClock> _clocks = new(StringComparer.Ordinal);

    public void Note(string node, ClockReading reading, long monotonicMs) => _clocks[node] = new(
        monotonicMs,
        Math.Clamp(reading.NowMs, 0, MaxReadingMs) - monotonicMs,
        Math.Clamp(reading.WallMs, 0, MaxReadingMs) - monotonicMs,
        reading.IsServing);

    /// <summary>The clocks of the nodes that had not fallen silent at a monotonic time.</summary>
    public IEnumerable<PeerClock> HeardAt(long monotonicMs) =>
        _clocks.Values.Where(clock => monotonicMs - clock.HeardMs < silenceMs);

    /// <summary>Drops the clocks that <see cref="HeardAt"/> leaves out.</summary>
    public void ForgetSilent(long monotonicMs)
    {
        foreach (var (node, clock) in _clocks)
        {
            if (monotonicMs - clock.HeardMs >= silenceMs)
                _clocks.Remove(node);
        }
    }
}

/// <summary>The clocks of another node. The delay of its message makes them look slow, never fast.</summary>
/// <param name="HeardMs">When it was last heard, on this node's monotonic clock.</param>
/// <param name="OriginMs">Its time when this node's monotonic clock was 0.</param>
/// <param name="WallOriginMs">Its wall clock at that moment.</param>
/// <param name="IsServing">False while it loads.</param>
internal sealed record PeerClock(long HeardMs, long OriginMs, long WallOriginMs, bool IsServing);

/// <summary>A node's time and wall clock in Unix milliseconds, as its status or heartbeat reports them.</summary>
internal sealed record ClockReading(long NowMs, long WallMs, bool IsServing);
