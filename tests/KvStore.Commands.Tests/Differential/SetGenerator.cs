using System.Globalization;

namespace KvStore.Commands.Tests.Differential;

internal sealed class SetGenerator(Random random) : CommandGenerator(random)
{
    public override Step Next() => Random.Next(18) switch
    {
        < 5 => new(["SADD", Key(), .. Several(5, Member)]),
        5 => new(["SREM", Key(), .. Several(4, Member)]),
        6 => new("SISMEMBER", Key(), Member()),
        7 => new(["SMISMEMBER", Key(), .. Several(3, Member)]),
        8 => new("SCARD", Key()),
        9 => new("SMOVE", Key(), Key(), Member()),
        10 => new Step(["SPOP", Key(), .. Maybe(Number(-1, 6))]) { Replay = RemovePopped },
        11 => new Step(["SRANDMEMBER", Key(), .. Maybe(Number(-5, 9))]).Random(),
        12 => new Step(["SSCAN", Key(), "0", "COUNT", "1000", .. Maybe("MATCH", "[a-c1]*")]).ScanPage(),
        13 or 14 => new Step([OneOf("SINTER", "SUNION", "SDIFF"), .. Several(3, Key)]).Unordered(),
        15 => new([OneOf("SINTERSTORE", "SUNIONSTORE", "SDIFFSTORE"), Key(), .. Several(3, Key)]),
        16 => new(["SINTERCARD", OneOf("2", "2", Number(0, 3)), Key(), Key(), .. Maybe("LIMIT", Number(-1, 3))]),
        _ => ReadAll(Key()),
    };

    public override Step ReadAll(string key) => new Step("SMEMBERS", key).Unordered();

    private static Replay? RemovePopped(string[] arguments, RespValue reply) => reply.Texts.Count() is > 0 and var count
        ? new(["SREM", arguments[1], .. reply.Texts], new(':', count.ToString(CultureInfo.InvariantCulture)))
        : null;

    private string Member() => Random.Next(3) == 0 ? Word() : Number(-3, 12);
}
