using KvStore.Search.Expressions;

namespace KvStore.Search.Aggregation;

/// <summary>One operation of a pipeline.</summary>
internal abstract record Step
{
    public abstract Table Run(Table table, Allowance allowance);
}

internal sealed record ApplyStep(Formula Formula, int Column) : Step
{
    public override Table Run(Table table, Allowance allowance)
    {
        foreach (var row in table.Rows)
            row.Values[Column] = Formula(row.Values, allowance);
        return table;
    }
}

internal sealed record FilterStep(Formula Condition) : Step
{
    public override Table Run(Table table, Allowance allowance) =>
        table with { Total = table.Total - table.Rows.RemoveAll(row => !Condition(row.Values, allowance).IsTrue) };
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
