using System.Text.Json;
using Entry = KvStore.EndToEnd.Tests.Upgrade.ExpectedContents.Entry;

namespace KvStore.EndToEnd.Tests.Upgrade;

/// <summary>Reads the form of <c>expected.json</c> in which <c>keys</c> maps "database name" to a value.</summary>
internal static class KeyListing
{
    /// <summary>A filter or a count-min sketch is listed as its answers for 0, 7, 14 and so on, below 600.</summary>
    private static readonly string[] Items =
        [.. Enumerable.Range(0, 600).Where(static item => item % 7 == 0).Select(static item => $"{item}")];

    public static ExpectedContents Read(JsonElement root) => new(
        [.. root.GetProperty("keys").EnumerateObject().Select(EntryOf)],
        Absent: [],
        AclList: null,
        root.GetProperty("passwords").Deserialize<Dictionary<string, string>>()!,
        root.TryGetProperty("function", out var function) ? function.GetString() : null,
        root.TryGetProperty("index", out var index) ? index.GetString() : null,
        root.TryGetProperty("moment", out var moment) ? moment.GetString() : null)
    {
        Flags = root.TryGetProperty("local", out var local) ? [.. Flatten(local).SkipWhile(IsNoSetting)] : [],
    };

    private static bool IsNoSetting(string word) => word != "--set";

    private static Entry EntryOf(JsonProperty listed)
    {
        var (name, value) = (listed.Name.Split(' ', 2), listed.Value.GetProperty("value"));
        var entry = new Entry(
            int.Parse(name[0]),
            name[1],
            listed.Value.GetProperty("type").GetString()!,
            listed.Value.GetProperty("expires_at_ms").GetInt64());
        Entry ReadBy(params string[] command) => entry with { Reads = [new(command, [.. Flatten(value)])] };
        return entry.Type switch
        {
            "string" => entry with { Value = value.GetString() },
            "hash" => entry with
            {
                Fields = value.Deserialize<Dictionary<string, string>>(),
                FieldDeadlines = listed.Value.TryGetProperty("field_deadlines", out var ms) ? [.. Flatten(ms)] : null,
            },
            "ReJSON-RL" => ReadBy("JSON.GET", entry.Key),
            "MBbloom--" => ReadBy(["BF.MEXISTS", entry.Key, .. Items]),
            "MBbloomCF" => ReadBy(["CF.MEXISTS", entry.Key, .. Items]),
            "CMSk-TYPE" => ReadBy(["CMS.QUERY", entry.Key, .. Items]),
            "TopK-TYPE" => ReadBy("TOPK.LIST", entry.Key, "WITHCOUNT"),
            "TDIS-TYPE" => ReadBy("TDIGEST.QUANTILE", entry.Key, "0", "0.5", "0.9", "1"),
            "TSDB-TYPE" => entry with
            {
                // The listing has RESP2's form of the values, such as 5E-1.
                Reads = [new(["TS.RANGE", entry.Key, "-", "+"], [.. Flatten(value).Select(AsInResp3)])],
                Series = [.. Flatten(listed.Value.GetProperty("series"))],
            },
            "list" => ReadBy("LRANGE", entry.Key, "0", "-1"),
            "set" => ReadBy("SMEMBERS", entry.Key),
            "zset" => ReadBy("ZRANGE", entry.Key, "0", "-1", "WITHSCORES"),
            "stream" => ReadBy("XRANGE", entry.Key, "-", "+") with
            {
                Groups = [.. Flatten(listed.Value.GetProperty("groups"))],
            },
            _ => throw new InvalidDataException($"'{listed.Name}' has the unknown type {entry.Type}"),
        };
    }

    private static string AsInResp3(string number) => $"{double.Parse(number)}";

    private static IEnumerable<string> Flatten(JsonElement value) =>
        value.ValueKind == JsonValueKind.Array ? value.EnumerateArray().SelectMany(Flatten) : [value.ToString()];
}
