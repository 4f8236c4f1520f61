using System.Runtime.InteropServices;
using KvStore.Search.Expressions;

namespace KvStore.Search.Aggregation;

/// <summary>The state of one reducer for one group. It gets at least one row, in any order.</summary>
internal abstract class Accumulator
{
    /// <summary>A typical size. One that keeps values counts them itself.</summary>
    public const int Bytes = 40;

    /// <summary>A value's entry in a hash table.</summary>
    private const int EntryBytes = 12;

    public abstract void Add(Row row, Rank rank, Allowance allowance);

    public abstract Value Finish(Allowance allowance);

    internal sealed class Count : Accumulator
    {
        private long _rows;

        public override void Add(Row row, Rank rank, Allowance allowance) => _rows++;

        public override Value Finish(Allowance allowance) => _rows;
    }

    internal sealed class CountDistinct(int column) : Accumulator
    {
        private readonly HashSet<Value> _values = [];

        public override void Add(Row row, Rank rank, Allowance allowance)
        {
            if (allowance.Read(row.Values[column]) is { Exists: true } value && _values.Add(value))
                allowance.Allocate(EntryBytes + value.Bytes);
        }

        public override Value Finish(Allowance allowance) => _values.Count;
    }

    /// <summary>The distinct values and items of lists, in the order of their first rows.</summary>
    internal sealed class Distinct(int column) : Accumulator
    {
        private readonly Dictionary<Value, Rank> _firsts = [];
        private long _arrivals;

        public override void Add(Row row, Rank rank, Allowance allowance)
        {
            if (allowance.Read(row.Values[column]) is not { Exists: true } value)
                return;
            foreach (var item in value.Items ?? new ReadOnlySpan<Value>(in value))
            {
                var own = rank with { Arrival = _arrivals++ };
                ref var first = ref CollectionsMarshal.GetValueRefOrAddDefault(_firsts, item, out var isKnown);
                if (!isKnown)
                    allowance.Allocate(EntryBytes + item.Bytes + own.Bytes);
                if (!isKnown || own.IsBefore(first))
                    first = own;
            }
        }

        public override Value Finish(Allowance allowance)
        {
            allowance.Spend((long)_firsts.Count * Rank.SortSteps);
            return _firsts.OrderBy(static pair => pair.Value, Rank.Order).Select(static pair => pair.Key).ToArray();
        }
    }

    internal sealed class First(int column, SortKey? key) : Accumulator
    {
        private (Value Value, Value By, Rank Rank)? _first;

        public override void Add(Row row, Rank rank, Allowance allowance)
        {
            var (value, by) = (row.Values[column], key is null ? default : row.Values[key.Column]);
            if (_first is { } first)
            {
                var order = key?.Compare(by, first.By, allowance) ?? 0;
                if (order > 0 || (order == 0 && first.Rank.IsBefore(rank)))
                    return;
                allowance.Free(first.Value.Bytes + first.By.Bytes);
            }
            allowance.Allocate(value.Bytes + by.Bytes);
            _first = (value, by, rank);
        }

        public override Value Finish(Allowance allowance) =>
            _first is { Value: { IsMissing: false } value } ? value : Value.Null;
    }

    /// <summary>Reservoir sampling. The reservoir is shuffled while it fills.</summary>
    internal sealed class Sample(int column, int size, Random random) : Accumulator
    {
        private readonly List<Value> _values = [];
        private long _seen;

        public override void Add(Row row, Rank rank, Allowance allowance)
        {
            if (row.Values[column] is not { Exists: true } value)
                return;
            var at = (int)Math.Min(random.NextInt64(++_seen), size);
            if (at == size)
                return;
            allowance.Allocate(value.Bytes);
            if (_values.Count < size)
                _values.Add(at < _values.Count ? _values[at] : value);
            else
                allowance.Free(_values[at].Bytes);
            _values[at] = value;
        }

        public override Value Finish(Allowance allowance) => _values.ToArray();
    }
}
