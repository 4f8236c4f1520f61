namespace KvStore.Commands.Tests.Differential;

internal sealed class HyperLogLogGenerator(Random random) : CommandGenerator(random)
{
    public override Step Next() => Random.Next(40) switch
    {
        < 14 => new(["PFADD", Key(), .. Maybe(Several(4, Word))]),
        < 20 => new(["PFADD", Key(), .. Several(OneOf(20, 20, 1000), Element)]),
        < 30 => new(["PFCOUNT", .. Several(2, Key)]),
        < 33 => new(["PFMERGE", .. Several(3, Key)]),
        < 35 => new("PFDEBUG", "ENCODING", Key()),
        < 36 => new("PFDEBUG", "TODENSE", Key()),
        < 38 => new("DEL", Key()),
        _ => ReadAll(Key()),
    };

    // Everything after the header, where only Redis caches the count.
    public override Step ReadAll(string key) => new("GETRANGE", key, "16", "-1");

    private string Element() => new string('e', Random.Next(20)) + Number(0, 1_000_000);
}
