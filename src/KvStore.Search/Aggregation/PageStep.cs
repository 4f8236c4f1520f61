using KvStore.Search.Expressions;

namespace KvStore.Search.Aggregation;

/// <summary>SORTBY and LIMIT. The sort is stable.</summary>
internal sealed record PageStep(List<SortKey> Keys, int Offset, int Count) : Step
{
    /// <summary>As in RediSearch, SORTBY without MAX or LIMIT returns ten rows.</summary>
    public static PageStep Default { get; } = new([], 0, 10);

    public int End => (int)Math.Min(int.MaxValue, (long)Offset + Count);

    public override Table Run(Table table, Allowance allowance)
    {
        allowance.Spend(table.Rows.Count);
        var rows = Keys.Count == 0 ? table.Rows.Take(End) : Smallest(table.Rows, allowance);
        return table with { Rows = [.. rows.Skip(Offset)] };
    }

    // A heap of positions, with the last wanted row on top.
    private Row[] Smallest(List<Row> rows, Allowance allowance)
    {
        var heap = new PriorityQueue<int, int>(Comparer<int>.Create((x, y) =>
        {
            foreach (var key in Keys)
            {
                if (key.Compare(rows[y], rows[x], allowance) is not 0 and var order)
                    return order;
            }
            return y - x;
        }));
        var smallest = new Row[Math.Min(End, rows.Count)];
        for (var i = 0; i < rows.Count; i++)
        {
            if (i < smallest.Length)
                heap.Enqueue(i, i);
            else
                heap.EnqueueDequeue(i, i);
        }
        for (var i = smallest.Length - 1; i >= 0; i--)
            smallest[i] = rows[heap.Dequeue()];
        return smallest;
    }
}
