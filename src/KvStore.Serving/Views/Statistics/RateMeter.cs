namespace KvStore.Serving.Views.Statistics;

/// <summary>
/// How fast a count grows, over the last one and a half seconds, from a look at it ten times a second.
/// </summary>
public sealed class RateMeter
{
    private const int Samples = 16;

    private readonly (long Count, long AtMs)[] _ring = new (long, long)[Samples];
    private int _next;

    /// <summary>Growth a second between the oldest look and the last one.</summary>
    public long PerSecond
    {
        get
        {
            var last = _ring[(_next + Samples - 1) % Samples];
            var first = _ring[_next];
            return last.AtMs > first.AtMs ? Math.Max(0, last.Count - first.Count) * 1000 / (last.AtMs - first.AtMs) : 0;
        }
    }

    /// <summary>Looks at the count.</summary>
    /// <param name="count">What it is.</param>
    /// <param name="nowMs">When, on a clock that is not set back.</param>
    public void Sample(long count, long nowMs)
    {
        _ring[_next] = (count, nowMs);
        _next = (_next + 1) % Samples;
    }
}
