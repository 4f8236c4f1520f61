namespace KvStore.Commands.Tests.Differential;

internal sealed class HashGenerator(Random random) : CommandGenerator(random)
{
    public override Step Next() => Random.Next(14) switch
    {
        0 or 1 or 2 => new([OneOf("HSET", "HMSET"), Key(), .. SeveralGroups(3, () => [Word(), Value()])]),
        3 => new("HSETNX", Key(), Word(), Value()),
        4 => new(OneOf("HGET", "HEXISTS", "HSTRLEN"), Key(), Word()),
        5 => new(["HMGET", Key(), .. Several(3, Word)]),
        6 or 7 => new(["HDEL", Key(), .. Several(4, Word)]),
        8 => new("HINCRBY", Key(), Word(), OneOf(Number(-9, 9), "9223372036854775807")),
        9 => new("HINCRBYFLOAT", Key(), Word(), OneOf(Number(-9, 9), "0.25", "1e3")),
        10 => new Step(OneOf("HKEYS", "HVALS", "HLEN"), Key()).Unordered(),
        11 => new Step(["HRANDFIELD", Key(), .. Maybe([Number(-5, 5), .. Maybe("WITHVALUES")])]).Random(),
        12 => new Step(["HSCAN", Key(), "0", "COUNT", "1000", .. Maybe("MATCH", "[a-c]*")]).ScanPage(2),
        _ => ReadAll(Key()),
    };

    public override Step ReadAll(string key) => new Step("HGETALL", key).Unordered(2);

    private string Value() => OneOf(Word(), Number(-9, 9));
}
