using System.Globalization;

namespace KvStore.Bench.Counting;

/// <summary>A kind of work, and the share by which a count may exceed the table.</summary>
internal sealed record Unit(string Name, double Tolerance)
{
    // Runs differ by about 1 %, so a rise of 5 % always fails.
    public static Unit Instructions { get; } = new("instructions", 0.025);

    public static Unit Bytes { get; } = new("allocated bytes", 0.03);

    // On three nodes, the order of threads changes the count by a tenth. One call more than five still fails.
    public static Unit SystemCalls { get; } = new("system calls", 0.18);
}

/// <summary>The work that was counted for one command of an exchange.</summary>
internal sealed record Cost(Exchange Exchange, Unit Unit, double Value);

/// <summary>The checked-in costs, as a Markdown table.</summary>
internal static class BudgetTable
{
    public const string Path = "bench/budget/table.md";

    private const string Rewrite = "KV_WRITE_BUDGET=1 .ci/long build budget";

    public static void Write(IEnumerable<Cost> costs) => File.WriteAllLines(
        Path,
        [
            "# Work for each command", "", $"Written by `{Rewrite}` on .NET {Environment.Version}.", "",
            "| Command | Unit | Count |", "|---|---|--:|",
            .. costs.Select(static cost => $"{KeyOf(cost)} {cost.Value:0.###} |"),
        ]);

    /// <summary>Prints each cost beside its budget. Returns false if one is over it, or has none.</summary>
    public static bool Check(IEnumerable<Cost> costs)
    {
        var lines = File.ReadAllLines(Path);
        var isKept = true;
        foreach (var cost in costs)
        {
            var budget = Array.Find(lines, l => l.StartsWith(KeyOf(cost), StringComparison.Ordinal)) is { } line
                ? double.Parse(line.Split('|')[^2], CultureInfo.InvariantCulture)
                : double.NaN;
            var margin = budget * cost.Unit.Tolerance;
            // Only bytes can be zero; otherwise the counter is broken.
            var isWithin = cost.Value <= budget + margin && (cost.Value > 0 || cost.Unit == Unit.Bytes);
            Console.WriteLine(
                $"{(isWithin ? "ok  " : "FAIL")}  {cost.Exchange.Row}: {cost.Value:0.###} {cost.Unit.Name}, "
                + $"budget {budget}{(cost.Value < budget - margin ? ", which can be lowered" : "")}");
            isKept &= isWithin;
        }
        if (!isKept)
            Console.WriteLine($"Over budget. If the added work is needed, run `{Rewrite}`.");
        return isKept;
    }

    private static string KeyOf(Cost cost) => $"| {cost.Exchange.Row} | {cost.Unit.Name} |";
}
