using System.Runtime.InteropServices;
using KvStore.TimeSeries.Storage;

namespace KvStore.TimeSeries.Queries;

/// <summary>Gathered values. It grows by blocks, so that it takes what is counted for it and is never copied.</summary>
internal sealed class CellList
{
    public const int CellBytes = 16;

    /// <summary>A block stays below the size of the runtime's large objects.</summary>
    public const int CellsPerBlock = 4_096;

    private readonly List<List<Sample>> _blocks = [];

    public int Count { get; private set; }

    public long SizeBytes => (long)Count * CellBytes;

    public Sample this[int index] => _blocks[index / CellsPerBlock][index % CellsPerBlock];

    public void Add(Sample cell)
    {
        if (Count++ % CellsPerBlock == 0)
            _blocks.Add(new(_blocks.Count == 0 ? 1 : CellsPerBlock));
        _blocks[^1].Add(cell);
    }

    public void CopyTo(Span<byte> bytes)
    {
        foreach (var block in _blocks)
        {
            MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(block)).CopyTo(bytes);
            bytes = bytes[(block.Count * CellBytes)..];
        }
    }
}
