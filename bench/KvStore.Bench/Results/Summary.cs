using System.Text;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Results;

/// <summary>One workload's figures, as ratios to Redis or etcd.</summary>
/// <param name="Label">The workload.</param>
/// <param name="Baseline">The figure of Redis or etcd.</param>
/// <param name="Ratios">One for each of <see cref="Summary.Products"/>; null where it was not measured.</param>
/// <param name="Cpu">KvStore's CPU time for a request, as a ratio; null unless the figure is a rate.</param>
/// <param name="P99">KvStore's p99, likewise.</param>
internal sealed record SummaryRow(
    string Label, Figure Baseline, IReadOnlyList<double?> Ratios, double? Cpu, double? P99)
{
    public bool IsLowerBetter => Baseline.Unit != Figure.Rate;
}

/// <summary>Condenses a run to one row for each <see cref="Workload"/> that it has measured.</summary>
internal static class Summary
{
    public static IReadOnlyList<string> Products { get; } = [Peer.Valkey.Name, Peer.Garnet.Name, "KvStore"];

    public static List<SummaryRow> RowsOf(IReadOnlyList<Figure> figures) =>
        [.. Workload.All.Select(workload => RowOf(workload, figures)).OfType<SummaryRow>()];

    public static string Table(IEnumerable<SummaryRow> rows)
    {
        var products = string.Join(" | ", Products);
        var text = new StringBuilder()
            .AppendLine($"| Workload | Redis or etcd | {products} | KvStore's CPU | KvStore's p99 |")
            .AppendLine("|---|--:|--:|--:|--:|--:|--:|");
        foreach (var row in rows)
        {
            var (mark, unit) = row.IsLowerBetter ? (" ↓", $" {row.Baseline.Unit}") : ("", "/s");
            var ratios = string.Concat(row.Ratios.Append(row.Cpu).Append(row.P99).Select(static r => $" {r:0.00} |"));
            text.AppendLine($"| {row.Label}{mark} | {Report.Short(row.Baseline.Median)}{unit} |{ratios}");
        }
        return text.AppendLine()
            .AppendLine("The other columns are ratios to Redis or etcd. Lower is better in rows with ↓, for CPU time")
            .AppendLine("per request, and for p99. P is the pipeline depth. For SET on three nodes, KvStore writes")
            .AppendLine("logs, and Redis and Valkey run as a primary with two replicas and no log.")
            .ToString();
    }

    private static SummaryRow? RowOf(Workload workload, IEnumerable<Figure> all)
    {
        var figures = all.Where(workload.Covers).Select(f => workload.IsP99 ? f.Detail(Figure.P99, "ms") : f).ToList();
        Figure? Of(Peer peer) => figures.Find(f => peer.Runs(f.Server));
        var ours = figures.Find(f => f.Server == workload.Ours);
        if (ours is null || (Of(Peer.Redis) ?? Of(Peer.Etcd)) is not { } baseline)
            return null;
        return new SummaryRow(
            workload.Label.Replace("{row}", ours.Row, StringComparison.Ordinal),
            baseline,
            [.. new[] { Of(Peer.Valkey), Of(Peer.Garnet), ours }.Select(f => f?.RatioTo(baseline).Median)],
            ours.RatioOf(Figure.Cpu, baseline),
            ours.RatioOf(Figure.P99, baseline));
    }
}
