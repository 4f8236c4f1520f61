using System.Numerics;
using KvStore.Commands.Values;

namespace KvStore.DataTypes.HyperLogLogs;

/// <summary>
/// The mathematics of a HyperLogLog, on one byte per register. The hash, its seed and the estimator must be those of
/// Redis, or values from the two could not be merged and counts would differ.
/// </summary>
internal static class Registers
{
    public const int Count = 1 << IndexBits;

    private const int IndexBits = 14;
    private const int RankBits = 64 - IndexBits;
    private const ulong Seed = 0xadc83b19;

    /// <summary>An element's register, and one more than the trailing zeros in the rest of its hash.</summary>
    public static (int Index, byte Rank) Locate(ReadOnlySpan<byte> element)
    {
        var hash = MurmurHash.Of(element, Seed);
        var rank = 1 + Math.Min(BitOperations.TrailingZeroCount(hash >> IndexBits), RankBits);
        return ((int)(hash % Count), (byte)rank);
    }

    /// <summary>
    /// The number of distinct elements, by Ertl's improved estimator, which is built from the histogram of the
    /// registers and corrects for those that are empty (sigma) or saturated (tau).
    /// </summary>
    public static long Estimate(ReadOnlySpan<byte> registers)
    {
        Span<int> histogram = stackalloc int[byte.MaxValue + 1];
        foreach (var rank in registers)
            histogram[rank]++;
        var sum = Count * Tau(1 - ((double)histogram[RankBits + 1] / Count));
        for (var rank = RankBits; rank > 0; rank--)
            sum = (sum + histogram[rank]) / 2;
        sum += Count * Sigma((double)histogram[0] / Count);
        var alpha = 1 / (2 * Math.Log(2));
        return (long)Math.Round(alpha * Count * Count / sum, MidpointRounding.AwayFromZero);
    }

    // x + the sum over k >= 1 of x^(2^k) * 2^(k-1). The terms soon fall below the precision of a double.
    private static double Sigma(double x)
    {
        if (x >= 1)
            return double.PositiveInfinity;
        var sum = x;
        for (var (power, weight) = (x * x, 1.0); sum + (power * weight) > sum; power *= power, weight *= 2)
            sum += power * weight;
        return sum;
    }

    // (1 - x - the sum over k >= 1 of (1 - x^(2^-k))^2 * 2^-k) / 3.
    private static double Tau(double x)
    {
        if (x is <= 0 or >= 1)
            return 0;
        var sum = 1 - x;
        for (var (root, weight) = (Math.Sqrt(x), 0.5); ; root = Math.Sqrt(root), weight /= 2)
        {
            var next = sum - ((1 - root) * (1 - root) * weight);
            if (next >= sum)
                return sum / 3;
            sum = next;
        }
    }
}
