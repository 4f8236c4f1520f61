using System.Runtime.InteropServices;

namespace KvStore.Bloom;

/// <summary>
/// One blocked Bloom filter (Putze, Sanders and Singler, 2007). An item has one block, and one bit in each of that
/// block's equal segments. Stored filters depend on these positions, so they never change.
/// </summary>
/// <param name="Blocks">The number of blocks, written or not.</param>
/// <param name="BlockBytes">The size of each.</param>
/// <param name="Segments">The number of bits of an item.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct BloomLayer(uint Blocks, ushort BlockBytes, byte Segments)
{
    public const int MinBlockBytes = 256;
    public const int MaxBlockBytes = 1024;

    public long Bytes => (long)Blocks * BlockBytes;

    public bool IsValid => Blocks > 0 && Segments > 0 && BlockBytes is >= MinBlockBytes and <= MaxBlockBytes;

    public uint BlockOf(ItemHash hash) => (uint)Math.BigMul(hash.Word(0), Blocks, out _);

    public bool HasBits(ReadOnlySpan<byte> block, ItemHash hash)
    {
        var width = BlockBytes * 8 / Segments;
        for (var segment = 0; segment < Segments; segment++)
        {
            var bit = BitOf(hash, segment, width);
            if ((block[bit >> 3] & (1 << (bit & 7))) == 0)
                return false;
        }
        return true;
    }

    public void SetBits(Span<byte> block, ItemHash hash)
    {
        var width = BlockBytes * 8 / Segments;
        for (var segment = 0; segment < Segments; segment++)
        {
            var bit = BitOf(hash, segment, width);
            block[bit >> 3] |= (byte)(1 << (bit & 7));
        }
    }

    private static int BitOf(ItemHash hash, int segment, int width) =>
        (segment * width) + (int)(((hash.Word(segment + 1) >> 32) * (uint)width) >> 32);
}
