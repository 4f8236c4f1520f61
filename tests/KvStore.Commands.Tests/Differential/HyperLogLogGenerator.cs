namespace KvStore.Commands.Tests.Differential;

/// <summary>
/// Compares counts, not bytes: where Redis splits a long run, and so when it turns dense, depends on the order of adds.
/// </summary>
internal sealed class HyperLogLogGenerator(Random random) : CommandGenerator(random)
{
    public override Step Next() => Random.Next(40) switch
    {
        < 14 => new(["PFADD", Key(), .. Maybe(Several(4, Word))]),
        < 20 => new(["PFADD", Key(), .. Several(OneOf(20, 20, 1000), Element)]),
        < 30 => new(["PFCOUNT", .. Several(2, Key)]),
        < 33 => new(["PFMERGE", .. Several(3, Key)]),
        < 34 => new Step("PFDEBUG", "ENCODING", Key()).Random(),
        < 35 => new Step("PFDEBUG", "TODENSE", Key()).Random(),
        < 38 => new("DEL", Key()),
        _ => ReadAll(Key()),
    };

    public override Step ReadAll(string key) => new("PFCOUNT", key);

    private string Element() => new string('e', Random.Next(20)) + Number(0, 1_000_000);
}
