using System.Buffers.Binary;

namespace KvStore.Client;

/// <summary>The distance between two vectors.</summary>
public enum KvMetric
{
    /// <summary>One minus the cosine of their angle.</summary>
    Cosine,

    /// <summary>The squared Euclidean distance.</summary>
    L2,

    /// <summary>One minus their inner product.</summary>
    InnerProduct,
}

/// <summary>A vector of 32-bit floats: an array in JSON, or the result of <see cref="Encode"/> in a hash.</summary>
/// <param name="name">The name in queries.</param>
/// <param name="dimensions">The length of each vector.</param>
/// <param name="metric">The distance between vectors.</param>
public sealed class KvVectorField(string name, int dimensions, KvMetric metric) : KvField(name)
{
    /// <summary>Whether a query compares every vector (FLAT). The default is an approximate graph (HNSW).</summary>
    public bool IsExact { get; init; }

    /// <summary>Further attributes of FT.CREATE, such as <c>M</c> or <c>EF_RUNTIME</c>.</summary>
    public IDictionary<KvValue, KvValue> Attributes { get; } = new Dictionary<KvValue, KvValue>();

    /// <summary>Returns a vector's bytes, for a hash field or a query's parameter.</summary>
    public static KvValue Encode(ReadOnlySpan<float> vector)
    {
        var bytes = new byte[vector.Length * sizeof(float)];
        for (var i = 0; i < vector.Length; i++)
            BinaryPrimitives.WriteSingleLittleEndian(bytes.AsSpan(i * sizeof(float)), vector[i]);
        return bytes;
    }

    private protected override KvValue[] TypeArguments()
    {
        var distance = metric == KvMetric.InnerProduct ? "IP" : metric.ToString().ToUpperInvariant();
        KvValue[] attributes =
            ["TYPE", "FLOAT32", "DIM", dimensions, "DISTANCE_METRIC", distance, .. KvCommands.Flat(Attributes)];
        return ["VECTOR", IsExact ? "FLAT" : "HNSW", attributes.Length, .. attributes];
    }
}
