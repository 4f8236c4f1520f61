using System.Runtime.CompilerServices;

namespace KvStore.Search.Indexing.Tables;

/// <summary>Edits packed bytes. A number is a varint: seven bits a byte, and the top bit set if more follow.</summary>
internal static class Packed
{
    public const int MaxNumberBytes = 10;

    /// <summary>A larger temporary buffer is on the heap.</summary>
    public const int StackBytes = 256;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static long Read(ReadOnlySpan<byte> bytes, ref int at)
    {
        long next = bytes[at++];
        var number = next & 0x7f;
        for (var shift = 7; next > 0x7f; shift += 7)
            number |= ((next = bytes[at++]) & 0x7f) << shift;
        return number;
    }

    /// <summary>The number must not be negative.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Write(Span<byte> bytes, ref int at, long number)
    {
        for (; number > 0x7f; number >>= 7)
            bytes[at++] = (byte)(number | 0x80);
        bytes[at++] = (byte)number;
    }

    /// <summary>Replaces a part of a buffer's first <paramref name="used"/> bytes; returns their new number.</summary>
    public static int Splice(Span<byte> buffer, int used, int start, int end, ReadOnlySpan<byte> replacement)
    {
        if (replacement.Length != end - start)
            buffer[end..used].CopyTo(buffer[(start + replacement.Length)..]);
        replacement.CopyTo(buffer[start..]);
        return used + replacement.Length - (end - start);
    }
}
