using KvStore.Search.Expressions;
using KvStore.Search.Language;
using KvStore.Search.Model;

namespace KvStore.Search.Aggregation;

/// <summary>Computes one value from the rows of a group, of which there is at least one.</summary>
internal delegate Value Reducer(List<Row> rows, Allowance allowance);

/// <summary>The functions of REDUCE. All are exact. They skip absent values, except for FIRST_VALUE.</summary>
internal static class Reducers
{
    public static Reducer Count { get; } = (rows, _) => rows.Count;

    /// <summary>The name of a result without AS.</summary>
    public static string AliasOf(string name, string[] args) => "__generated_alias"
        + StringFunctions.SwapCase(name + string.Join(',', args.Select(Columns.NameOf)), char.IsAsciiLetterUpper);

    public static Reducer Parse(string name, string[] args, Columns columns, int seed)
    {
        var reader = new ArgumentReader(args);
        var reducer = name.ToUpperInvariant() switch
        {
            "COUNT" => Count,
            "COUNT_DISTINCT" or "COUNT_DISTINCTISH" => OfValues(Column(), values => values.Distinct().Count()),
            "SUM" => OfNumbers(Column(), numbers => numbers.DefaultIfEmpty(double.NaN).Sum()),
            "AVG" => OfNumbers(Column(), numbers => numbers.DefaultIfEmpty(double.NaN).Average()),
            "MIN" => OfNumbers(Column(), numbers => numbers.DefaultIfEmpty(double.PositiveInfinity).Min()),
            "MAX" => OfNumbers(Column(), numbers => numbers.DefaultIfEmpty(double.NegativeInfinity).Max()),
            "STDDEV" => OfNumbers(Column(), numbers => SampleDeviation([.. numbers])),
            "QUANTILE" => Quantile(Column(), reader.Number(name, 0, 1)),
            "TOLIST" => OfValues(Column(), values => values.SelectMany(ItemsOf).Distinct().ToArray()),
            "FIRST_VALUE" => First(Column(), reader.Take("BY") ? SortKey.Read(reader, columns, name) : null),
            "RANDOM_SAMPLE" => Sample(Column(), reader.Integer(name), new Random(seed)),
            _ => throw SearchException.Unsupported($"REDUCE {Literal.Excerpt(name)}"),
        };
        return reader.IsAtEnd ? reducer : throw Literal.Bad(name, "too many arguments");

        int Column() => columns.Resolve(Columns.NameOf(reader.Next(name)));
    }

    private static Value[] ItemsOf(Value value) => value.Items ?? [value];

    private static Reducer OfValues(int column, Func<IEnumerable<Value>, Value> reduce) => (rows, allowance) =>
        reduce(rows.Select(row => allowance.Read(row.Values[column])).Where(value => value.Exists));

    private static Reducer OfNumbers(int column, Func<IEnumerable<double>, double> reduce) => OfValues(column, values =>
        reduce(values.Select(value => value.AsNumber()).Where(number => number.HasValue).Select(n => n!.Value)));

    private static double SampleDeviation(double[] numbers)
    {
        if (numbers.Length < 2)
            return 0;
        var mean = numbers.Average();
        return Math.Sqrt(numbers.Sum(number => (number - mean) * (number - mean)) / (numbers.Length - 1));
    }

    // The nearest-rank method.
    private static Reducer Quantile(int column, double fraction) => OfNumbers(column, numbers =>
    {
        var sorted = numbers.ToArray();
        Array.Sort(sorted);
        return sorted is [] ? double.NaN : sorted[Math.Max(0, (int)Math.Ceiling(fraction * sorted.Length) - 1)];
    });

    private static Reducer First(int column, SortKey? key) => (rows, allowance) =>
    {
        var first = key is null ? rows[0] : rows.Aggregate((x, y) => key.Compare(y, x, allowance) < 0 ? y : x);
        return first.Values[column].IsMissing ? Value.Null : first.Values[column];
    };

    // A partial Fisher-Yates shuffle.
    private static Reducer Sample(int column, int size, Random random) => OfValues(column, values =>
    {
        var shuffled = values.ToArray();
        var count = Math.Min(size, shuffled.Length);
        for (var i = 0; i < count; i++)
        {
            var other = random.Next(i, shuffled.Length);
            (shuffled[i], shuffled[other]) = (shuffled[other], shuffled[i]);
        }
        return shuffled[..count];
    });
}
