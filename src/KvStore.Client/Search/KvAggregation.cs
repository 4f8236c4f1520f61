namespace KvStore.Client;

/// <summary>
/// A query, and the steps that turn its hits into rows. Each method appends a step and returns this object. Properties
/// are written with <c>@</c>, except where they are given their name.
/// </summary>
/// <param name="query">As for <see cref="KvQuery"/>.</param>
public sealed class KvAggregation(string query = "*")
{
    private readonly List<KvValue> _steps = [];

    /// <inheritdoc cref="KvQuery.Parameters"/>
    public IDictionary<KvValue, KvValue> Parameters { get; } = new Dictionary<KvValue, KvValue>();

    /// <summary>Reads fields or JSON paths of each hit.</summary>
    public KvAggregation Load(params KvValue[] properties) => Append(["LOAD", properties.Length, .. properties]);

    /// <summary>Merges the rows that agree in these properties; without any, all rows.</summary>
    public KvAggregation GroupBy(params KvValue[] properties) => Append(["GROUPBY", properties.Length, .. properties]);

    /// <summary>Computes a property of each group, as in <c>Reduce("mean", "AVG", "@price")</c>.</summary>
    public KvAggregation Reduce(string name, string reducer, params KvValue[] arguments) =>
        Append(["REDUCE", reducer, arguments.Length, .. arguments, "AS", name]);

    /// <summary>Computes a property of each row, as in <c>Apply("gross", "@price * 1.2")</c>.</summary>
    public KvAggregation Apply(string name, string expression) => Append(["APPLY", expression, "AS", name]);

    /// <summary>Keeps the rows for which an expression is true.</summary>
    public KvAggregation Filter(string expression) => Append(["FILTER", expression]);

    /// <summary>Sorts, as in <c>SortBy("@price", "DESC")</c>. Without <see cref="Limit"/>, 10 rows remain.</summary>
    public KvAggregation SortBy(params KvValue[] order) => Append(["SORTBY", order.Length, .. order]);

    /// <summary>Keeps a page of the rows.</summary>
    public KvAggregation Limit(int offset, int count) => Append(["LIMIT", offset, count]);

    internal KvValue[] ToArguments() =>
        [query, .. _steps, .. KvQuery.ParameterArguments([.. KvCommands.Flat(Parameters)])];

    private KvAggregation Append(KvValue[] step)
    {
        _steps.AddRange(step);
        return this;
    }
}
