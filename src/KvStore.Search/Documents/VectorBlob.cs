using System.Numerics;
using KvStore.Commands.Values;
using KvStore.Search.Model;
using static System.Buffers.Binary.BinaryPrimitives;

namespace KvStore.Search.Documents;

/// <summary>Makes the blob of a stored vector. The methods return why it is invalid, or null.</summary>
internal static class VectorBlob
{
    public static string? Copy(VectorOptions options, ReadOnlySpan<byte> value, out byte[] blob)
    {
        blob = [];
        return value.Length == options.BlobBytes
            ? CheckFinite(options, blob = value.ToArray())
            : $"Could not add vector with blob size {value.Length} (expected size {options.BlobBytes})";
    }

    /// <summary>Converts an array in compact JSON, without an object for each element.</summary>
    public static string? Parse(VectorOptions options, ReadOnlySpan<byte> array, out byte[] blob)
    {
        blob = new byte[options.BlobBytes];
        var elements = array[1..^1];
        var count = elements.IsEmpty ? 0 : elements.Count((byte)',') + 1;
        if (count != options.Dimensions)
            return $"Invalid vector length. Expected {options.Dimensions}, got {count}";
        var (index, width) = (0, blob.Length / count);
        foreach (var element in elements.Split((byte)','))
        {
            // Before protocol 19, KvClient's exact numbers were stored as strings with this ending.
            var text = elements[element] is [(byte)'"', ..] quoted && quoted.EndsWith("E-0\""u8)
                ? quoted[1..^1]
                : elements[element];
            if (!DoubleText.TryParse(text, out var number)
                || !TryWrite(options.Type, number, blob.AsSpan(index * width)))
                return InvalidElement(index);
            index++;
        }
        return CheckFinite(options, blob);
    }

    private static bool TryWrite(VectorType type, double number, Span<byte> element)
    {
        switch (type)
        {
            case VectorType.Float64:
                return TryWriteDoubleLittleEndian(element, number);
            case VectorType.Float32:
                return TryWriteSingleLittleEndian(element, (float)number);
            case VectorType.Float16:
                return TryWriteHalfLittleEndian(element, (Half)number);
            case VectorType.BFloat16:
                // Through a float, like Float32. Rounding the double directly would change some stored vectors.
                return TryWriteBFloat16LittleEndian(element, (BFloat16)(float)number);
            default:
                element[0] = (byte)(int)number;
                var aboveMin = type == VectorType.Int8 ? number - sbyte.MinValue : number;
                return double.IsInteger(number) && aboveMin is >= 0 and <= byte.MaxValue;
        }
    }

    private static string? CheckFinite(VectorOptions options, ReadOnlySpan<byte> blob) =>
        options.FindNonFinite(blob) is { } index ? InvalidElement(index) : null;

    private static string InvalidElement(int index) => $"Invalid vector element at index {index}";
}
