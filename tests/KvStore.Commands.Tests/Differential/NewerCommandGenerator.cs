namespace KvStore.Commands.Tests.Differential;

/// <summary>The commands and options that strings, sorted sets and hashes have gained since Redis 7.0.</summary>
internal sealed class NewerCommandGenerator(Random random) : Redis8Generator(random)
{
    private const string DigestOfX = "eaf06c6480b2cd11";

    public override Step Next() => Random.Next(14) switch
    {
        0 or 1 => new(["SET", Key(), Value(), .. Options(), .. Maybe(Condition())]),
        // Redis sends two replies for GET with a malformed digest.
        2 => new(["SET", Key(), Value(), .. Condition(), "GET"]) { KeepsArguments = true },
        3 => new(["DELEX", Key(), .. Maybe(Condition())]),
        4 => new("DIGEST", Key()),
        5 => new(["MSETEX", "2", Key(), Value(), Key(), Value(), .. Options()])
        {
            // Redis publishes "expire" before "set" here. Valkey and KvStore keep the order that SET has.
            Replay = static (arguments, reply) => arguments.Contains("EXAT") ? new(arguments, reply) : null,
        },
        6 or 7 => new(["BITOP", OneOf("DIFF", "diff1", "ANDOR", "ONE"), Key(), .. Several(4, Key)]),
        8 => new("ZADD", OneOf("y", "z"), Number(-3, 3), Word()),
        9 => new([OneOf("ZRANK", "ZREVRANK"), OneOf("z", Key()), Word(), .. Maybe("WITHSCORE")]),
        10 => new Step(["HSCAN", Key(), "0", "NOVALUES", .. Maybe("MATCH", "[a-c]")]).ScanPage(),
        11 or 12 => new([
            OneOf("ZUNION", "ZINTER"), "2", "z", OneOf("y", Key()), .. Maybe("WEIGHTS", Number(1, 3), Number(-5, -4)),
            "AGGREGATE", "COUNT", "WITHSCORES"]) { KeepsArguments = true },
        _ => ReadAll(Key()),
    };

    public override Step ReadAll(string key) => new("GET", key);

    private string Value() => OneOf("x", Word());

    private string[] Condition() =>
        OneOf<string[]>([OneOf("IFEQ", "ifne"), Value()], [OneOf("IFDEQ", "IFDNE"), DigestOfX]);

    private string[] Options() => OneOf<string[]>([], [], ["NX"], ["XX"], ["KEEPTTL"], ["EXAT", "9000000000"]);
}
