using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace KvStore.Core.Memory;

/// <summary>
/// A fast 64-bit hash of bytes by folded multiplication, the construction of wyhash. Not cryptographic: a secret seed
/// is what keeps a client from choosing keys that collide in the keyspace.
/// </summary>
public static class ByteHash
{
    private const ulong P0 = 0xa0761d6478bd642f;
    private const ulong P1 = 0xe7037ed1a0b428db;
    private const ulong P2 = 0x8ebc6af09c88c6e3;

    /// <summary>The hash of <paramref name="bytes"/> under <paramref name="seed"/>.</summary>
    public static ulong Of(ReadOnlySpan<byte> bytes, ulong seed)
    {
        ref var p = ref MemoryMarshal.GetReference(bytes);
        var length = bytes.Length;
        ulong a, b;
        if (length > 16)
        {
            ref var last = ref Unsafe.Add(ref p, length - 16);
            for (; Unsafe.IsAddressLessThan(ref p, ref last); p = ref Unsafe.Add(ref p, 16))
                seed = Mix(Read64(ref p, 0) ^ P1, Read64(ref p, 8) ^ seed);
            a = Read64(ref last, 0);
            b = Read64(ref last, 8);
        }
        else if (length >= 8)
        {
            a = Read64(ref p, 0);
            b = Read64(ref p, length - 8);
        }
        else if (length >= 4)
        {
            a = Unsafe.ReadUnaligned<uint>(ref p);
            b = Unsafe.ReadUnaligned<uint>(ref Unsafe.Add(ref p, length - 4));
        }
        else if (length > 0)
        {
            a = ((ulong)p << 16) | ((ulong)Unsafe.Add(ref p, length >> 1) << 8) | Unsafe.Add(ref p, length - 1);
            b = 0;
        }
        else
        {
            a = b = 0;
        }
        return Finish(a, b, length, seed);
    }

    /// <summary>
    /// Another hash, for sums that are never stored. It is faster for long input, since four lanes do not wait for
    /// each other.
    /// </summary>
    public static ulong InLanes(ReadOnlySpan<byte> bytes, ulong seed)
    {
        const int stepBytes = 64;
        if (bytes.Length < 2 * stepBytes)
            return Of(bytes, seed);
        ref var p = ref MemoryMarshal.GetReference(bytes);
        var (a, b, c, d, i) = (seed ^ P0, seed ^ P2, ~seed ^ P0, ~seed ^ P2, 0);
        for (; bytes.Length - i >= stepBytes; i += stepBytes)
        {
            a = Mix(Read64(ref p, i) ^ P1, Read64(ref p, i + 8) ^ a);
            b = Mix(Read64(ref p, i + 16) ^ P1, Read64(ref p, i + 24) ^ b);
            c = Mix(Read64(ref p, i + 32) ^ P1, Read64(ref p, i + 40) ^ c);
            d = Mix(Read64(ref p, i + 48) ^ P1, Read64(ref p, i + 56) ^ d);
        }
        return Of(bytes[i..], a + b + c + d);
    }

    /// <summary>
    /// Copies bytes and returns their <see cref="Of"/>. Each step of the hash waits for the previous multiplication, so
    /// the stores cost no extra time. The spans must not overlap.
    /// </summary>
    public static ulong Copy(ReadOnlySpan<byte> source, Span<byte> destination, ulong seed)
    {
        if (source.Length <= 16 || source.Length > destination.Length)
            throw new ArgumentException("The source must be longer than 16 bytes, and must fit.", nameof(source));
        ref var from = ref MemoryMarshal.GetReference(source);
        ref var to = ref MemoryMarshal.GetReference(destination);
        var last = source.Length - 16;
        for (var i = 0; i < last; i += 16)
        {
            Vector128.LoadUnsafe(ref from, (nuint)i).StoreUnsafe(ref to, (nuint)i);
            seed = Mix(Read64(ref from, i) ^ P1, Read64(ref from, i + 8) ^ seed);
        }
        source[last..].CopyTo(destination[last..]);
        return Finish(Read64(ref from, last), Read64(ref from, last + 8), source.Length, seed);
    }

    /// <summary>Mixes two words into one so that every bit of either reaches every bit of the result.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ulong Mix(ulong a, ulong b)
    {
        // Math.BigMul returns the low half through memory, which is slower than a second multiplication.
        if (Bmi2.X64.IsSupported)
            return Bmi2.X64.MultiplyNoFlags(a, b) ^ (a * b);
        var high = Math.BigMul(a, b, out var low);
        return high ^ low;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Finish(ulong a, ulong b, int length, ulong seed) =>
        Mix(P0 ^ (ulong)length, Mix(a ^ P1, b ^ seed ^ P2));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Read64(ref byte p, int offset) => Unsafe.ReadUnaligned<ulong>(ref Unsafe.Add(ref p, offset));
}
