namespace KvStore.Commands.Tests.Differential;

/// <summary>
/// Avoids the orders that Redis leaves open: ties of ALPHA with BY, and a set that is neither sorted nor stored.
/// </summary>
internal sealed class SortGenerator(Random random) : CommandGenerator(random)
{
    public override bool ExchangesDumps => false;

    public override Step Next() => Random.Next(20) switch
    {
        < 3 => new([OneOf("RPUSH", "SADD"), Key(), .. Several(4, Element)]),
        3 => new("ZADD", Key(), Number(0, 3), Element(), Number(0, 3), Element()),
        4 => new("SET", $"w{Element()}", Weight()),
        5 => new("HSET", $"h{Element()}x", "f", Weight()),
        6 => new("DEL", Key()),
        7 => new("RPUSH", "list", Element()),
        8 => new("ZADD", "zset", Number(0, 3), Element()),
        9 => new(["SORT", OneOf("list", "zset"), "BY", "nosort", .. Options()]) { KeepsArguments = true },
        10 => new(["SORT", Key(), "BY", "nosort", .. Options(), "STORE", Key()]) { KeepsArguments = true },
        < 14 => new([Command(), Key(), "BY", Pattern(), .. Options()]) { KeepsArguments = true },
        < 17 => new([Command(), Key(), .. Options(), .. Maybe("ALPHA")]),
        _ => new([Command(), Key(), .. Maybe("ALPHA"), .. Options(), "STORE", Key()]),
    };

    public override Step ReadAll(string key) => new("LRANGE", key, "0", "-1");

    private string Command() => OneOf("SORT", "SORT", "SORT_RO");

    private string Element() => Random.Next(12) > 0 ? Number(-2, 11) : OneOf("a", "B", "", "1.0", " 3", "inf");

    private string Weight() => Random.Next(20) > 0 ? Number(-3, 3) : OneOf("x", "", "0x10", "1e2", "nan", "2 ");

    private string Pattern() => OneOf("w*", "w*", "h*x->f", "h*x", "w*->f", "w*->", "**", "k*");

    private string[] Options() =>
    [
        .. Maybe("LIMIT", Number(-1, 4), Number(-2, 5)),
        .. Maybe(SeveralGroups(2, () => ["GET", OneOf(Pattern(), Pattern(), "#", "w1")])),
        .. Maybe(OneOf("ASC", "DESC", "desc")),
    ];
}
