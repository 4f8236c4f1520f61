namespace KvStore.Commands.Tests.Differential;

internal sealed class ListGenerator(Random random) : CommandGenerator(random)
{
    public override Step Next() => Random.Next(22) switch
    {
        < 5 => new([OneOf("LPUSH", "RPUSH"), Key(), .. Several(5, Word)]),
        5 => new([OneOf("LPUSHX", "RPUSHX"), Key(), .. Several(2, Word)]),
        6 or 7 => new([OneOf("LPOP", "RPOP"), Key(), .. Maybe(Number(-1, 4))]),
        8 => new(["LMPOP", .. MultiPop()]),
        9 => new("LMOVE", Key(), Key(), End(), End()),
        10 => new("RPOPLPUSH", Key(), Key()),
        11 or 12 => new("LINSERT", Key(), OneOf("BEFORE", "after"), Word(), Word()),
        13 => new("LSET", Key(), Index(), Word()),
        14 => new("LREM", Key(), Number(-2, 2), Word()),
        15 => new("LTRIM", Key(), Index(), Index()),
        16 => new("LINDEX", Key(), Index()),
        17 => new("LRANGE", Key(), Index(), Index()),
        18 => new(
            ["LPOS", Key(), Word(), .. Option("RANK", -3, 3), .. Option("COUNT", 0, 3), .. Option("MAXLEN", 0, 6)]),
        19 or 20 => Blocking() with { InTransaction = true },
        _ => OneOf(new("LLEN", Key()), ReadAll(Key())),
    };

    public override Step ReadAll(string key) => new("LRANGE", key, "0", "-1");

    private Step Blocking() => Random.Next(4) switch
    {
        0 => new([OneOf("BLPOP", "BRPOP"), .. Several(3, Key), Timeout()]),
        1 => new(["BLMPOP", Timeout(), .. MultiPop()]),
        2 => new("BLMOVE", Key(), Key(), End(), End(), Timeout()),
        _ => new("BRPOPLPUSH", Key(), Key(), Timeout()),
    };

    private string[] MultiPop()
    {
        var keys = Several(3, Key);
        return [Number(keys.Length, keys.Length), .. keys, End(), .. Option("COUNT", 0, 4)];
    }

    private string[] Option(string name, int min, int max) => Maybe(name, Number(min, max));

    private string End() => OneOf("LEFT", "right");

    private string Timeout() => OneOf("0", "0.5", "3");

    private string Index() =>
        Random.Next(10) > 0 ? Number(-8, 8) : OneOf("-9223372036854775808", "9223372036854775807");
}
