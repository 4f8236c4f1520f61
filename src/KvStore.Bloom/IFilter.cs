using System.Runtime.InteropServices;

namespace KvStore.Bloom;

/// <summary>The result of adding an item.</summary>
internal enum Addition
{
    Added,
    Present,

    /// <summary>The filter does not scale.</summary>
    Full,

    /// <summary>The filter scales, but its next layer would exceed a limit.</summary>
    CannotGrow,
}

/// <summary>
/// A filter of either kind, for the time of one command. Nothing is written before <see cref="Save"/>. Lookups and
/// additions throw <c>WriteTooLongException</c> if the command reads or changes too many blocks.
/// </summary>
internal interface IFilter
{
    /// <summary>False without a header. A partition may have left blocks even so.</summary>
    bool Exists { get; }

    void Create(BloomOptions options);

    bool Contains(ReadOnlySpan<byte> item);

    /// <summary>Adds an item, unless the filter seems to contain it.</summary>
    Addition Add(ReadOnlySpan<byte> item);

    void Save();
}

/// <summary>The figures of BF.INFO. The expansion is null if the filter does not scale.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct FilterFigures(long Capacity, long SizeBytes, int Layers, long Count, long? Expansion);

/// <summary>The figures of one layer in BF.DEBUG.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct LayerFigures(
    long Bytes, long Hashes, int HashBits, long Capacity, long Count, double Rate);
