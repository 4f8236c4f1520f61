using System.Globalization;
using KvStore.Commands.Tests.Confinement;
using KvStore.Commands.Tests.Races;

namespace KvStore.Commands.Tests.Sweep;

/// <summary>Turns a valid call into those that ask for much with little.</summary>
internal static class ExtremeCalls
{
    /// <summary>With <see cref="Members"/>, it makes a product far beyond the limit of steps.</summary>
    public const int Repeats = 20_000;

    private const int Members = 1_500;

    /// <summary>The most words that a syntax repeats together, as in BITFIELD's SET.</summary>
    private const int LongestRepeat = 4;

    /// <summary>The largest numbers often fail a check that slightly smaller ones pass.</summary>
    private static readonly string[] Numbers =
    [
        "100000", "30000000", "-30000000", "536870000", "2147483647", "4294967000", "9223372036854775807",
        "-9223372036854775807", "1e-300", "0.9999999",
    ];

    /// <summary>Adds to the samples' key K: a little data that lies far apart.</summary>
    private static readonly Dictionary<string, string> Gaps = new(StringComparer.Ordinal)
    {
        ["string"] = "SETRANGE K 60000000 x; SET O x",
        ["bitmap"] = "SETBIT K 800000000 1",
        ["time series"] = "TS.ADD K 10000000 1",
    };

    /// <summary>Adds many members to the samples' keys.</summary>
    private static readonly Dictionary<string, string> Crowds = new(StringComparer.Ordinal)
    {
        ["hash"] = $"HSET K {Many("m# 1")}",
        ["list"] = $"RPUSH K {Many("#")}",
        ["set"] = $"SADD K {Many("#")}; SADD O {Many("#")}",
        ["sorted set"] = $"ZADD K {Many("1 m#")}; ZADD O {Many("1 m#")}",
        ["geo"] = $"GEOADD K {Many("14.# 38 m#")}",
        ["t-digest"] = $"TDIGEST.ADD K {Many("#")}",
        ["HyperLogLog"] = $"PFADD K {Many("#")}",
        ["JSON"] = $"JSON.ARRAPPEND K $.a {Many("[[#]]")}",
    };

    /// <summary>Calls that need several options at once, or a value that no guess finds.</summary>
    private static readonly (string Type, string Text)[] More =
    [
        ("time series", "TS.RANGE K - + AGGREGATION avg,twa 1 EMPTY"),
        ("time series", "TS.MRANGE - + AGGREGATION avg 1 EMPTY FILTER a=b GROUPBY a REDUCE max"),
        ("list", "SORT K BY nosort GET w*"),
        ("list", "SORT K BY nosort GET # STORE O"),
        ("bitmap", "BITOP NOT O K"),
        ("bitmap", "BITOP AND O K O"),
        ("bitmap", "BITOP ONE O K O"),
        ("bitmap", "BITFIELD K SET u8 0 1"),
        ("JSON", "JSON.GET K $..*..*..*"),
        ("JSON", $"JSON.GET K INDENT {new string('i', 20_000)}"),
        ("JSON", $"JSON.SET K $..* \"{new string('s', 20_000)}\""),
        ("JSON", $"JSON.ARRINSERT K $..* 0 \"{new string('s', 20_000)}\""),
        ("JSON", "JSON.ARRAPPEND K $..* 1"),
    ];

    /// <summary>The valid calls of every command, and a few more. Queries run outside the store's turn.</summary>
    public static IEnumerable<Call> Valid => ValidCalls.All.Where(static call => call.Spec.Group != "search").Concat(
        from more in More
        let move = new Move(more.Text)
        select new Call(move.Specs[0], more.Type, Call.Rename(move.Commands[0], "own:", more.Type)))
        .DistinctBy(static call => string.Join(' ', call.Words), StringComparer.OrdinalIgnoreCase);

    /// <summary>The commands that give a type's keys their values.</summary>
    public static string[][] SetupOf(string type, bool isCrowded)
    {
        var samples = Samples.ByType[type];
        var more = Gaps.GetValueOrDefault(type) ?? (isCrowded ? Crowds.GetValueOrDefault(type) : null);
        var text = $"FLUSHALL; {samples.Setup}; {samples.OtherSetup}; {more}";
        return Array.ConvertAll(Move.Parse(text), words => Call.Rename(words, "own:", type));
    }

    /// <summary>The call with each extreme number in place of each of its numbers.</summary>
    public static IEnumerable<string[]> WithNumbers(Call call) =>
        from at in Enumerable.Range(0, call.Words.Length)
        where double.TryParse(call.Words[at], CultureInfo.InvariantCulture, out _)
        from number in Numbers
        select (string[])[.. call.Words[..at], number, .. call.Words[(at + 1)..]];

    /// <summary>The ways to add so many copies of some adjacent arguments, and to raise a count before them.</summary>
    public static IEnumerable<(string Name, Func<int, string[]> Make)> WithRepeats(Call call)
    {
        if (!call.Spec.Syntax.Contains("...", StringComparison.Ordinal))
            yield break;
        var words = call.Words;
        for (var first = call.Spec.Name.Split('|').Length; first < words.Length; first++)
        {
            for (var length = 1; length <= LongestRepeat && first + length <= words.Length; length++)
            {
                var (start, end) = (first, first + length);
                var counts = Enumerable.Range(0, start).Where(at => int.TryParse(words[at], provider: null, out _));
                foreach (var count in counts.TakeLast(1).Prepend(-1))
                    yield return ($"{words[start]} {length}", copies => Repeat(words, start..end, count, copies));
            }
        }
    }

    private static string[] Repeat(string[] words, Range repeated, int countAt, int copies)
    {
        var added = Enumerable.Repeat(words[repeated], copies).SelectMany(static some => some);
        string[] all = [.. words[..repeated.End], .. added, .. words[repeated.End..]];
        if (countAt >= 0)
            all[countAt] = $"{int.Parse(words[countAt], provider: null) + copies}";
        return all;
    }

    private static string Many(string words) => string.Join(
        ' ', Enumerable.Range(1, Members).Select(i => words.Replace("#", $"{i}", StringComparison.Ordinal)));
}
