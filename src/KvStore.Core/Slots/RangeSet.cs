using System.Numerics;

namespace KvStore.Core.Slots;

/// <summary>
/// A set of slot ranges. A range is the 256 consecutive slots of one partition of the keyspace, and is the unit that a
/// group owns. So counting, scanning and moving a range never touches the keys of another.
/// </summary>
/// <param name="Bits">Bit n stands for the slots from 256 n on.</param>
public readonly record struct RangeSet(ulong Bits)
{
    /// <summary>The number of ranges.</summary>
    public const int Ranges = 64;

    /// <summary>The number of slots in a range.</summary>
    public const int SlotsPerRange = 256;

    /// <summary>No range.</summary>
    public static RangeSet None => default;

    /// <summary>Every range.</summary>
    public static RangeSet All => new(ulong.MaxValue);

    /// <summary>The number of ranges in the set.</summary>
    public int Count => BitOperations.PopCount(Bits);

    /// <summary>True if it has no range.</summary>
    public bool IsEmpty => Bits == 0;

    /// <summary>The set of one range, from 0 to 63.</summary>
    public static RangeSet Of(int range) => new(1UL << range);

    /// <summary>The set of the range that a slot is in.</summary>
    public static RangeSet OfSlot(int slot) => Of(slot / SlotsPerRange);

    /// <summary>Whether it has a range.</summary>
    public bool Contains(int range) => ((Bits >> range) & 1) != 0;

    /// <summary>Whether it has the range that a slot is in.</summary>
    public bool ContainsSlot(int slot) => Contains(slot / SlotsPerRange);

    /// <summary>The ranges of both sets.</summary>
    public RangeSet With(RangeSet other) => new(Bits | other.Bits);

    /// <summary>The ranges that are not in the other set.</summary>
    public RangeSet Without(RangeSet other) => new(Bits & ~other.Bits);

    /// <summary>The ranges that are also in the other set.</summary>
    public RangeSet Within(RangeSet other) => new(Bits & other.Bits);

    /// <summary>Its highest ranges, up to so many.</summary>
    public RangeSet Highest(int count)
    {
        var bits = Bits;
        while (BitOperations.PopCount(bits) > Math.Max(count, 0))
            bits &= bits - 1;
        return new(bits);
    }

    /// <summary>Its runs of consecutive slots in ascending order, with both ends included.</summary>
    public IEnumerable<(int First, int Last)> SlotRuns()
    {
        for (var range = 0; range < Ranges; range++)
        {
            if (!Contains(range))
                continue;
            var first = range;
            while (range + 1 < Ranges && Contains(range + 1))
                range++;
            yield return (first * SlotsPerRange, ((range + 1) * SlotsPerRange) - 1);
        }
    }

    /// <summary>The slots, as in <c>0-255,8192-16383</c>; empty for none.</summary>
    public override string ToString() => string.Join(',', SlotRuns().Select(static run => $"{run.First}-{run.Last}"));
}
