using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;
using KvStore.Core.Storage.Pages;

namespace KvStore.Core.Storage;

/// <summary>
/// The slot of a key: CRC16 (XMODEM) modulo 16384, of the part between the first <c>{</c> and the next <c>}</c> where
/// that is not empty, else of the whole key. See the Redis Cluster specification, "Key distribution model".
/// </summary>
public static class Slot
{
    /// <summary>How many slots there are.</summary>
    public const int Count = 16384;

    // The quotient of x^80 by the polynomial x^16 + x^12 + x^5 + 1, without its highest term.
    private const ulong Reciprocal = 0x1130_3471_A041_B343;
    private const ulong EachByte = 0x0101_0101_0101_0101;

    /// <summary>
    /// The slot of an entry, from 0 to 16383: that of the client's key in its <see cref="StorageKey"/>.
    /// </summary>
    public static int Of(ReadOnlySpan<byte> name) => OfKey(StorageKey.ClientKey(name));

    /// <summary>The slot of a key as a client sends it.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static int OfKey(ReadOnlySpan<byte> key)
    {
        var slot = OfWhole(key, out var hasBrace);
        return hasBrace ? OfTagged(key, slot) : slot;
    }

    /// <summary>As the multiplication in <see cref="CrcOf"/>, for processors that lack it.</summary>
    internal static ulong QuotientByShifts(ulong word)
    {
        // 1 / (1 + a) = (1 + a)(1 + a^2)(1 + a^4)(1 + a^8), since a^16 shifts everything out.
        word ^= (word >> 4) ^ (word >> 11) ^ (word >> 16);
        word ^= (word >> 8) ^ (word >> 22) ^ (word >> 32);
        word ^= (word >> 16) ^ (word >> 44);
        return word ^ (word >> 32);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static int OfTagged(ReadOnlySpan<byte> key, int untagged)
    {
        var rest = key[(key.IndexOf((byte)'{') + 1)..];
        return rest.IndexOf((byte)'}') is > 0 and var length ? OfWhole(rest[..length], out _) : untagged;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int OfWhole(ReadOnlySpan<byte> bytes, out bool hasBrace)
    {
        // Leading zeros do not change this CRC, so the first word is the short one.
        var at = ((bytes.Length - 1) & (sizeof(ulong) - 1)) + 1;
        var word = SortKey.PrefixOf(bytes) >> (64 - (8 * at));
        var (crc, braces) = (CrcOf(word), BracesIn(word));
        for (; at < bytes.Length; at += sizeof(ulong))
        {
            word = BinaryPrimitives.ReadUInt64BigEndian(bytes[at..]);
            (crc, braces) = (CrcOf(word ^ (crc << 48)), braces | BracesIn(word));
        }
        hasBrace = (braces & (0x80 * EachByte)) != 0;
        return (int)crc & (Count - 1);
    }

    // Some byte of the result has its top bit set if a byte of the word is '{'.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong BracesIn(ulong word) => ((word ^ ('{' * EachByte)) - EachByte) & ~word;

    // Barrett reduction. The CRC of the eight bytes is in the low 16 bits.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong CrcOf(ulong word)
    {
        var quotient = Pclmulqdq.IsSupported
            ? word ^ Pclmulqdq.CarrylessMultiply(Vector128.CreateScalar(word), Vector128.Create(Reciprocal), 0)[1]
            : QuotientByShifts(word);
        return quotient ^ (quotient << 5) ^ (quotient << 12);
    }
}
