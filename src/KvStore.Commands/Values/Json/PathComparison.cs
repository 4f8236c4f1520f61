using System.Text;

namespace KvStore.Commands.Values.Json;

/// <summary>Tests the value <c>@</c> in the document <c>$</c>.</summary>
internal delegate bool PathFilter(JsonItem current, JsonItem root);

/// <summary>The values of a literal or a path in a filter.</summary>
internal delegate List<JsonItem> PathOperand(JsonItem current, JsonItem root);

/// <summary>The comparisons of filters. One holds if it does for any pair of its operands' values.</summary>
internal static class PathComparison
{
    /// <summary>Each comes before its prefixes.</summary>
    public static string[] Operators { get; } = ["==", "!=", "<=", ">=", "=~", "<", ">"];

    public static PathFilter Of(PathOperand left, string symbol, PathOperand right) => (current, root) =>
    {
        var others = right(current, root);
        return left(current, root).Exists(a => others.Exists(b => Holds(a, symbol, b))) != (symbol == "!=");
    };

    private static bool Holds(JsonItem a, string symbol, JsonItem b)
    {
        a.Budget.Spend();
        return a.Kind == b.Kind && symbol switch
        {
            "=~" => a.Kind == JsonKind.String
                && a.Budget.IsMatch(Encoding.UTF8.GetString(a.Unquote()), Encoding.UTF8.GetString(b.Unquote())),
            "<" => Compare(a, b) < 0,
            "<=" => Compare(a, b) <= 0,
            ">" => Compare(a, b) > 0,
            ">=" => Compare(a, b) >= 0,
            _ => a.Kind == JsonKind.Number ? Compare(a, b) == 0 : a.IsEqualTo(b),
        };
    }

    private static int? Compare(JsonItem a, JsonItem b) => a.Kind switch
    {
        JsonKind.Number => JsonNumber.Compare(a.Number, b.Number),
        JsonKind.String => a.Unquote().SequenceCompareTo(b.Unquote()),
        JsonKind.Boolean or JsonKind.Null => a.Text.Span.SequenceCompareTo(b.Text.Span),
        _ => null,
    };
}
