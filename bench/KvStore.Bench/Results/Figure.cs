namespace KvStore.Bench.Results;

/// <summary>What was measured of one server in one row: each list has a value for every round.</summary>
/// <param name="Part">The comparison.</param>
/// <param name="Row">The load, or what was done.</param>
/// <param name="Server">Who.</param>
/// <param name="Unit">Of the main values.</param>
/// <param name="Values">The main values.</param>
/// <param name="Details">Others, by the head of their column.</param>
internal sealed record Figure(
    string Part,
    string Row,
    string Server,
    string Unit,
    IReadOnlyList<double> Values,
    IReadOnlyDictionary<string, IReadOnlyList<double>> Details)
{
    /// <summary>The unit of throughput, the one figure in the summary where higher is better.</summary>
    public const string Rate = "requests a second";

    public const string P99 = "p99 ms";
    public const string Cpu = "CPU µs a request";
    public const string Resident = "resident MB";

    private static readonly Dictionary<string, IReadOnlyList<double>> None = [with(StringComparer.Ordinal)];

    public Figure(string part, string row, string server, string unit, IReadOnlyList<double> values)
        : this(part, row, server, unit, values, None)
    {
    }

    public double Median => MedianOf(Values);

    public static double MedianOf(IEnumerable<double> values)
    {
        var sorted = values.Order().ToArray();
        return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }

    /// <summary>Returns one of its details as a figure of its own.</summary>
    public Figure Detail(string name, string unit) => new(Part, Row, Server, unit, Details[name]);

    /// <summary>The median ratio of a detail to another figure's; null if it has no such detail.</summary>
    public double? RatioOf(string detail, Figure other) =>
        Details.ContainsKey(detail) ? Detail(detail, "").RatioTo(other.Detail(detail, "")).Median : null;

    /// <summary>How it stands to another: the median of the rounds' ratios, the lowest and the highest.</summary>
    public (double Median, double Low, double High) RatioTo(Figure other)
    {
        var ratios = Values.Zip(other.Values, static (a, b) => a / b).ToArray();
        return (MedianOf(ratios), ratios.Min(), ratios.Max());
    }
}
