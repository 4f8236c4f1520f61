using System.Xml.Linq;

namespace KvStore.Bench.Results;

/// <summary>
/// Draws the summary as SVG. Bars start at 1 on a logarithmic axis, so that half and double look equally far.
/// </summary>
internal sealed class Plot
{
    private const int Width = 860;
    private const int LabelRight = 290;
    private const int AxisLeft = 335;
    private const int AxisRight = Width - 50;
    private const int Top = 88;
    private const int BarHeight = 12;
    private const int RowPadding = 5;
    private const string Ink = "#1f2328";

    private static readonly XNamespace Svg = "http://www.w3.org/2000/svg";

    // One for each product, from Okabe and Ito's palette for colour-blind readers.
    private static readonly string[] Colors = ["#e69f00", "#cc79a7", "#0072b2"];

    private readonly List<XElement> _shapes = [];

    // The ends of the axis, as powers of two.
    private readonly int _low;
    private readonly int _high;

    private Plot(IEnumerable<SummaryRow> rows)
    {
        var powers = rows.SelectMany(BarsOf).Select(static bar => Math.Log2(bar.Ratio)).Append(-1).Append(1).ToList();
        (_low, _high) = ((int)Math.Floor(powers.Min()), (int)Math.Ceiling(powers.Max()));
    }

    public static string Draw(IReadOnlyList<SummaryRow> rows)
    {
        var plot = new Plot(rows);
        var bottom = Top + rows.Sum(HeightOf);
        plot.Box(0, 0, Width, bottom + 12, "#ffffff");
        plot.DrawHeading();
        for (int i = 0, y = Top; i < rows.Count; y += HeightOf(rows[i++]))
        {
            if (i % 2 == 0)
                plot.Box(8, y, Width - 16, HeightOf(rows[i]), "#f3f5f7");
        }
        plot.DrawAxis(bottom);
        for (int i = 0, y = Top; i < rows.Count; y += HeightOf(rows[i++]))
            plot.DrawRow(rows[i], y);
        plot.Box(plot.XOf(1) - 0.75, Top - 4, 1.5, bottom - Top + 4, Ink);
        var root = Element(
            "svg", ("width", Width), ("height", bottom + 12), ("viewBox", $"0 0 {Width} {bottom + 12}"),
            ("font-family", "sans-serif"), ("fill", Ink));
        root.Add(plot._shapes);
        return $"{root}\n";
    }

    // A ratio that is not positive has no place on the axis; memory can shrink in a run at a tiny scale.
    private static IEnumerable<(int Product, double Ratio)> BarsOf(SummaryRow row) =>
        from bar in row.Ratios.Index()
        where bar.Item is > 0 and < double.PositiveInfinity
        select (bar.Index, row.IsLowerBetter ? 1 / bar.Item!.Value : bar.Item!.Value);

    private static int HeightOf(SummaryRow row) => (Math.Max(1, BarsOf(row).Count()) * BarHeight) + (2 * RowPadding);

    private static XElement Element(string name, params (string Name, object Value)[] attributes) => new(
        Svg + name,
        attributes.Select(static a => new XAttribute(a.Name, a.Value is double d ? Math.Round(d, 1) : a.Value)));

    private double XOf(double ratio) =>
        AxisLeft + ((Math.Log2(ratio) - _low) * (AxisRight - AxisLeft) / (_high - _low));

    private void DrawHeading()
    {
        Text(16, 26, "Compared with Redis: further right is better", size: 16);
        Text(16, 46, "Rows with ↓ are times or sizes, so their ratios are inverted: 2 means half as much.", size: 12);
        foreach (var (i, product) in Summary.Products.Index())
        {
            Box(16 + (i * 85), 65, 12, 12, Colors[i]);
            Text(33 + (i * 85), 75, product, size: 12);
        }
    }

    private void DrawAxis(int bottom)
    {
        for (var power = _low; power <= _high; power++)
        {
            var x = XOf(Math.Pow(2, power));
            Box(x - 0.5, Top - 4, 1, bottom - Top + 4, "#d0d7de");
            Text(x, Top - 10, power < 0 ? $"1/{1L << -power}" : $"{1L << power}", size: 12, "middle");
        }
    }

    private void DrawRow(SummaryRow row, int top)
    {
        Text(LabelRight, top + (HeightOf(row) / 2) + 4, row.Label + (row.IsLowerBetter ? " ↓" : ""), size: 12, "end");
        foreach (var (i, (product, ratio)) in BarsOf(row).Index())
        {
            var (x, y) = (XOf(ratio), top + RowPadding + (i * BarHeight));
            // A ratio near 1 still shows its colour.
            var length = Math.Max(3, Math.Abs(x - XOf(1)));
            var left = ratio < 1 ? XOf(1) - length : XOf(1);
            Box(left, y, length, BarHeight - 1, Colors[product]);
            var (labelX, anchor) = ratio < 1 ? (left - 4, "end") : (left + length + 4, "start");
            Text(labelX, y + 9.5, $"{ratio:0.00}", size: 11, anchor);
        }
    }

    private void Box(double x, double y, double width, double height, string color) =>
        _shapes.Add(Element("rect", ("x", x), ("y", y), ("width", width), ("height", height), ("fill", color)));

    private void Text(double x, double y, string text, int size, string anchor = "start")
    {
        var element = Element("text", ("x", x), ("y", y), ("font-size", size), ("text-anchor", anchor));
        element.Value = text;
        _shapes.Add(element);
    }
}
