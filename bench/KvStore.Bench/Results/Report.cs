using System.Globalization;
using System.Text;

namespace KvStore.Bench.Results;

/// <summary>Writes figures as Markdown tables.</summary>
internal static class Report
{
    /// <summary>One table: a line for every server of every row, its ratio to the first of the row.</summary>
    public static string Table(IReadOnlyList<Figure> figures)
    {
        var text = new StringBuilder();
        var columns = figures[0].Details.Keys.ToArray();
        var heads = string.Concat(columns.Select(static c => $" {c} |"));
        text.AppendLine(
            CultureInfo.InvariantCulture, $"| | | {figures[0].Unit} | × first (lowest–highest) |{heads}");
        text.AppendLine(
            CultureInfo.InvariantCulture, $"|---|---|---|---|{string.Concat(columns.Select(static _ => "---|"))}");
        foreach (var row in figures.GroupBy(static f => f.Row, StringComparer.Ordinal))
        {
            foreach (var figure in row)
            {
                var (ratio, low, high) = figure.RatioTo(row.First());
                var details = columns.Select(c => $" {Short(Figure.MedianOf(figure.Details[c]))} |");
                var compared = figure == row.First() ? "" : $"{ratio:0.00} ({low:0.00}–{high:0.00})";
                text.AppendLine(
                    CultureInfo.InvariantCulture,
                    $"| {row.Key} | {figure.Server} | {Short(figure.Median)} | {compared} |{string.Concat(details)}");
            }
        }
        return text.ToString();
    }

    public static string Short(double value) =>
        value >= 100
            ? value.ToString("N0", CultureInfo.InvariantCulture)
            : value.ToString("0.##", CultureInfo.InvariantCulture);
}
