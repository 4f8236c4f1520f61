using System.Globalization;
using KvStore.Crossing.Tests.Sites;

namespace KvStore.Crossing.Tests.Judging;

/// <summary>Makes the commands that read all of some keys in small replies, from what an oracle has of them.</summary>
internal static class KeyReads
{
    /// <summary>So many of the longest values have less than a megabyte.</summary>
    private const int PageMembers = 8;

    private const int PageBytes = 1 << 19;

    /// <summary>A string's length, or -1 for a HyperLogLog, whose bytes depend on the order of additions.</summary>
    private const string StringOutline =
        "return redis.call('GETRANGE', KEYS[1], 0, 3) == 'HYLL' and -1 or redis.call('STRLEN', KEYS[1])";

    public static IEnumerable<(string Key, string[] Command)> Of(Caller oracle, IReadOnlyList<string> keys)
    {
        var types = oracle.CallAll(keys.Select(static key => (string[])["TYPE", key]));
        var outlines = oracle.CallAll(keys.Select((key, at) => Outline(key, types[at].Text!)));
        for (var at = 0; at < keys.Count; at++)
        {
            var key = keys[at];
            yield return (key, ["TYPE", key]);
            yield return (key, ["PEXPIRETIME", key]);
            foreach (var command in Contents(key, types[at].Text!, outlines[at]))
                yield return (key, command);
        }
    }

    /// <summary>Whether two replies to one of these commands show the same data.</summary>
    public static bool AreSame(string[] command, RespValue ours, RespValue theirs) => command[0] == "ZRANGE"
        ? Replies.AreSame(WithExactScores(ours), WithExactScores(theirs))
        : Replies.AreSame(ours, theirs);

    // Redis's text of a score depends on the set's encoding: only a large set keeps the sign of -0.
    private static RespValue WithExactScores(RespValue range) => range with
    {
        Items = range.Items?.Select(static (item, at) => at % 2 == 0 ? item : item with { Text = Exact(item.Text!) })
            .ToList(),
    };

    private static string Exact(string score) => double.TryParse(score, CultureInfo.InvariantCulture, out var number)
        ? (number == 0 ? 0 : number).ToString("R", CultureInfo.InvariantCulture)
        : score;

    private static string[] Outline(string key, string type) => type switch
    {
        "string" => ["EVAL_RO", StringOutline, "1", key],
        "hash" => ["HKEYS", key],
        "set" => ["SMEMBERS", key],
        "list" => ["LLEN", key],
        "zset" => ["ZCARD", key],
        "stream" => ["XRANGE", key, "-", "+"],
        _ => ["TYPE", key],
    };

    private static IEnumerable<string[]> Contents(string key, string type, RespValue outline) => type switch
    {
        "none" => [],
        "string" when outline.Text == "-1" => [["PFCOUNT", key]],
        "string" => Ranges("GETRANGE", key, outline, PageBytes),
        "list" => Ranges("LRANGE", key, outline, PageMembers),
        "zset" => Ranges("ZRANGE", key, outline, PageMembers, "WITHSCORES"),
        "hash" => [["HLEN", key], .. Pages(outline).Select(page => (string[])["HMGET", key, .. page])],
        "set" => [["SCARD", key], .. Pages(outline).Select(page => (string[])["SMISMEMBER", key, .. page])],
        "stream" => [["XLEN", key], .. Pages(outline).Select(page => (string[])["XRANGE", key, page[0], page[^1]])],
        "ReJSON-RL" => [["JSON.GET", key]],
        "TSDB-TYPE" => [["TS.RANGE", key, "-", "+"]],
        _ => [ModuleSample.All.First(sample => sample.Type == type).Reading(key).Split(' ')],
    };

    // The last range reaches beyond the end, so that it also finds a value that is too long.
    private static IEnumerable<string[]> Ranges(
        string command, string key, RespValue length, int page, params string[] more)
    {
        for (var first = 0; first <= int.Parse(length.Text!, CultureInfo.InvariantCulture); first += page)
            yield return [command, key, $"{first}", $"{first + page - 1}", .. more];
    }

    private static IEnumerable<string[]> Pages(RespValue members) =>
        members.Items!.Select(static member => member.Texts.First()).Chunk(PageMembers);
}
