namespace KvStore.Simulator.Clients.Generators;

/// <summary>
/// Draws commands that count a few items in cuckoo filters, count-min and top-k sketches, t-digests and time series.
/// With so few items, each of these answers exactly.
/// </summary>
internal static class ModuleCommands
{
    private const string Prefix = CompoundCommands.Prefix + "m";

    /// <summary>Clients move on to new keys, which keeps each history short and each filter far from full.</summary>
    private const int KeyLifeMs = 8_000;

    public static bool Uses(string key) => key.StartsWith(Prefix, StringComparison.Ordinal);

    public static string[] Draw(Ingredients from)
    {
        var type = "fcktx"[from.Below(5)];
        var key = from.Tagged($"{Prefix}{type}{Ingredients.Text(from.NowMs / KeyLifeMs)}");
        var item = Ingredients.Text(from.Below(4) + 1);
        return (type, from.Below(40)) switch
        {
            (_, 0) => ["DEL", key],
            ('f', < 14) => ["CF.ADD", key, item],
            ('f', < 26) => ["CF.DEL", key, item],
            ('f', _) => ["CF.COUNT", key, item],
            ('c', < 8) => ["CMS.INITBYDIM", key, "200", "2"],
            ('c', < 24) => ["CMS.INCRBY", key, item, "1"],
            ('c', _) => ["CMS.QUERY", key, item],
            ('k', < 8) => ["TOPK.RESERVE", key, "4", "100", "3", "0.9"],
            ('k', < 24) => ["TOPK.INCRBY", key, item, "1"],
            ('k', _) => ["TOPK.COUNT", key, item],
            // This digest merges its buffer after every few additions.
            ('t', < 8) => ["TDIGEST.CREATE", key, "COMPRESSION", "1"],
            ('t', < 24) => ["TDIGEST.ADD", key, item, item, item],
            ('t', < 32) => [from.Below(2) == 0 ? "TDIGEST.MIN" : "TDIGEST.MAX", key],
            ('t', _) => ["TDIGEST.RANK", key, "9"],
            (_, < 18) => ["TS.ADD", key, item, "1", "ON_DUPLICATE", "SUM"],
            (_, < 24) => ["TS.DEL", key, item, item],
            (_, < 30) => ["TS.GET", key],
            _ => ["TS.RANGE", key, "-", "+"],
        };
    }
}
