using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace KvStore.Sketches.Blocks;

/// <summary>Rows of cells, in each of which an item has one. The positions are Redis's, and never change.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct Grid(long Width, long Depth)
{
    /// <summary>The hash has 32 bits.</summary>
    private const long MaxCells = 1L << 32;

    /// <summary>An item may change a block in each row, and that must fit one command.</summary>
    private const long MaxDepth = 1 << 16;

    private const int HashedBytesPerStep = 128;

    public bool IsValid => Depth is > 0 and <= MaxDepth && Width > 0 && Width <= MaxCells / Depth;

    public long Cells => Width * Depth;

    /// <summary>Austin Appleby's MurmurHash2, of 32 bits.</summary>
    public static uint Hash(ReadOnlySpan<byte> item, uint seed)
    {
        const uint multiplier = 0x5BD1E995;
        var hash = seed ^ (uint)item.Length;
        for (; item.Length >= sizeof(uint); item = item[sizeof(uint)..])
        {
            var word = BinaryPrimitives.ReadUInt32LittleEndian(item) * multiplier;
            hash = (hash * multiplier) ^ ((word ^ (word >> 24)) * multiplier);
        }
        for (var i = 0; i < item.Length; i++)
            hash ^= (uint)item[i] << (8 * i);
        if (!item.IsEmpty)
            hash *= multiplier;
        hash = (hash ^ (hash >> 13)) * multiplier;
        return hash ^ (hash >> 15);
    }

    public long StepsToHash(ReadOnlySpan<byte> item) => Depth * (item.Length / HashedBytesPerStep);

    public long CellOf(ReadOnlySpan<byte> item, int row) => (row * Width) + (Hash(item, (uint)row) % Width);
}
