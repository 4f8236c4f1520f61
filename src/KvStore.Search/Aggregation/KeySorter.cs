using System.Runtime.InteropServices;
using System.Text;
using KvStore.Search.Expressions;
using KvStore.Search.Model;

namespace KvStore.Search.Aggregation;

/// <summary>
/// Sorts the keys of a scan by a number, a score or themselves, without an object for each. It collects up to twice
/// the selection's limit, and then discards the worse half. Used by one thread at a time, and not after an exception.
/// </summary>
internal sealed class KeySorter(Selection selection) : IPageSink<(KeyList Keys, long Total)>
{
    private const int EntryBytes = 24;

    private readonly List<Entry> _entries = [];
    private List<byte> _keys = [];
    private long _total;

    public long Bytes => _keys.Count + ((long)EntryBytes * _entries.Count);

    public void Add(List<Hit> hits, Budget budget)
    {
        var allowance = new Allowance(budget, QueryMemory.RowsBytes, Bytes);
        foreach (var hit in hits)
        {
            allowance.Allocate(EntryBytes + hit.Key.Length);
            _entries.Add(new(hit.SortNumber, hit.Score, _keys.Count, hit.Key.Length));
            CollectionsMarshal.SetCount(_keys, _keys.Count + hit.Key.Length);
            Encoding.Latin1.GetBytes(hit.Key, KeyOf(_entries[^1]));
        }

        _total += hits.Count;
        if (_entries.Count > 2L * selection.Limit)
            Trim(budget);
    }

    public (KeyList Keys, long Total) Finish(Budget budget)
    {
        Trim(budget);
        var wanted = _entries.Skip(selection.Offset);
        var first = selection.Offset < _entries.Count ? _entries[selection.Offset].Start : _keys.Count;
        var keys = new KeyList(
            CollectionsMarshal.AsSpan(_keys)[first..].ToArray(),
            wanted.Select(entry => entry.Start - first).Append(_keys.Count - first).ToArray(),
            selection.NeedsScores ? [.. wanted.Select(static entry => (entry.Score, double.NaN))] : []);
        return (keys, _total);
    }

    // Leaves the entries, and the bytes of their keys, in order.
    private void Trim(Budget budget)
    {
        // A scan may meet a key twice, if that was deleted and written again.
        Sort(CompareKeys, budget);
        Entry? previous = null;
        _total -= _entries.RemoveAll(entry =>
        {
            var isRepeated = previous is { } other && CompareKeys(entry, other) == 0;
            previous = entry;
            return isRepeated;
        });

        // Positions now break ties as keys would, and faster.
        Pack();
        Sort(CompareValues, budget);
        CollectionsMarshal.SetCount(_entries, Math.Min(_entries.Count, selection.Limit));
        Pack();
    }

    private void Pack()
    {
        var packed = new List<byte>(_keys.Count);
        foreach (ref var entry in CollectionsMarshal.AsSpan(_entries))
        {
            packed.AddRange(KeyOf(entry));
            entry = entry with { Start = packed.Count - entry.Length };
        }

        _keys = packed;
    }

    private void Sort(Comparison<Entry> compare, Budget budget) => _entries.SortWithinBudget((x, y) =>
    {
        budget.Spend();
        return compare(x, y);
    });

    private Span<byte> KeyOf(Entry entry) => CollectionsMarshal.AsSpan(_keys).Slice(entry.Start, entry.Length);

    private int CompareKeys(Entry x, Entry y) => KeyOf(x).SequenceCompareTo(KeyOf(y));

    private int CompareValues(Entry x, Entry y)
    {
        var order = selection.Order;
        var sign = order.Kind == OrderKind.Score ? order.Compare(x.Score, y.Score) : order.Compare(x.Number, y.Number);
        return sign != 0 ? sign : (x.Start + x.Length).CompareTo(y.Start + y.Length);
    }

    [StructLayout(LayoutKind.Auto)]
    private readonly record struct Entry(double Number, double Score, int Start, int Length);
}
