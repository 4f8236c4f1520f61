using static System.Buffers.Binary.BinaryPrimitives;

namespace KvStore.Bloom;

/// <summary>
/// The member that describes a filter from RedisBloom. It is the first chunk of its BF.SCANDUMP, and it is stored.
/// <code>
/// header = count:8 layers:4 options:4 expansion:4 { <see cref="RedisLayer"/> }       little-endian
/// </code>
/// </summary>
internal readonly ref struct RedisHeader(ReadOnlySpan<byte> bytes)
{
    /// <summary>Each layer has one more hash than the last.</summary>
    public const int MaxLayers = RedisLayer.MaxHashes;

    private const uint ExactSize = 1;
    private const uint CapacityIsLog2Bits = 2;
    private const uint WideHashes = 4;
    private const uint NonScaling = 8;
    private const uint AllOptions = ExactSize | CapacityIsLog2Bits | WideHashes | NonScaling;

    private const int LayerCountAt = 8;
    private const int OptionsAt = 12;
    private const int ExpansionAt = 16;
    private const int LayersAt = 20;

    public ReadOnlySpan<byte> Bytes { get; } = bytes;

    public long Count => ReadInt64LittleEndian(Bytes);

    /// <summary>The number of layers; 0 if the filter does not exist.</summary>
    public int Layers => Math.Max(0, Bytes.Length - LayersAt) / RedisLayer.EncodedBytes;

    public uint Options => ReadUInt32LittleEndian(Bytes[OptionsAt..]);

    public uint Expansion => ReadUInt32LittleEndian(Bytes[ExpansionAt..]);

    public bool Scales => (Options & NonScaling) == 0;

    public bool HasWideHashes => (Options & WideHashes) != 0;

    public RedisLayer this[int index] => RedisLayer.Read(Bytes[(LayersAt + (index * RedisLayer.EncodedBytes))..]);

    /// <summary>A header without layers, which is not valid yet.</summary>
    public static byte[] Start(uint options, uint expansion)
    {
        var start = new byte[LayersAt];
        WriteUInt32LittleEndian(start.AsSpan(OptionsAt), options);
        WriteUInt32LittleEndian(start.AsSpan(ExpansionAt), expansion);
        return start;
    }

    public static byte[] Create(BloomOptions options)
    {
        var scales = options.Scales;
        var start = Start(ExactSize | WideHashes | (scales ? 0 : NonScaling), (uint)options.Expansion);
        // With this floor, no capacity that the options allow is beyond the limits.
        var rate = Math.Clamp(options.Rate, 1e-300, BloomOptions.MaxRate) / (scales ? 2 : 1);
        return new RedisHeader(start).With(RedisLayer.For(options.Capacity, rate, isPowerOfTwo: false)!.Value);
    }

    public static void CountOne(Span<byte> header)
    {
        var ofLastLayer = header[(header.Length - RedisLayer.EncodedBytes + RedisLayer.CountAt)..];
        WriteInt64LittleEndian(header, ReadInt64LittleEndian(header) + 1);
        WriteInt64LittleEndian(ofLastLayer, ReadInt64LittleEndian(ofLastLayer) + 1);
    }

    /// <summary>The header with one more layer, which has half the error rate; null beyond the limits.</summary>
    public byte[]? Grow()
    {
        var last = this[Layers - 1];
        return Layers < MaxLayers && (Options & CapacityIsLog2Bits) == 0
            && RedisLayer.For((double)last.Capacity * Expansion, last.Rate / 2, (Options & ExactSize) == 0) is { } next
                ? With(next)
                : null;
    }

    public byte[] With(RedisLayer layer)
    {
        var grown = new byte[Bytes.Length + RedisLayer.EncodedBytes];
        Bytes.CopyTo(grown);
        WriteInt64LittleEndian(grown, Count + layer.Count);
        WriteInt32LittleEndian(grown.AsSpan(LayerCountAt), Layers + 1);
        layer.Write(grown.AsSpan(Bytes.Length));
        return grown;
    }

    public LayerFigures[] DescribeLayers()
    {
        var layers = new LayerFigures[Layers];
        for (var i = 0; i < layers.Length; i++)
        {
            var layer = this[i];
            layers[i] = new(
                layer.Bytes, layer.Hashes, HasWideHashes ? 64 : 32, layer.Capacity, layer.Count, layer.Rate);
        }
        return layers;
    }

    public bool IsValid()
    {
        if (Layers is 0 or > MaxLayers || Bytes.Length != LayersAt + (Layers * RedisLayer.EncodedBytes)
            || ReadInt32LittleEndian(Bytes[LayerCountAt..]) != Layers || Options > AllOptions)
            return false;
        var count = 0L;
        for (var i = 0; i < Layers; i++)
        {
            if (this[i] is not { IsValid: true } layer)
                return false;
            count += layer.Count;
        }
        return count == Count;
    }
}
