namespace KvStore.Simulator.Linearizability.Models;

/// <summary>
/// A sketch or time series that is exact: a multiset of items. Each item is one digit, and the state is their sorted
/// text, or null for a missing key. Commands and replies are text.
/// </summary>
internal readonly struct TallyModel : IModel<string?, string, string>
{
    /// <summary>Stands for each type's error that the key exists, or does not.</summary>
    public const string Refused = "refused";

    public string? Initial => null;

    public string Step(string? state, string input, out string? next)
    {
        var words = input.Split(' ');
        var (item, items) = (words is [_, _, [var digit], ..] ? digit : ' ', state ?? "");
        var count = items.AsSpan().Count(item);
        (var reply, next) = words[0] switch
        {
            "FLUSHALL" or "FLUSHDB" => ("OK", null),
            "DEL" => (state is null ? "0" : "1", null),
            "CMS.INITBYDIM" or "TOPK.RESERVE" or "TDIGEST.CREATE" => (state is null ? "OK" : Refused, items),
            "CF.ADD" => ("1", With(items, item)),
            "CF.COUNT" => ($"{count}", state),
            "TS.ADD" => ($"{item}", With(items, item)),
            _ when state is null => (Refused, null),
            "CF.DEL" => count == 0 ? ("0", state) : ("1", items.Remove(items.AsSpan().IndexOf(item), 1)),
            "CMS.INCRBY" => ($"[{count + 1}]", With(items, item)),
            "TOPK.INCRBY" => ("[(nil)]", With(items, item)),
            "CMS.QUERY" or "TOPK.COUNT" => ($"[{count}]", state),
            "TDIGEST.ADD" => ("OK", With(items, item, times: words.Length - 2)),
            "TDIGEST.MIN" => (items is [var least, ..] ? $"{least}" : "nan", state),
            "TDIGEST.MAX" => (items is [.., var greatest] ? $"{greatest}" : "nan", state),
            "TDIGEST.RANK" => ($"[{(items.Length > 0 ? items.Length : -2)}]", state),
            "TS.DEL" => ($"{Math.Min(count, 1)}", string.Concat(items.Where(other => other != item))),
            "TS.GET" => (Samples(items).LastOrDefault("[]"), state),
            "TS.RANGE" => ($"[{string.Join(", ", Samples(items))}]", (string?)state),
            _ => throw new ArgumentException($"The model has no command {words[0]}.", nameof(input)),
        };
        return reply;
    }

    public bool IsObservation(string input, string output) => output == Refused || IsRead(input.Split(' ')[0]);

    public static bool IsRead(string command) => command is "CF.COUNT" or "CMS.QUERY" or "TOPK.COUNT"
        or "TDIGEST.MIN" or "TDIGEST.MAX" or "TDIGEST.RANK" or "TS.GET" or "TS.RANGE";

    private static string With(string items, char item, int times = 1) =>
        string.Concat(items.Concat(Enumerable.Repeat(item, times)).Order());

    private static IEnumerable<string> Samples(string items) =>
        items.CountBy(static item => item).Select(static sample => $"[{sample.Key}, {sample.Value}]");
}
