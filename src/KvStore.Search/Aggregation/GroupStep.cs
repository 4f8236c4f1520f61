using KvStore.Search.Expressions;

namespace KvStore.Search.Aggregation;

/// <summary>
/// GROUPBY. Groups come in the order of their first rows. A row with a list as a key joins the group of each item.
/// </summary>
/// <param name="Keys">Columns of the input.</param>
/// <param name="Reducers">Their results follow the keys in each new row.</param>
/// <param name="Output">The columns of the new rows, including those that later steps add.</param>
internal sealed record GroupStep(int[] Keys, List<Reducer> Reducers, Columns Output) : BlockingStep
{
    /// <summary>A dictionary entry, a group and its array.</summary>
    private const int GroupBytes = 72;

    public override ICollector Begin() => new Groups(this);

    private sealed class Group(Accumulator[] accumulators)
    {
        public Accumulator[] Accumulators => accumulators;

        public Rank First { get; set; }
    }

    private sealed class Groups(GroupStep step) : ICollector
    {
        private static readonly EqualityComparer<Value[]> SameValues =
            EqualityComparer<Value[]>.Create(static (x, y) => x.AsSpan().SequenceEqual(y), HashOf);

        private readonly Dictionary<Value[], Group> _groups = new(SameValues);
        private readonly Value[] _values = new Value[step.Keys.Length];
        private long _arrivals;

        public void Add(Row row, string? key, Allowance allowance) => Distribute(row, key, 0, allowance);

        public Table Finish(long total, Allowance allowance)
        {
            allowance.Spend((long)_groups.Count * Rank.SortSteps);
            var rows = new List<Row>(_groups.Count);
            foreach (var (values, group) in _groups.OrderBy(static pair => pair.Value.First, Rank.Order))
            {
                var row = Row.Create(step.Output, allowance);
                values.CopyTo(row.Values, 0);
                for (var i = 0; i < group.Accumulators.Length; i++)
                    row.Values[values.Length + i] = allowance.Read(group.Accumulators[i].Finish(allowance));
                rows.Add(row);
            }
            return new(rows.Count, rows);
        }

        private static int HashOf(Value[] values)
        {
            var hash = new HashCode();
            foreach (var value in values)
                hash.Add(value);
            return hash.ToHashCode();
        }

        private void Distribute(Row row, string? key, int position, Allowance allowance)
        {
            if (position == _values.Length)
            {
                Accumulate(row, new(key, _arrivals++), allowance);
                return;
            }
            var value = row.Values[step.Keys[position]];
            if (value.IsMissing || value.Items is [])
                value = Value.Null;
            foreach (var item in value.Items ?? new ReadOnlySpan<Value>(in value))
            {
                _values[position] = item;
                Distribute(row, key, position + 1, allowance);
            }
        }

        private void Accumulate(Row row, Rank rank, Allowance allowance)
        {
            allowance.Spend(1 + step.Reducers.Count);
            foreach (var value in _values)
                allowance.Read(value);
            if (!_groups.TryGetValue(_values, out var group))
            {
                allowance.Allocate(GroupBytes + rank.Bytes + (step.Reducers.Count * Accumulator.Bytes));
                group = new([.. step.Reducers.Select(static begin => begin())]) { First = rank };
                _groups.Add(allowance.Keep(_values.ToArray()).Items!, group);
            }
            if (rank.IsBefore(group.First))
                group.First = rank;
            foreach (var accumulator in group.Accumulators)
                accumulator.Add(row, rank, allowance);
        }
    }
}
