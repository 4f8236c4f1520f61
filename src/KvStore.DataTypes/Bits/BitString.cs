using System.Numerics;
using System.Runtime.InteropServices;
using KvStore.Core.Storage;

namespace KvStore.DataTypes.Bits;

/// <summary>Values as strings of bits: bit 0 is the most significant one of the first byte.</summary>
internal static class BitString
{
    /// <summary>One byte; zero beyond the end.</summary>
    public static byte ByteAt(in StoredString value, int at) => at < value.Length ? value.RunAt(at, 1)[0] : (byte)0;

    /// <summary>The bit of its byte that an offset names.</summary>
    public static int MaskOf(long offset) => 0x80 >> (int)(offset & 7);

    /// <summary>How many bits are one from the first to the last, which must be there.</summary>
    public static long Count(in StoredString value, long first, long last)
    {
        var count = 0L;
        for (long bits; first <= last; first += bits)
            count += Count(RunOf(value, first, last, out bits), first & 7, (first & 7) + bits - 1);
        return count;
    }

    /// <summary>
    /// Where the first bit of a kind is, from the first to the last, which must be there; -1 for nowhere.
    /// </summary>
    public static long Find(in StoredString value, bool bit, long first, long last)
    {
        for (long bits; first <= last; first += bits)
        {
            var found = Find(RunOf(value, first, last, out bits), bit, first & 7, (first & 7) + bits - 1);
            if (found >= 0)
                return (first & ~7L) + found;
        }
        return -1;
    }

    // The next bytes of a range of bits, and how many bits of the range they have.
    private static ReadOnlySpan<byte> RunOf(in StoredString value, long first, long last, out long bits)
    {
        var run = value.RunAt((int)(first >> 3), (int)((last >> 3) - (first >> 3)) + 1);
        bits = Math.Min((run.Length * 8L) - (first & 7), last - first + 1);
        return run;
    }

    private static long Count(ReadOnlySpan<byte> value, long first, long last)
    {
        var bytes = value[(int)(first >> 3)..(int)((last >> 3) + 1)];
        var words = MemoryMarshal.Cast<byte, ulong>(bytes);
        var count = 0L;
        foreach (var word in words)
            count += BitOperations.PopCount(word);
        foreach (var rest in bytes[(words.Length * sizeof(ulong))..])
            count += BitOperations.PopCount(rest);
        return count
            - BitOperations.PopCount((uint)bytes[0] & ~From(first))
            - BitOperations.PopCount(bytes[^1] & Behind(last));
    }

    private static long Find(ReadOnlySpan<byte> value, bool bit, long first, long last)
    {
        var at = (int)(first >> 3);
        var other = bit ? byte.MinValue : byte.MaxValue;
        var differing = (uint)(value[at] ^ other) & From(first);
        if (differing == 0)
        {
            var distance = value[(at + 1)..((int)(last >> 3) + 1)].IndexOfAnyExcept(other);
            if (distance < 0)
                return -1;
            at += 1 + distance;
            differing = (uint)(value[at] ^ other);
        }
        var found = (at * 8L) + BitOperations.LeadingZeroCount(differing) - 24;
        return found <= last ? found : -1;
    }

    // Within a byte: the bit and those behind it, and only those behind it.
    private static uint From(long offset) => 0xFFu >> (int)(offset & 7);

    private static uint Behind(long offset) => From(offset) >> 1;
}
