using System.Numerics;
using System.Numerics.Tensors;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.Search.Model;

namespace KvStore.Search.Vectors;

/// <summary>Computes the distances between the vectors of one field, which stay in their own element type.</summary>
[SkipLocalsInit]
internal sealed class VectorSpace(VectorOptions options)
{
    // The sum of this many products of bytes is still exact in a float.
    private const int ChunkElements = 256;

    private readonly int _chunkBytes = ChunkElements * (options.BlobBytes / options.Dimensions);

    /// <summary>The steps of a <see cref="Budget"/> that one distance takes, with its cache misses.</summary>
    public int Steps { get; } = 3 + (options.Dimensions / (options.Type == VectorType.Float32 ? 48 : 24));

    /// <summary>The bound below which a distance is zero, or less than the given one, despite rounding.</summary>
    public double ClearlyBelow(double distance)
    {
        // Parallel vectors are different points, with only rounding errors between them.
        var error = options.Type == VectorType.Float64 ? 1e-15 : 3e-7;
        return options.Metric == Metric.Cosine ? Math.Max(distance - error, error) : distance;
    }

    public Point PointAt(byte[] blob)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(blob.Length, options.BlobBytes, nameof(blob));
        return new Point(blob, options.Metric == Metric.Cosine ? Sum(blob, blob) : 0);
    }

    /// <summary>
    /// The distance, which is never NaN. If it exceeds <paramref name="limit"/>, the result may be any number that
    /// does too.
    /// </summary>
    public double Distance(Point x, Point y, double limit = double.PositiveInfinity)
    {
        var distance = options.Metric switch
        {
            Metric.L2 => Sum(x.Blob, y.Blob, limit),
            Metric.InnerProduct => 1 - Sum(x.Blob, y.Blob),
            _ when x.SquaredNorm == 0 || y.SquaredNorm == 0 => 1,
            _ => Math.Clamp(1 - (Sum(x.Blob, y.Blob) / Math.Sqrt(x.SquaredNorm * y.SquaredNorm)), 0, 2),
        };
        return double.IsNaN(distance) ? double.PositiveInfinity : distance;
    }

    private double Sum(byte[] x, byte[] y, double limit = double.PositiveInfinity)
    {
        // Chunks only serve to bound the buffers, and to give up early on a distant vector under L2.
        if (options is { Type: VectorType.Float32, Metric: not Metric.L2 })
            return TensorPrimitives.Dot(As<float>(x), As<float>(y));
        var sum = 0d;
        for (var start = 0; start < x.Length && sum <= limit; start += _chunkBytes)
        {
            var length = Math.Min(_chunkBytes, x.Length - start);
            ReadOnlySpan<byte> left = x.AsSpan(start, length), right = y.AsSpan(start, length);
            sum += options.Type switch
            {
                VectorType.Float32 => SumChunk(As<float>(left), As<float>(right)),
                VectorType.Float64 => SumChunk(As<double>(left), As<double>(right)),
                _ => SumWidened(left, right),
            };
        }
        return sum;
    }

    private T SumChunk<T>(ReadOnlySpan<T> x, ReadOnlySpan<T> y)
        where T : unmanaged, INumberBase<T>
    {
        if (options.Metric != Metric.L2)
            return TensorPrimitives.Dot(x, y);
        // Squaring TensorPrimitives.Distance would turn 2 into 1.9999999.
        Span<T> difference = stackalloc T[ChunkElements];
        TensorPrimitives.Subtract(x, y, difference);
        return TensorPrimitives.SumOfSquares<T>(difference[..x.Length]);
    }

    private float SumWidened(ReadOnlySpan<byte> x, ReadOnlySpan<byte> y) =>
        SumChunk(Widen(x, stackalloc float[ChunkElements]), Widen(y, stackalloc float[ChunkElements]));

    private ReadOnlySpan<float> Widen(ReadOnlySpan<byte> chunk, Span<float> floats)
    {
        floats = floats[..(chunk.Length * ChunkElements / _chunkBytes)];
        switch (options.Type)
        {
            case VectorType.Float16:
                TensorPrimitives.ConvertToSingle(As<Half>(chunk), floats);
                break;
            case VectorType.BFloat16:
                var bits = MemoryMarshal.Cast<float, uint>(floats);
                TensorPrimitives.ConvertTruncating(As<ushort>(chunk), bits);
                TensorPrimitives.ShiftLeft(bits, 16, bits);
                break;
            case VectorType.Int8:
                // The library vectorises the conversion of unsigned bytes only.
                Span<byte> biased = stackalloc byte[ChunkElements];
                TensorPrimitives.Xor(chunk, (byte)128, biased);
                TensorPrimitives.ConvertTruncating<byte, float>(biased[..chunk.Length], floats);
                TensorPrimitives.Subtract(floats, 128, floats);
                break;
            default:
                TensorPrimitives.ConvertTruncating(chunk, floats);
                break;
        }
        return floats;
    }

    private static ReadOnlySpan<T> As<T>(ReadOnlySpan<byte> bytes)
        where T : unmanaged => MemoryMarshal.Cast<byte, T>(bytes);
}
