using System.Runtime.InteropServices;
using static System.Buffers.Binary.BinaryPrimitives;

namespace KvStore.Bloom;

/// <summary>
/// One plain Bloom filter of RedisBloom. Its bits are stored in blocks, of which the last may be shorter.
/// <code>
/// layer = bytes:8 bits:8 count:8 rate:8 bits-per-item:8 hashes:4 capacity:8 log2-bits:1       little-endian
/// </code>
/// </summary>
/// <param name="Bits">Its size, in whole bytes.</param>
/// <param name="Count">The additions that have changed it.</param>
/// <param name="Rate">Its error rate when it is full.</param>
/// <param name="BitsPerItem">Follows from the rate.</param>
/// <param name="Hashes">The number of bits of an item.</param>
/// <param name="Capacity">The count at which it is full.</param>
/// <param name="Log2Bits">Not 0 in old filters, which use a power of two of their bits.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct RedisLayer(
    long Bits, long Count, double Rate, double BitsPerItem, long Hashes, long Capacity, long Log2Bits)
{
    public const int EncodedBytes = 53;
    public const int CountAt = 16;
    public const int BlockBytes = 256;

    /// <summary>The smallest rate that a double can hold needs 1,075.</summary>
    public const int MaxHashes = 1_100;

    /// <summary>A block's number has 32 bits.</summary>
    private const long MaxBits = (8L * BlockBytes) << 32;

    /// <summary>Safe to sum over all layers.</summary>
    private const long MaxItems = 1L << 52;

    // RedisBloom's roundings, on which the sizes of its layers depend.
    private const double Ln2 = 0.693147180559945;
    private const double Ln2Squared = 0.480453013918201;

    public long Bytes => Bits / 8;

    public bool IsValid => Bits is > 0 and <= MaxBits && Bits % 8 == 0 && Rate is > 0 and < 1
        && Count is >= 0 and <= MaxItems && Capacity is >= 0 and <= MaxItems
        && Hashes is > 0 and <= MaxHashes && Hashes == (long)Math.Ceiling(Ln2 * BitsPerItem)
        && Log2Bits is >= 0 and < 63 && Bits >= 1L << (int)Log2Bits;

    /// <summary>An empty layer as RedisBloom sizes it; null if it is beyond the limits.</summary>
    public static RedisLayer? For(double capacity, double rate, bool isPowerOfTwo)
    {
        var bitsPerItem = -(Math.Log(rate) / Ln2Squared);
        var needed = capacity * bitsPerItem;
        if (capacity < 1 || needed is not (> 0 and <= MaxBits))
            return null;
        var log2Bits = isPowerOfTwo ? Math.Max(0, Math.ILogB(needed) + 1) : 0;
        var bits = isPowerOfTwo ? 1L << log2Bits : Math.Max(1, (long)needed);
        var spareItems = isPowerOfTwo ? (long)((long)(bits - needed) / bitsPerItem) : 0;
        var layer = new RedisLayer(
            (bits + 63) & ~63L, Count: 0, rate, bitsPerItem, (long)Math.Ceiling(Ln2 * bitsPerItem),
            (long)capacity + spareItems, log2Bits);
        return layer.IsValid ? layer : null;
    }

    /// <summary>Reads a layer. It is not valid if its two sizes disagree.</summary>
    public static RedisLayer Read(ReadOnlySpan<byte> bytes) => new(
        ReadInt64LittleEndian(bytes[8..]) is var bits && ReadInt64LittleEndian(bytes) == bits / 8 ? bits : 0,
        ReadInt64LittleEndian(bytes[CountAt..]), ReadDoubleLittleEndian(bytes[24..]),
        ReadDoubleLittleEndian(bytes[32..]), ReadUInt32LittleEndian(bytes[40..]), ReadInt64LittleEndian(bytes[44..]),
        bytes[52]);

    public void Write(Span<byte> bytes)
    {
        WriteInt64LittleEndian(bytes, Bytes);
        WriteInt64LittleEndian(bytes[8..], Bits);
        WriteInt64LittleEndian(bytes[CountAt..], Count);
        WriteDoubleLittleEndian(bytes[24..], Rate);
        WriteDoubleLittleEndian(bytes[32..], BitsPerItem);
        WriteUInt32LittleEndian(bytes[40..], (uint)Hashes);
        WriteInt64LittleEndian(bytes[44..], Capacity);
        bytes[52] = (byte)Log2Bits;
    }

    /// <summary>One of the bits of an item, by double hashing.</summary>
    public long BitOf(RedisHash hash, int index) =>
        (long)((hash.First + ((ulong)index * hash.Step)) % (Log2Bits > 0 ? 1UL << (int)Log2Bits : (ulong)Bits));

    /// <summary>The size of a block; 0 if it lies beyond the layer.</summary>
    public int BytesOf(uint block) => (int)Math.Clamp(Bytes - ((long)block * BlockBytes), 0, BlockBytes);
}
