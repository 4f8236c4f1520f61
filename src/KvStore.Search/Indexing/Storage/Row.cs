using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.Search.Model;

namespace KvStore.Search.Indexing.Storage;

/// <summary>
/// The forward index of a document: the numbers, geohashes or term ids of each field. Queries are tested against it,
/// and it tells an update which postings to remove.
/// </summary>
internal sealed class Row(int id, string key, int fields) : Named(id, key)
{
    private const int ObjectBytes = 56;

    /// <summary>Marks a single value, which is kept in its cell so that updating it allocates nothing.</summary>
    private static readonly byte[] Inline = new byte[1];

    private Cell[] _cells = new Cell[fields];

    public string Key => Name;

    public double Score { get; set; }

    /// <summary>The weighted number of words. It is an integer, so that sums do not depend on their order.</summary>
    public long Length { get; set; }

    public long Bytes
    {
        get
        {
            var bytes = ObjectBytes + Costs.StringBytes(Key) + Costs.ArrayBytes(_cells.Length * Unsafe.SizeOf<Cell>());
            foreach (ref var cell in _cells.AsSpan())
            {
                bytes += Costs.StringBytes(cell.SortText);
                if (cell.Many is { } many && many != Inline)
                    bytes += Costs.ArrayBytes(many.Length);
            }

            return bytes;
        }
    }

    public void Extend(int count) => Array.Resize(ref _cells, count);

    public void PrefetchCells() => CpuCache.Load(_cells);

    public ReadOnlySpan<double> Numbers(int field) => Values<double>(field);

    public ReadOnlySpan<int> Terms(int field) => Values<int>(field);

    /// <summary>Null if the field is missing, or is sorted by its first term.</summary>
    public ref string? SortText(int field) => ref _cells[field].SortText;

    public void Set<T>(int field, ReadOnlySpan<T> values)
        where T : unmanaged
    {
        ref var cell = ref _cells[field];
        if (values is [var one])
            Unsafe.As<long, T>(ref cell.One) = one;
        // Even an unchanged reference would make the garbage collector scan this row.
        if (values.Length == 1 && cell.Many == Inline)
            return;
        cell.Many = values.Length switch
        {
            0 => null,
            1 => Inline,
            _ => MemoryMarshal.AsBytes(values).ToArray(),
        };
    }

    private ReadOnlySpan<T> Values<T>(int field)
        where T : unmanaged
    {
        ref var cell = ref _cells[field];
        return cell.Many == Inline
            ? new ReadOnlySpan<T>(in Unsafe.As<long, T>(ref cell.One))
            : MemoryMarshal.Cast<byte, T>(new ReadOnlySpan<byte>(cell.Many));
    }

    private struct Cell
    {
        public byte[]? Many;
        public string? SortText;
        public long One;
    }
}
