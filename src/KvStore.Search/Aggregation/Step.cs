using KvStore.Search.Expressions;

namespace KvStore.Search.Aggregation;

/// <summary>One operation of a pipeline.</summary>
internal closed record Step
{
    public abstract Table Run(Table table, Allowance allowance);
}

/// <summary>A step that needs only one row at a time.</summary>
internal closed record RowStep : Step
{
    /// <summary>Changes or tests a row. False if the row is dropped.</summary>
    public abstract bool Pass(Row row, Allowance allowance);

    public override Table Run(Table table, Allowance allowance) =>
        table with { Total = table.Total - table.Rows.RemoveAll(row => !Pass(row, allowance)) };
}

internal sealed record ApplyStep(Formula Formula, int Column) : RowStep
{
    public override bool Pass(Row row, Allowance allowance)
    {
        row.Values[Column] = Formula(row.Values, allowance);
        return true;
    }
}

internal sealed record FilterStep(Formula Condition) : RowStep
{
    public override bool Pass(Row row, Allowance allowance) => Condition(row.Values, allowance).IsTrue;
}

/// <summary>A step that has no result before it has seen all rows.</summary>
internal closed record BlockingStep : Step
{
    public abstract ICollector Begin();

    public override Table Run(Table table, Allowance allowance)
    {
        var collector = Begin();
        foreach (var row in table.Rows)
            collector.Add(row, key: null, allowance);
        return collector.Finish(table.Total, allowance);
    }
}

/// <summary>One run of a <see cref="BlockingStep"/>. It keeps only what its result needs.</summary>
internal interface ICollector
{
    /// <summary>Takes a row. The key is that of its <see cref="Rank"/>.</summary>
    void Add(Row row, string? key, Allowance allowance);

    Table Finish(long total, Allowance allowance);
}

/// <summary>Replaces a GROUPBY that only counts the hits, so that none has to be loaded.</summary>
internal sealed record CountStep(GroupStep Group) : Step
{
    public override Table Run(Table table, Allowance allowance)
    {
        var row = Row.Create(Group.Output, allowance);
        row.Values.AsSpan(0, Group.Reducers.Count).Fill(table.Total);
        return table.Total == 0 ? table : new(1, [row]);
    }
}
