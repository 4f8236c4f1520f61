using System.Buffers.Binary;

namespace KvStore.DataTypes.SortedSets;

/// <summary>
/// The stored form of a score. Its bytes sort as the numbers do, so the index needs no floating point:
/// <code>
/// name  = the member
/// value = 8 bytes, big-endian: the IEEE 754 bits with the sign bit set, or all bits inverted if it is negative
/// </code>
/// -0 is stored as 0, because the two are equal and must sort by name.
/// </summary>
internal static class Score
{
    public const int Size = sizeof(ulong);

    private const ulong SignBit = 1UL << 63;

    /// <summary>The stored form as a number. The next number is the next possible score.</summary>
    public static ulong OrderOf(double score)
    {
        var bits = score == 0 ? 0 : BitConverter.DoubleToUInt64Bits(score);
        return bits < SignBit ? bits | SignBit : ~bits;
    }

    /// <summary>Writes the stored form into <see cref="Size"/> bytes, and returns them.</summary>
    public static ReadOnlySpan<byte> Write(Span<byte> value, double score)
    {
        BinaryPrimitives.WriteUInt64BigEndian(value, OrderOf(score));
        return value;
    }

    public static byte[] ToArray(double score)
    {
        var value = new byte[Size];
        Write(value, score);
        return value;
    }

    /// <summary>
    /// Reads the stored form. A malformed value from a peer or a backup reads as the score nearest to its place in the
    /// order, so that the member can still be listed and removed.
    /// </summary>
    public static double Read(ReadOnlySpan<byte> value)
    {
        if (!BinaryPrimitives.TryReadUInt64BigEndian(value, out var order))
            return double.NegativeInfinity;
        var score = BitConverter.UInt64BitsToDouble(order >= SignBit ? order ^ SignBit : ~order);
        return double.IsNaN(score) ? double.CopySign(double.PositiveInfinity, score) : score;
    }
}
