namespace KvStore.Search.Model;

internal enum VectorType
{
    Float32,
    Float64,
    Float16,
    BFloat16,
    Int8,
    UInt8,
}

internal enum Metric
{
    /// <summary>The squared Euclidean distance.</summary>
    L2,

    /// <summary>One minus the inner product.</summary>
    InnerProduct,

    /// <summary>One minus the cosine.</summary>
    Cosine,
}

/// <summary>The attributes of a vector field. A vector is a blob of little-endian elements.</summary>
internal sealed record VectorOptions(bool IsHnsw, VectorType Type, int Dimensions, Metric Metric)
{
    public int M { get; init; } = 16;

    public int EfConstruction { get; init; } = 200;

    public int EfRuntime { get; init; } = 10;

    /// <summary>How far beyond its radius a range query explores the graph, relative to the radius.</summary>
    public double Epsilon { get; init; } = 0.01;

    public int BlobBytes => Dimensions * Type switch
    {
        VectorType.Float64 => 8,
        VectorType.Float32 => 4,
        VectorType.Float16 or VectorType.BFloat16 => 2,
        _ => 1,
    };

    /// <summary>The first element that is NaN or infinite, that is, has all bits of its exponent set.</summary>
    public int? FindNonFinite(ReadOnlySpan<byte> blob)
    {
        var size = BlobBytes / Dimensions;
        var exponent = Type switch { VectorType.Float64 => 0x7ff0, VectorType.Float16 => 0x7c00, _ => 0x7f80 };
        for (var end = size; size > 1 && end <= blob.Length; end += size)
        {
            if ((((blob[end - 1] << 8) | blob[end - 2]) & exponent) == exponent)
                return (end / size) - 1;
        }
        return null;
    }
}
