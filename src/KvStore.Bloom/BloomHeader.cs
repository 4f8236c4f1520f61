using static System.Buffers.Binary.BinaryPrimitives;

namespace KvStore.Bloom;

/// <summary>
/// The member that describes a filter. The format is stored, so it never changes. Numbers are little-endian.
/// <code>
/// header = count:8 capacity:8 last-capacity:8 rate:8 expansion:2 layer { layer }      the rate is a double
/// layer  = blocks:4 block-bytes:2 segments:1
/// </code>
/// </summary>
internal readonly ref struct BloomHeader(ReadOnlySpan<byte> bytes)
{
    public const int MaxBytes = LayersAt + (MaxLayers * LayerBytes);

    /// <summary>A lookup reads each layer, so later ones double even with an expansion of 1.</summary>
    private const int MaxEqualLayers = 16;

    /// <summary>More than it takes to reach <see cref="MaxLayerCapacity"/>.</summary>
    private const int MaxLayers = 64;

    /// <summary>More than the blocks of a layer can hold, and safe to multiply by any expansion.</summary>
    private const long MaxLayerCapacity = 1L << 44;

    private const int CapacityAt = 8;
    private const int LastCapacityAt = 16;
    private const int RateAt = 24;
    private const int ExpansionAt = 32;
    private const int LayersAt = 34;
    private const int LayerBytes = 7;

    public ReadOnlySpan<byte> Bytes { get; } = bytes;

    /// <summary>The number of additions that have changed the filter.</summary>
    public long Count => ReadInt64LittleEndian(Bytes);

    /// <summary>The capacity of all layers together.</summary>
    public long Capacity => ReadInt64LittleEndian(Bytes[CapacityAt..]);

    /// <inheritdoc cref="BloomOptions.Expansion"/>
    public int Expansion => ReadUInt16LittleEndian(Bytes[ExpansionAt..]);

    /// <summary>The number of layers; 0 if the filter does not exist.</summary>
    public int Layers => Math.Max(0, Bytes.Length - LayersAt) / LayerBytes;

    private long LastCapacity => ReadInt64LittleEndian(Bytes[LastCapacityAt..]);

    private double Rate => ReadDoubleLittleEndian(Bytes[RateAt..]);

    public BloomLayer this[int index]
    {
        get
        {
            var layer = Bytes.Slice(LayersAt + (index * LayerBytes), LayerBytes);
            return new(ReadUInt32LittleEndian(layer), ReadUInt16LittleEndian(layer[4..]), layer[6]);
        }
    }

    public static byte[] Create(BloomOptions options)
    {
        Span<byte> start = stackalloc byte[LayersAt];
        start.Clear();
        WriteDoubleLittleEndian(start[RateAt..], Math.Min(options.Rate, BloomOptions.MaxRate));
        WriteUInt16LittleEndian(start[ExpansionAt..], (ushort)(options.Scales ? options.Expansion : 0));
        return new BloomHeader(start).WithLayer(options.Capacity)!;
    }

    public static void CountOne(Span<byte> header) => WriteInt64LittleEndian(header, new BloomHeader(header).Count + 1);

    /// <summary>The header with one more layer; null if the filter cannot grow.</summary>
    public byte[]? Grow() => Expansion == 0 || Layers == MaxLayers
        ? null
        : WithLayer(LastCapacity * GrowthOf(Layers));

    /// <summary>Only the last layer's capacity is stored. Each layer before it is full.</summary>
    public LayerFigures[] DescribeLayers()
    {
        var layers = new LayerFigures[Layers];
        var (capacity, count) = (LastCapacity, Math.Max(0, Count - (Capacity - LastCapacity)));
        for (var i = Layers - 1; i >= 0; i--)
        {
            layers[i] = new(this[i].Bytes, this[i].Segments, HashBits: 128, capacity, count, RateOf(i));
            count = capacity /= GrowthOf(i);
        }
        return layers;
    }

    /// <summary>The bytes of the header and all blocks, written or not.</summary>
    public long FullBytes()
    {
        long sum = Bytes.Length;
        for (var i = 0; i < Layers; i++)
            sum += this[i].Bytes;
        return sum;
    }

    public bool IsValid()
    {
        var isValid = Layers is > 0 and <= MaxLayers && Bytes.Length == LayersAt + (Layers * LayerBytes)
            && Rate is > 0 and <= BloomOptions.MaxRate && LastCapacity is > 0 and <= MaxLayerCapacity
            && Count >= 0 && Count <= Capacity && Capacity <= Layers * MaxLayerCapacity;
        for (var i = 0; i < Layers; i++)
            isValid &= this[i].IsValid;
        return isValid;
    }

    private int GrowthOf(int layer) => Math.Max(Expansion, layer < MaxEqualLayers ? 1 : 2);

    private double RateOf(int layer) => Rate * BloomSizing.ShareOf(layer, Expansion > 0);

    private byte[]? WithLayer(long capacity)
    {
        if (BloomSizing.LayerFor(capacity, RateOf(Layers)) is not { } layer)
            return null;
        var grown = new byte[Bytes.Length + LayerBytes];
        Bytes.CopyTo(grown);
        WriteInt64LittleEndian(grown.AsSpan(CapacityAt), Capacity + capacity);
        WriteInt64LittleEndian(grown.AsSpan(LastCapacityAt), capacity);
        WriteUInt32LittleEndian(grown.AsSpan(Bytes.Length), layer.Blocks);
        WriteUInt16LittleEndian(grown.AsSpan(Bytes.Length + 4), layer.BlockBytes);
        grown[^1] = layer.Segments;
        return grown;
    }
}
