using KvStore.Search.Expressions;

namespace KvStore.Search.Aggregation;

/// <summary>
/// GROUPBY. Groups come in the order of their first rows. A row with a list as a key joins the group of each item.
/// </summary>
/// <param name="Keys">Columns of the input.</param>
/// <param name="Reducers">Their results follow the keys in each new row.</param>
/// <param name="Output">The columns of the new rows, including those that later steps add.</param>
internal sealed record GroupStep(int[] Keys, List<Reducer> Reducers, Columns Output) : Step
{
    /// <summary>A dictionary entry and a short list.</summary>
    private const int GroupBytes = 112;

    public override Table Run(Table table, Allowance allowance)
    {
        var groups = new OrderedDictionary<Value, List<Row>>();
        var key = new Value[Keys.Length];
        foreach (var row in table.Rows)
            Distribute(row, 0);
        return new(groups.Count, [.. groups.Select(group => Reduce(group.Key.Items!, group.Value, allowance))]);

        void Distribute(Row row, int position)
        {
            if (position == key.Length)
            {
                allowance.Allocate(Row.InlineBytes);
                if (groups.TryGetValue(allowance.Read(key), out var members))
                {
                    members.Add(row);
                    return;
                }
                allowance.Allocate(GroupBytes + (key.Length * Value.InlineBytes));
                groups.Add(key.ToArray(), [row]);
                return;
            }
            var value = row.Values[Keys[position]];
            if (value.IsMissing || value.Items is [])
                value = Value.Null;
            foreach (var item in value.Items ?? new ReadOnlySpan<Value>(in value))
            {
                key[position] = item;
                Distribute(row, position + 1);
            }
        }
    }

    private Row Reduce(Value[] key, List<Row> members, Allowance allowance)
    {
        var row = Row.Create(Output, allowance);
        key.CopyTo(row.Values, 0);
        for (var i = 0; i < Reducers.Count; i++)
            row.Values[key.Length + i] = allowance.Keep(Reducers[i](members, allowance));
        return row;
    }
}
