using KvStore.Core.Slots;

namespace KvStore.Core.Storage;

/// <summary>
/// Says which databases have had a key in each cell of a <see cref="KeyTable"/>, where a key's cell is its hash modulo
/// <see cref="Count"/>. A flush thus finds the few keys of other databases without reading the many of its own.
/// </summary>
internal sealed class DatabaseCells
{
    /// <summary>The most keys that a flush copies then fill about one cell in seven.</summary>
    public const int Count = 1024;

    /// <summary>The databases from this one on share a bit.</summary>
    private const int LastBit = 15;

    private readonly ushort[] _cells = new ushort[Count];

    public void Add(ReadOnlySpan<byte> key, ulong hash) =>
        _cells[hash % Count] |= (ushort)(1 << Math.Min(StorageKey.DatabaseOf(key), LastBit));

    /// <summary>Sets the bit of each cell that may have a key of another database.</summary>
    public void MarkOthers(int database, Span<ulong> bits)
    {
        var others = database < LastBit ? ~(1 << database) : -1;
        for (var cell = 0; cell < Count; cell++)
        {
            if ((_cells[cell] & others) != 0)
                bits[cell / BucketTable.Stripes] |= 1UL << (cell % BucketTable.Stripes);
        }
    }

    public void Clear() => Array.Clear(_cells);
}
