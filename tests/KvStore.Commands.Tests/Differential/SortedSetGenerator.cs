using System.Globalization;

namespace KvStore.Commands.Tests.Differential;

/// <summary>Everything on sorted sets but ranges by name, which need equal scores.</summary>
internal sealed class SortedSetGenerator(Random random) : CommandGenerator(random)
{
    private static readonly string[] OddScores =
    [
        "inf", "-inf", "+Infinity", "nan", "-0", "0.1", "-.5", "5.", "+3", "007", "1E3", "1e-5", "0.0001", "1e300",
        "-1e308", "1e309", "1e-400", "0e-400", "4.9e-324", "0x1.8p1", "0X.Ap-3", "0x1p-1075", "0x", "1e", ".", " 1",
        "1 ", "1\0", "9007199254740993", "99999999999999999", "1e20", "0x1.00000000000008000001",
    ];

    public override Step Next() => Lenient(NextStep());

    public override Step ReadAll(string key) => Lenient(new("ZRANGE", key, "0", "-1", "WITHSCORES"));

    // Redis's output depends on its encoding: a skiplist keeps the sign of -0, and its ZSCAN prints 17 digits.
    private static Step Lenient(Step step) =>
        step with { Normalize = reply => step.Normalize(Reprint(reply, step.Arguments[0] == "ZSCAN")) };

    private static RespValue Reprint(RespValue reply, bool isScan) => reply with
    {
        Items = reply.Items?.Select(item => Reprint(item, isScan)).ToList(),
        Text = reply.Text == "-0" ? "0" : isScan || reply.Text?.Length > 12 ? ByValue(reply.Text) : reply.Text,
    };

    // Redis's Grisu2 does not always find the shortest or the closest digits of a long number.
    private static string? ByValue(string? text) =>
        double.TryParse(text, CultureInfo.InvariantCulture, out var number)
            ? number.ToString("R", CultureInfo.InvariantCulture)
            : text;

    private Step NextStep() => Random.Next(24) switch
    {
        < 4 => new(["ZADD", Key(), .. SeveralGroups(5, () => [Score(), Word()])]),
        < 7 => new(["ZADD", Key(), .. Several(2, AddOption), .. SeveralGroups(2, () => [Score(), Word()])]),
        7 => new("ZINCRBY", Key(), Score(), Word()),
        8 => new([OneOf("ZREM", "ZMSCORE"), Key(), .. Several(3, Word)]),
        9 => new("ZSCORE", Key(), Word()),
        // These have an option since 7.2, so their bad arguments are compared with Redis 8.
        10 => new(OneOf("ZRANK", "ZREVRANK"), Key(), Word()) { KeepsArguments = true },
        11 => new([OneOf("ZRANGE", "ZREVRANGE"), Key(), Rank(), Rank(), .. Maybe("WITHSCORES")]),
        12 or 13 => new([OneOf("ZRANGEBYSCORE", "ZREVRANGEBYSCORE"), Key(), Bound(), Bound(), .. RangeOptions()]),
        14 or 15 => new([.. OneOf<string[]>(["ZRANGE"], ["ZRANGESTORE", Key()]), Key(), .. Range(), .. RangeOptions()]),
        16 => new(OneOf("ZCOUNT", "ZCOUNT", "ZREMRANGEBYSCORE"), Key(), Bound(), Bound()),
        17 => OneOf<Step>(new("ZREMRANGEBYRANK", Key(), Rank(), Rank()), new("ZCARD", Key())),
        18 or 19 => Pop(),
        20 or 21 or 22 => Combine(),
        _ => OneOf(
            new Step(["ZRANDMEMBER", Key(), .. Maybe([Number(-5, 5), .. Maybe("WITHSCORES")])]).Random(),
            new Step(["ZSCAN", Key(), "0", "COUNT", "1000", .. Maybe("MATCH", "[a-c]*")]).ScanPage(2),
            new(["SADD", Key(), .. Several(4, Word)])),
    };

    private string Score() => Random.Next(12) switch
    {
        0 => OneOf(OddScores),
        1 => (Random.NextDouble() * Math.Pow(10, Random.Next(-8, 22))).ToString(CultureInfo.InvariantCulture),
        _ => Number(-4, 4),
    };

    private string AddOption() => OneOf("NX", "XX", "GT", "lt", "CH", "INCR");

    private string Rank() => Random.Next(20) > 0 ? Number(-6, 6) : OneOf("9223372036854775807", "-9223372036854775808");

    private string Bound() => OneOf("", "(") + OneOf(Score(), Score(), "-inf", "+inf");

    private string[] Range() =>
        [.. OneOf<string[]>([Rank(), Rank()], [Bound(), Bound(), "BYSCORE"]), .. Maybe("REV")];

    private string[] RangeOptions() => [.. Maybe("LIMIT", Number(-1, 3), Number(-2, 4)), .. Maybe("WITHSCORES")];

    private Step Pop()
    {
        var keys = Several(3, Key);
        string[] multiple = [$"{keys.Length}", .. keys, OneOf("MIN", "max"), .. Maybe("COUNT", Number(0, 3))];
        return OneOf<Step>(
            new([OneOf("ZPOPMIN", "ZPOPMAX"), Key(), .. Maybe(Number(-1, 3))]),
            new(["ZMPOP", .. multiple]),
            new([OneOf("BZPOPMIN", "BZPOPMAX"), .. keys, "0"]) { InTransaction = true, KeepsArguments = true },
            new(["BZMPOP", "0.5", .. multiple]) { InTransaction = true, KeepsArguments = true });
    }

    private Step Combine()
    {
        var keys = Several(3, Key);
        var name = OneOf("ZUNION", "ZINTER", "ZDIFF");
        string[] options = name == "ZDIFF" && Random.Next(8) > 0 ? []
            : [.. Maybe(["WEIGHTS", .. keys.Select(_ => Score())]), .. Maybe("AGGREGATE", OneOf("SUM", "min", "MAX"))];
        return Random.Next(5) switch
        {
            0 => new(["ZINTERCARD", $"{keys.Length}", .. keys, .. Maybe("LIMIT", Number(-1, 3))]),
            1 or 2 => new([name, $"{keys.Length}", .. keys, .. options, .. Maybe("WITHSCORES")]),
            _ => new([name + "STORE", Key(), $"{keys.Length}", .. keys, .. options]),
        };
    }
}

/// <summary>Ranges by name, in sorted sets whose scores are all equal.</summary>
internal sealed class SortedSetNameGenerator(Random random) : CommandGenerator(random)
{
    public override Step Next() => Random.Next(10) switch
    {
        < 3 => new(["ZADD", Key(), .. SeveralGroups(6, () => ["3", Word()])]) { KeepsArguments = true },
        3 or 4 => new([OneOf("ZRANGEBYLEX", "ZREVRANGEBYLEX"), Key(), Bound(), Bound(), .. Limit()]),
        5 => new(["ZRANGE", Key(), Bound(), Bound(), "BYLEX", .. Maybe("REV"), .. Limit(), .. Maybe("WITHSCORES")]),
        6 => new(["ZRANGESTORE", Key(), Key(), Bound(), Bound(), .. Maybe("REV"), "BYLEX", .. Limit()]),
        7 or 8 => new("ZLEXCOUNT", Key(), Bound(), Bound()),
        _ => new("ZREMRANGEBYLEX", Key(), Bound(), Bound()),
    };

    public override Step ReadAll(string key) => new("ZRANGEBYLEX", key, "-", "+");

    private string Bound() => Random.Next(20) switch
    {
        0 => OneOf("+\0x", "-\0", "+a", "a"),
        < 7 => OneOf("-", "+"),
        _ => OneOf("[", "(") + Word(),
    };

    private string[] Limit() => Maybe("LIMIT", Number(-1, 3), Number(-2, 4));
}
