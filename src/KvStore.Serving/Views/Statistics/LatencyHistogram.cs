using System.Numerics;

namespace KvStore.Serving.Views.Statistics;

/// <summary>
/// How many calls took how long, in buckets whose bounds double: up to 1.024 µs, up to 2.048 µs, and so on to 69 s.
/// These are the steps in which Redis's <c>LATENCY HISTOGRAM</c> answers. To count a call costs an addition and the
/// logarithm of an integer. Used on the store's turn.
/// </summary>
public sealed class LatencyHistogram
{
    /// <summary>The last one takes all that took longer than the bound of the one before it.</summary>
    public const int Buckets = 28;

    private const int FirstBoundNanoseconds = 1024;

    private readonly long[] _counts = new long[Buckets];

    /// <summary>The bucket of a time.</summary>
    public static int BucketOf(double microseconds)
    {
        // Neither 0, of a clock that stood still, nor more than the last bound need be told from its neighbour.
        var nanoseconds = (ulong)Math.Clamp(microseconds * 1000, 1, BoundNanoseconds(Buckets - 1));
        return 64 - BitOperations.LeadingZeroCount((nanoseconds - 1) / FirstBoundNanoseconds);
    }

    /// <summary>The longest time that a bucket takes, in nanoseconds; for the last one only the next step.</summary>
    public static long BoundNanoseconds(int bucket) => (long)FirstBoundNanoseconds << bucket;

    /// <summary>A percentile of some <see cref="Counts"/> in microseconds, interpolated within its bucket.</summary>
    public static double Percentile(IReadOnlyList<long> counts, double percent)
    {
        var (left, bucket) = (counts.Sum() * percent / 100, 0);
        while (bucket < Buckets - 1 && counts[bucket] < left)
            left -= counts[bucket++];
        var lower = bucket == 0 ? 0 : BoundNanoseconds(bucket - 1);
        return double.Lerp(lower, BoundNanoseconds(bucket), left / Math.Max(counts[bucket], 1)) / 1000;
    }

    /// <summary>Counts calls that took about the same time.</summary>
    public void Add(int bucket, long calls) => _counts[bucket] += calls;

    /// <summary>As before the first call.</summary>
    public void Reset() => Array.Clear(_counts);

    /// <summary>The calls in each bucket, with <paramref name="more"/> in one of them.</summary>
    public long[] Counts(int bucket, long more)
    {
        long[] counts = [.. _counts];
        counts[bucket] += more;
        return counts;
    }
}
