using System.Numerics;
using System.Runtime.InteropServices;
using static System.Buffers.Binary.BinaryPrimitives;

namespace KvStore.Sketches.Cuckoo;

/// <summary>
/// The member that describes a filter. It is stored, and is also the first chunk of Redis's CF.SCANDUMP, so it never
/// changes. Numbers are little-endian.
/// <code>
/// header = count:8 buckets:8 deletions:8 layers:8 bucket-size:2 max-iterations:2 expansion:2
/// </code>
/// </summary>
/// <param name="Count">The number of items.</param>
/// <param name="Buckets">The number of buckets in the first layer, a power of two.</param>
/// <param name="Deletions">The number of items deleted since the last compaction.</param>
/// <param name="Layers">The number of layers; 0 if the filter does not exist.</param>
/// <param name="BucketSize">The number of fingerprints in a bucket. Each is one byte, and 0 marks a free place.</param>
/// <param name="MaxIterations">The most fingerprints that one insertion relocates.</param>
/// <param name="Expansion">The factor between two layers, a power of two; 0 if the filter does not grow.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct CuckooHeader(
    ulong Count, long Buckets, ulong Deletions, int Layers, int BucketSize, int MaxIterations, int Expansion)
{
    public const int Bytes = 38;
    public const int MaxBucketSize = byte.MaxValue;
    public const int MaxExpansion = 32_768;

    /// <summary>Bounds the dump of a filter that takes no memory because it is empty.</summary>
    private const long MaxFilterBytes = 8L << 30;

    public bool Exists => Layers > 0;

    /// <summary>The number of buckets in a full block.</summary>
    public int BlockBuckets => CuckooMembers.MaxBlockBytes / BucketSize;

    /// <summary>The size of a full block. The last one of a layer may be shorter.</summary>
    public int BlockBytes => BlockBuckets * BucketSize;

    /// <summary>The size of all layers, written or not.</summary>
    public long FullBytes => Expansion > 1
        ? ((LayerBytes(Layers - 1) * Expansion) - LayerBytes(0)) / (Expansion - 1)
        : LayerBytes(0) * Layers;

    // A layer is one string in a dump, so it must fit in an array.
    private bool IsValid => Layers is > 0 and <= ushort.MaxValue && BitOperations.IsPow2(Buckets)
        && BucketSize is > 0 and <= MaxBucketSize && MaxIterations is > 0 and <= ushort.MaxValue
        && (Expansion == 0 ? Layers == 1 : BitOperations.IsPow2(Expansion) && Expansion <= MaxExpansion)
        && Buckets * Math.Pow(Expansion, Layers - 1) * BucketSize <= Array.MaxLength && FullBytes <= MaxFilterBytes;

    /// <summary>The header with these numbers; one that does not exist if they are invalid.</summary>
    /// <param name="numbers">In the order of Redis's dumps.</param>
    public static CuckooHeader Of(params ReadOnlySpan<ulong> numbers)
    {
        var header = new CuckooHeader(
            numbers[2], (long)numbers[1], numbers[3], int.CreateSaturating(numbers[0]),
            int.CreateSaturating(numbers[4]), int.CreateSaturating(numbers[5]), int.CreateSaturating(numbers[6]));
        return header.IsValid ? header : default;
    }

    /// <summary>Reads a header. It does not exist if the bytes are invalid.</summary>
    public static CuckooHeader Read(ReadOnlySpan<byte> bytes) => bytes.Length != Bytes ? default : Of(
        ReadUInt64LittleEndian(bytes[24..]), ReadUInt64LittleEndian(bytes[8..]), ReadUInt64LittleEndian(bytes),
        ReadUInt64LittleEndian(bytes[16..]), ReadUInt16LittleEndian(bytes[32..]), ReadUInt16LittleEndian(bytes[34..]),
        ReadUInt16LittleEndian(bytes[36..]));

    /// <summary>The numbers that <see cref="Of"/> takes.</summary>
    public ulong[] Numbers() =>
        [(ulong)Layers, (ulong)Buckets, Count, Deletions, (ulong)BucketSize, (ulong)MaxIterations, (ulong)Expansion];

    public byte[] ToBytes()
    {
        var bytes = new byte[Bytes];
        WriteUInt64LittleEndian(bytes, Count);
        WriteInt64LittleEndian(bytes.AsSpan(8), Buckets);
        WriteUInt64LittleEndian(bytes.AsSpan(16), Deletions);
        WriteInt64LittleEndian(bytes.AsSpan(24), Layers);
        WriteUInt16LittleEndian(bytes.AsSpan(32), (ushort)BucketSize);
        WriteUInt16LittleEndian(bytes.AsSpan(34), (ushort)MaxIterations);
        WriteUInt16LittleEndian(bytes.AsSpan(36), (ushort)Expansion);
        return bytes;
    }

    /// <summary>The header with one more layer; null if the filter cannot grow.</summary>
    public CuckooHeader? Grow() => this with { Layers = Layers + 1 } is { IsValid: true } grown ? grown : null;

    public long BucketsIn(int layer) => Buckets << (layer * BitOperations.Log2((uint)Expansion));

    public long LayerBytes(int layer) => BucketsIn(layer) * BucketSize;

    /// <summary>The size of a block; 0 if it is beyond its layer.</summary>
    public int BytesOf(int layer, int block) =>
        (int)Math.Clamp(LayerBytes(layer) - ((long)block * BlockBytes), 0, BlockBytes);

    /// <summary>Finds a byte of the concatenated layers. Returns null if it is beyond them.</summary>
    public (int Layer, int Offset)? Locate(long offset)
    {
        for (var layer = 0; layer < Layers && offset >= 0; offset -= LayerBytes(layer++))
        {
            if (offset < LayerBytes(layer))
                return (layer, (int)offset);
        }
        return null;
    }
}
