using KvStore.Search.Expressions;
using KvStore.Search.Language;
using KvStore.Search.Model;

namespace KvStore.Search.Aggregation;

/// <summary>Begins to compute one value from the rows of a group.</summary>
internal delegate Accumulator Reducer();

/// <summary>The functions of REDUCE. All are exact. They skip absent values, except for FIRST_VALUE.</summary>
internal static class Reducers
{
    public static Reducer Count { get; } = static () => new Accumulator.Count();

    /// <summary>The name of a result without AS.</summary>
    public static string AliasOf(string name, string[] args) => "__generated_alias"
        + StringFunctions.SwapCase(name + string.Join(',', args.Select(Columns.NameOf)), char.IsAsciiLetterUpper);

    public static Reducer Parse(string name, string[] args, Columns columns, int seed)
    {
        var reader = new ArgumentReader(args);
        var reducer = name.ToUpperInvariant() switch
        {
            "COUNT" => Count,
            "COUNT_DISTINCT" or "COUNT_DISTINCTISH" => Of(Column(), column => new Accumulator.CountDistinct(column)),
            "SUM" => Of(Column(), column => new NumberAccumulator.Sum(column, isAverage: false)),
            "AVG" => Of(Column(), column => new NumberAccumulator.Sum(column, isAverage: true)),
            "MIN" => Of(Column(), column => new NumberAccumulator.Extreme(column, sign: -1)),
            "MAX" => Of(Column(), column => new NumberAccumulator.Extreme(column, sign: 1)),
            "STDDEV" => Of(Column(), column => new NumberAccumulator.SampleDeviation(column)),
            "QUANTILE" => Quantile(Column(), reader.Number(name, 0, 1)),
            "TOLIST" => Of(Column(), column => new Accumulator.Distinct(column)),
            "FIRST_VALUE" => First(Column(), reader.Take("BY") ? SortKey.Read(reader, columns, name) : null),
            "RANDOM_SAMPLE" => Sample(Column(), reader.Integer(name), new Random(seed)),
            _ => throw SearchException.Unsupported($"REDUCE {Literal.Excerpt(name)}"),
        };
        return reader.IsAtEnd ? reducer : throw Literal.Bad(name, "too many arguments");

        int Column() => columns.Resolve(Columns.NameOf(reader.Next(name)));
    }

    private static Reducer Of(int column, Func<int, Accumulator> begin) => () => begin(column);

    private static Reducer Quantile(int column, double share) => () => new NumberAccumulator.Quantile(column, share);

    private static Reducer First(int column, SortKey? key) => () => new Accumulator.First(column, key);

    private static Reducer Sample(int column, int size, Random random) =>
        () => new Accumulator.Sample(column, size, random);
}
