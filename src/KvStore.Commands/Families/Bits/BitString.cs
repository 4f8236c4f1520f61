using System.Numerics;
using System.Runtime.InteropServices;

namespace KvStore.Commands.Families.Bits;

/// <summary>Values as strings of bits: bit 0 is the most significant one of the first byte.</summary>
internal static class BitString
{
    /// <summary>One bit; zero beyond the end.</summary>
    public static bool Get(ReadOnlySpan<byte> value, long offset) =>
        offset >> 3 < value.Length && (value[(int)(offset >> 3)] & MaskOf(offset)) != 0;

    /// <summary>Sets or clears a bit, which must be there.</summary>
    public static void Set(Span<byte> value, long offset, bool bit)
    {
        ref var target = ref value[(int)(offset >> 3)];
        target = (byte)(bit ? target | MaskOf(offset) : target & ~MaskOf(offset));
    }

    /// <summary>How many bits are one from the first to the last, which must be there.</summary>
    public static long Count(ReadOnlySpan<byte> value, long first, long last)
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

    /// <summary>
    /// Where the first bit of a kind is, from the first to the last, which must be there; -1 for nowhere.
    /// </summary>
    public static long Find(ReadOnlySpan<byte> value, bool bit, long first, long last)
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

    private static int MaskOf(long offset) => 0x80 >> (int)(offset & 7);

    // Within a byte: the bit and those behind it, and only those behind it.
    private static uint From(long offset) => 0xFFu >> (int)(offset & 7);

    private static uint Behind(long offset) => From(offset) >> 1;
}
