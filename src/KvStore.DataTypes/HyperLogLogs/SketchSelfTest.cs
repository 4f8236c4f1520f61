using System.Buffers.Binary;
using KvStore.Commands.Execution;

namespace KvStore.DataTypes.HyperLogLogs;

/// <summary>PFSELFTEST: checks both encodings and the estimator on known input. It touches no key.</summary>
internal static class SketchSelfTest
{
    /// <summary>Several for each register, and few enough that other clients wait only milliseconds.</summary>
    private const int MaxElements = 1 << 17;

    /// <summary>Five times the standard error of 0.81 %.</summary>
    private const double MaxRelativeError = 0.04;

    public static void Run(ref CommandContext context)
    {
        if ((CheckRanks() ?? CheckCounts()) is { } failure)
            context.Reply.Error("ERR the HyperLogLog self test failed: " + failure);
        else
            context.Reply.Ok();
    }

    // The period is odd, so every rank occurs at each of the four bit offsets.
    private static string? CheckRanks()
    {
        Span<byte> registers = stackalloc byte[Registers.Count];
        for (var i = 0; i < registers.Length; i++)
            registers[i] = (byte)((i % (Sketch.RegisterMask + 2)) & Sketch.RegisterMask);
        return SurviveEncoding(registers, maxSparseBytes: 0) ? null : "the dense encoding changes a register";
    }

    private static string? CheckCounts()
    {
        Span<byte> registers = stackalloc byte[Registers.Count];
        Span<byte> element = stackalloc byte[sizeof(long)];
        for (var count = 1; count <= MaxElements; count++)
        {
            BinaryPrimitives.WriteInt64LittleEndian(element, count);
            var (index, rank) = Registers.Locate(element);
            registers[index] = Math.Max(registers[index], rank);
            if (!int.IsPow2(count))
                continue;
            if (!SurviveEncoding(registers, maxSparseBytes: Sketch.DenseBytes))
                return $"encoding {count} elements changes a register";
            var estimate = Registers.Estimate(registers);
            if (Math.Abs(estimate - count) > count * MaxRelativeError)
                return $"{count} elements are counted as {estimate}";
        }

        return null;
    }

    private static bool SurviveEncoding(ReadOnlySpan<byte> registers, int maxSparseBytes)
    {
        var sketch = new Sketch(Sketch.Encode(registers, maxSparseBytes, stackalloc byte[Sketch.DenseBytes]));
        Span<byte> decoded = stackalloc byte[Registers.Count];
        return sketch.IsValid && sketch.TryMergeInto(decoded) && decoded.SequenceEqual(registers);
    }
}
