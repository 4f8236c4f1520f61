using KvStore.Commands.Execution;
using KvStore.TimeSeries.Parsing;
using KvStore.TimeSeries.Storage;
using static KvStore.TimeSeries.Parsing.Arguments;

namespace KvStore.TimeSeries.Queries;

/// <summary>
/// The arguments of a command that finds series by their labels. Methods that read them return an error, or null.
/// <code>filter = label ( "=" | "!=" ) [ value | "(" values ")" ]      without a value: the label is missing</code>
/// </summary>
internal sealed class LabelQuery
{
    private const int MaxSelectedLabels = 50;

    // The objects that a filter and each value of its list take.
    private const int FilterBytes = 320;
    private const int ValueBytes = 64;

    private static readonly string[] Keywords =
    [
        "WITHLABELS", "AGGREGATION", "LIMIT", "GROUPBY", "REDUCE", "FILTER", "FILTER_BY_VALUE", "FILTER_BY_TS", "COUNT",
    ];

    private readonly List<string> _selected = [];

    public LabelFilters Filters { get; } = new();

    /// <summary>True for TS.QUERYINDEX.</summary>
    public bool WantsKeysOnly { get; private set; }

    /// <summary>Null unless it reads ranges.</summary>
    public RangeQuery? Range { get; private set; }

    public bool WantsLatest { get; private set; }

    public bool WantsAllLabels { get; private set; }

    public string? GroupBy { get; private set; }

    public Aggregator Reducer { get; private set; }

    /// <summary>About the memory that it takes.</summary>
    public long SizeBytes { get; private init; }

    /// <summary>The rows that it gathers must not exceed the limit of a reply.</summary>
    public long MaxGatheredBytes { get; private init; }

    /// <summary>Reads the command's query, or replies with an error and returns null.</summary>
    public static LabelQuery? Of(ref readonly CommandContext context)
    {
        var bytes = 0L;
        for (var i = 1; i < context.Count; i++)
        {
            long values = context[i].Count((byte)',');
            bytes += FilterBytes + (sizeof(char) * context[i].Length) + (ValueBytes * values);
        }
        context.Keyspace.Account.Charge(bytes);
        var query = new LabelQuery { SizeBytes = bytes, MaxGatheredBytes = context.Limits.MaxReplyBytes };
        return context.Fails(query.Read(in context)) ? null : query;
    }

    private string? Read(ref readonly CommandContext context)
    {
        WantsKeysOnly = context.Spec.Name == "ts.queryindex";
        if (WantsKeysOnly)
            return ReadFilters(in context, 1, context.Count);
        var (filter, group) = (context.Find("FILTER"u8, 1), context.Find("GROUPBY"u8, 1));
        (WantsLatest, WantsAllLabels) = (context.Find("LATEST"u8, 1) >= 0, context.Find("WITHLABELS"u8, 1) >= 0);
        if (context.Spec.Name == "ts.mget")
        {
            return filter < 0
                ? Errors.WrongArity(context.Spec)
                : ReadSelected(in context) ?? ReadFilters(in context, filter + 1, context.Count);
        }
        Range = new() { IsReverse = context.Spec.Name == "ts.mrevrange", IsReduced = group >= 0 };
        var end = group < 0 ? context.Count : group;
        return Range.Read(in context, 1) ?? (filter < 0 ? Prefix + "missing FILTER argument" : ReadSelected(in context))
            ?? (end < filter ? Prefix + "GROUPBY should always come after filter"
                : end == filter + 1 ? Prefix + "missing labels for filter argument"
                : ReadFilters(in context, filter + 1, end))
            ?? (group < 0 ? null : ReadGroup(in context, group));
    }

    /// <summary>The labels that the reply shows.</summary>
    public IReadOnlyCollection<(string Name, string? Value)> Shown(Labels labels) => WantsAllLabels
        ? labels.ConvertAll(static label => (label.Name, (string?)label.Value))
        : _selected.ConvertAll(name =>
            labels.Find(label => label.Name.Equals(name, StringComparison.OrdinalIgnoreCase)) is ({ } found, var value)
                ? (found, value)
                : (name, (string?)null));

    private string? ReadFilters(ref readonly CommandContext context, int from, int end)
    {
        for (var i = from; i < end; i++)
        {
            if (context.Whole(i).Split('=', 2) is not [var left, var value] || left is "" or "!")
                return Prefix + "failed parsing labels";
            var isEqual = !left.EndsWith('!');
            string?[] values = value switch
            {
                "" => (string?[])[null],
                "()" => [],
                ['(', .. var list, ')'] => list.Split(','),
                ['(', ..] => [""],
                _ => [value],
            };
            if (values.Contains("", StringComparer.Ordinal))
                return Prefix + "failed parsing labels";
            Filters.Add(isEqual ? left : left[..^1], isEqual, values);
        }
        return Filters.HasMatcher ? null : Prefix + "please provide at least one matcher";
    }

    private string? ReadSelected(ref readonly CommandContext context)
    {
        if (context.Find("SELECTED_LABELS"u8, 1) is not (>= 0 and var at))
            return null;
        if (WantsAllLabels)
            return Prefix + "cannot accept WITHLABELS and SELECT_LABELS together";
        while (++at < context.Count && !Keywords.Contains(context.Whole(at), StringComparer.OrdinalIgnoreCase))
        {
            if (_selected.Count == MaxSelectedLabels)
                return Prefix + "reached max size for SELECT_LABELS";
            _selected.Add(context.Whole(at));
        }
        return _selected.Count > 0 ? null : Prefix + "SELECT_LABELS should have at least 1 parameter";
    }

    private string? ReadGroup(ref readonly CommandContext context, int at)
    {
        if (at + 4 != context.Count || !context.Is(at + 2, "REDUCE"u8))
            return Errors.WrongArity(context.Spec);
        (GroupBy, Reducer) = (context.Whole(at + 1), Aggregators.Parse(context.Whole(at + 3)));
        if (Reducer is Aggregator.None or Aggregator.First or Aggregator.Last or Aggregator.Twa)
            return Prefix + "Invalid reducer type";
        return Range!.Width > 1 ? Prefix + "GROUPBY is not allowed when multiple aggregators are specified" : null;
    }
}
