using System.Buffers.Binary;
using System.Runtime.InteropServices;
using KvStore.Commands.Values;

namespace KvStore.Bloom;

/// <summary>The two hashes of an item in RedisBloom. The first is the seed of the second.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct RedisHash(ulong First, ulong Step)
{
    private const ulong WideSeed = 0xc6a4a7935bd1e995;
    private const uint NarrowSeed = 0x9747b28c;

    /// <summary>Hashes an item. Only old filters have hashes of 32 bits.</summary>
    public static RedisHash Of(ReadOnlySpan<byte> item, bool isWide)
    {
        var first = isWide ? MurmurHash.Of(item, WideSeed) : Narrow(item, NarrowSeed);
        return new(first, isWide ? MurmurHash.Of(item, first) : Narrow(item, (uint)first));
    }

    // Austin Appleby's MurmurHash2, which is in the public domain.
    private static uint Narrow(ReadOnlySpan<byte> bytes, uint seed)
    {
        const uint multiplier = 0x5bd1e995;
        var hash = seed ^ (uint)bytes.Length;
        for (; bytes.Length >= sizeof(uint); bytes = bytes[sizeof(uint)..])
        {
            var word = BinaryPrimitives.ReadUInt32LittleEndian(bytes) * multiplier;
            hash = (hash * multiplier) ^ ((word ^ (word >> 24)) * multiplier);
        }
        for (var i = 0; i < bytes.Length; i++)
            hash ^= (uint)bytes[i] << (8 * i);
        if (!bytes.IsEmpty)
            hash *= multiplier;
        hash = (hash ^ (hash >> 13)) * multiplier;
        return hash ^ (hash >> 15);
    }
}
