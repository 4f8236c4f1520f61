using KvStore.Search.Expressions;
using KvStore.Search.Model;

namespace KvStore.Search.Aggregation;

/// <summary>SORTBY and LIMIT. The sort is stable.</summary>
internal sealed record PageStep(List<SortKey> Keys, int Offset, int Count) : BlockingStep
{
    /// <summary>As in RediSearch, SORTBY without MAX or LIMIT returns ten rows.</summary>
    public static PageStep Default { get; } = new([], 0, 10);

    public static PageStep All { get; } = new([], 0, int.MaxValue);

    public int End => (int)Math.Min(int.MaxValue, (long)Offset + Count);

    /// <summary>True if only the documents' keys are wanted, so that a row keeps only its sort values.</summary>
    public bool DropsValues { get; init; }

    public override ICollector Begin() => new TopRows(this);

    private sealed record Entry(Row Row, Rank Rank)
    {
        // The rows of a table are counted already.
        public long Bytes => Rank.Key is null ? 0 : Rank.Bytes + Row.Bytes;
    }

    // Collects up to twice the wanted rows, and then discards the worse half.
    private sealed class TopRows(PageStep step) : ICollector
    {
        private readonly List<Entry> _entries = [];

        private readonly List<SortKey> _keys =
            step.DropsValues ? [.. step.Keys.Select(static (key, i) => key with { Column = i })] : step.Keys;

        private Entry? _bestDiscarded;
        private long _arrivals;

        public void Add(Row row, string? key, Allowance allowance)
        {
            var entry = new Entry(step.DropsValues ? SortValuesOf(row) : row, new(key, _arrivals++));
            if (_bestDiscarded is not null && Compare(entry, _bestDiscarded, allowance) > 0)
                return;
            allowance.Allocate(entry.Bytes);
            _entries.Add(entry);
            if (_entries.Count > 2L * step.End)
                Trim(allowance);
        }

        public Table Finish(long total, Allowance allowance)
        {
            Trim(allowance);
            // A scan may meet a key twice, if that was deleted and written again.
            var keys = new HashSet<string>(StringComparer.Ordinal);
            total -= _entries.RemoveAll(entry => entry.Rank.Key is { } key && !keys.Add(key));
            return new(total, [.. _entries.Skip(step.Offset).Select(static entry => entry.Row)]);
        }

        private Row SortValuesOf(Row row) =>
            row with { Values = [.. step.Keys.Select(key => row.Values[key.Column])], Others = [] };

        private void Trim(Allowance allowance)
        {
            _entries.SortWithinBudget((x, y) => Compare(x, y, allowance));
            if (_entries.Count <= step.End)
                return;
            _bestDiscarded = _entries[step.End];
            allowance.Free(_entries.Skip(step.End).Sum(static entry => entry.Bytes));
            _entries.RemoveRange(step.End, _entries.Count - step.End);
        }

        private int Compare(Entry x, Entry y, Allowance allowance)
        {
            foreach (var key in _keys)
            {
                if (key.Compare(x.Row.Values[key.Column], y.Row.Values[key.Column], allowance) is not 0 and var order)
                    return order;
            }
            allowance.Read(x.Rank.Key);
            return Rank.Compare(x.Rank, y.Rank);
        }
    }
}
