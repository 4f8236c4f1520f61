using System.Numerics;
using System.Runtime.CompilerServices;

namespace KvStore.Core.Memory;

/// <summary>Numbers of seven bits a byte, the lowest first. The top bit is set if more follow.</summary>
internal static unsafe class Varint
{
    public const int MaxBytes = 10;

    public static int SizeOf(ulong value) => (BitOperations.Log2(value) / 7) + 1;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ulong Read(ref byte* at)
    {
        ulong value = *at++;
        if (value < 0x80)
            return value;
        value &= 0x7F;
        for (var shift = 7; ; shift += 7)
        {
            ulong next = *at++;
            value |= (next & 0x7F) << shift;
            if (next < 0x80)
                return value;
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Write(ref byte* at, ulong value)
    {
        for (; value >= 0x80; value >>= 7)
            *at++ = (byte)(value | 0x80);
        *at++ = (byte)value;
    }

    /// <summary>Writes a number, and moves past it.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Write(ref Span<byte> rest, ulong value)
    {
        var length = 0;
        for (; value >= 0x80; value >>= 7)
            rest[length++] = (byte)(value | 0x80);
        rest[length++] = (byte)value;
        rest = rest[length..];
    }

    /// <summary>
    /// Reads a number of up to 63 bits from bytes that may be anything; false unless it is the shortest.
    /// </summary>
    public static bool TryRead(scoped ref ReadOnlySpan<byte> rest, out ulong value)
    {
        value = 0;
        for (var i = 0; i < rest.Length && i < MaxBytes - 1; i++)
        {
            value |= (rest[i] & 0x7FUL) << (7 * i);
            if (rest[i] >= 0x80)
                continue;
            var isShortest = i == 0 || rest[i] != 0;
            rest = rest[(i + 1)..];
            return isShortest;
        }
        return false;
    }

    /// <summary>Maps numbers near zero to small ones, whatever their sign.</summary>
    public static ulong ZigZag(long value) => (ulong)((value << 1) ^ (value >> 63));

    public static long UnZigZag(ulong value) => (long)(value >> 1) ^ -(long)(value & 1);
}
