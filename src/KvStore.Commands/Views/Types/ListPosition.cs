using System.Buffers.Binary;
using System.Numerics;
using KvStore.Core.Versioning;

namespace KvStore.Commands.Views.Types;

/// <summary>
/// The names of a list's elements. They sort bytewise in the order of the list, and are a stored format:
/// <code>
/// position = stamp                     pushed
///          | lead (8 bytes) stamp      pushed beyond an element from a clock that was ahead
///          | path run (4) stamp        inserted; the path has 8 bytes or more
/// stamp    = time (8) incarnation (8)  time is 2^63 + clock, or its complement at the head; all big-endian
/// </code>
/// Every position ends in a version stamp of its own, so no node ever uses one twice: a pop on one side of a partition
/// cannot delete what the other side pushed.
/// </summary>
/// <remarks>
/// Inserts use fractional indexing: a path is a base-256 fraction between the two neighbours. The run counts
/// consecutive inserts in one direction, and the n-th takes only 1/(n + 1) of the gap. So n inserts in one direction
/// add 2 log2(n) bits to the path, and any other order adds less than 2 bits per insert.
/// </remarks>
internal static class ListPosition
{
    /// <summary>The longest position. An insert that needs a longer one gives its neighbours new positions.</summary>
    public const int MaxBytes = 96;

    /// <summary>The length of a position that is only a stamp.</summary>
    public const int StampBytes = 16;

    private const int LeadBytes = 8;
    private const int RunBytes = 4;
    private const int MaxPathBytes = MaxBytes - RunBytes - StampBytes;

    // Leaves room for some 200 inserts in the worst order before the next renaming.
    private const int MaxSpreadPathBytes = 40;

    // A path divides its gap at least this finely, so that rounding wastes little of it.
    private const int MinStep = 8;

    private const ulong Middle = 1UL << 63;

    /// <summary>Writes a position beyond one end of a list, and returns its length; 0 if there is none.</summary>
    /// <param name="outermost">The position at that end; empty for an empty list.</param>
    /// <param name="end">Which end.</param>
    /// <param name="stamp">A new stamp.</param>
    /// <param name="position">Room for <see cref="MaxBytes"/>; not the memory of <paramref name="outermost"/>.</param>
    public static int Beyond(ReadOnlySpan<byte> outermost, ListEnd end, VersionStamp stamp, Span<byte> position)
    {
        WriteStamp(position, end, stamp);
        if (outermost.IsEmpty || IsBeyond(position[..StampBytes], outermost, end))
            return StampBytes;

        position[..LeadBytes].Clear();
        outermost[..Math.Min(LeadBytes, outermost.Length)].CopyTo(position);
        WriteStamp(position[LeadBytes..], end, stamp);
        if (IsBeyond(position[..(LeadBytes + StampBytes)], outermost, end))
            return LeadBytes + StampBytes;

        var lead = BinaryPrimitives.ReadUInt64BigEndian(position);
        if (lead == (end == ListEnd.Tail ? ulong.MaxValue : 0))
            return 0;
        BinaryPrimitives.WriteUInt64BigEndian(position, end == ListEnd.Tail ? lead + 1 : lead - 1);
        return LeadBytes + StampBytes;
    }

    /// <summary>The position of a push to the tail of a list that has only positions from older stamps.</summary>
    public static byte[] Next(VersionStamp stamp) => Next(stamp, reused: null);

    /// <summary>The same, in the array of an earlier result.</summary>
    public static byte[] Next(VersionStamp stamp, byte[]? reused)
    {
        var position = reused ?? new byte[StampBytes];
        WriteStamp(position, ListEnd.Tail, stamp);
        return position;
    }

    /// <summary>A position between two neighbours; null if it would be longer than <see cref="MaxBytes"/>.</summary>
    public static byte[]? Between(ReadOnlySpan<byte> lower, ReadOnlySpan<byte> upper, VersionStamp stamp)
    {
        // The next insert probably comes on the same side of this one as this one does of the last.
        var ascends = ClockOf(lower) > ClockOf(upper);
        var before = ascends ? Math.Max(RunOf(lower), 0L) : Math.Max(-(long)RunOf(upper), 0L);
        var run = (int)Math.Min(before + 1, int.MaxValue);
        if (Divide(lower, upper, run + 1L, MaxPathBytes) is not { } gap)
            return null;
        return ascends
            ? Inserted(gap.Lower + gap.Step, gap.PathBytes, run, stamp)
            : Inserted(gap.Upper - gap.Step, gap.PathBytes, -run, stamp);
    }

    /// <summary>Evenly spaced positions between two others; null if they would leave little room for inserts.</summary>
    public static byte[][]? Spread(
        ReadOnlySpan<byte> lower, ReadOnlySpan<byte> upper, int count, Func<VersionStamp> nextStamp)
    {
        if (Divide(lower, upper, count + 1L, MaxSpreadPathBytes) is not { } gap)
            return null;
        var positions = new byte[count][];
        for (var i = 0; i < count; i++)
            positions[i] = Inserted(gap.Lower + (gap.Step * (i + 1)), gap.PathBytes, run: 0, nextStamp());
        return positions;
    }

    private static bool IsBeyond(ReadOnlySpan<byte> position, ReadOnlySpan<byte> outermost, ListEnd end) =>
        end == ListEnd.Tail ? position.SequenceCompareTo(outermost) > 0 : position.SequenceCompareTo(outermost) < 0;

    /// <summary>Writes a position of <see cref="StampBytes"/>.</summary>
    public static void WriteStamp(Span<byte> output, ListEnd end, VersionStamp stamp)
    {
        var time = Middle | stamp.Clock;
        BinaryPrimitives.WriteUInt64BigEndian(output, end == ListEnd.Tail ? time : ~time);
        BinaryPrimitives.WriteUInt64BigEndian(output[sizeof(ulong)..], stamp.Incarnation.Value);
    }

    private static ulong ClockOf(ReadOnlySpan<byte> position)
    {
        if (position.Length < StampBytes)
            return Middle;
        var time = BinaryPrimitives.ReadUInt64BigEndian(position[^StampBytes..]);
        return time >= Middle ? time : ~time;
    }

    private static int RunOf(ReadOnlySpan<byte> position) => position.Length < LeadBytes + RunBytes + StampBytes
        ? 0
        : BinaryPrimitives.ReadInt32BigEndian(position[^(RunBytes + StampBytes)..]);

    // Finds the shortest paths that divide the gap. A path strictly between the truncated neighbours sorts between
    // the neighbours whatever follows it.
    private static Gap? Divide(ReadOnlySpan<byte> lower, ReadOnlySpan<byte> upper, long parts, int maxPathBytes)
    {
        for (var length = Math.Max(LeadBytes, lower.CommonPrefixLength(upper)); length <= maxPathBytes; length++)
        {
            var (low, high) = (Truncate(lower, length), Truncate(upper, length));
            var step = (high - low) / parts;
            if (step >= MinStep)
                return new Gap(low, high, step, length);
        }
        return null;
    }

    private static BigInteger Truncate(ReadOnlySpan<byte> position, int length)
    {
        var taken = Math.Min(length, position.Length);
        return new BigInteger(position[..taken], isUnsigned: true, isBigEndian: true) << (8 * (length - taken));
    }

    private static byte[] Inserted(BigInteger path, int pathBytes, int run, VersionStamp stamp)
    {
        var position = new byte[pathBytes + RunBytes + StampBytes];
        var digits = path.ToByteArray(isUnsigned: true, isBigEndian: true);
        digits.CopyTo(position, pathBytes - digits.Length);
        BinaryPrimitives.WriteInt32BigEndian(position.AsSpan(pathBytes), run);
        WriteStamp(position.AsSpan(pathBytes + RunBytes), ListEnd.Tail, stamp);
        return position;
    }

    private readonly record struct Gap(BigInteger Lower, BigInteger Upper, BigInteger Step, int PathBytes);
}

/// <summary>An end of a list.</summary>
internal enum ListEnd
{
    /// <summary>LEFT, index 0.</summary>
    Head,

    /// <summary>RIGHT, index -1.</summary>
    Tail,
}
