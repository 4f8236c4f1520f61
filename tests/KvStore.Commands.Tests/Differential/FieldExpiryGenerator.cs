namespace KvStore.Commands.Tests.Differential;

/// <summary>The servers' clocks differ, so each deadline is either long past or an absolute time far ahead.</summary>
internal sealed class FieldExpiryGenerator(Random random) : Redis8Generator(random)
{
    public override bool ExchangesDumps => true;

    public override Step Next() => Random.Next(16) switch
    {
        < 3 => new(["HSET", Key(), .. SeveralGroups(4, () => [Word(), Number(0, 9)])]),
        // These have the arguments of Redis 8, and the errors of 7.4.
        3 => new(["HEXPIREAT", Key(), Second(), .. Condition(), .. Fields()]) { IgnoresErrorText = true },
        4 => new(["HPEXPIREAT", Key(), Second() + Number(100, 101), .. Fields(), .. Condition()])
        {
            IgnoresErrorText = true,
        },
        5 => new([OneOf("HEXPIRE", "HPEXPIRE"), Key(), "0", .. Condition(), .. Fields()]) { KeepsArguments = true },
        6 or 7 => new([OneOf("HEXPIRETIME", "HPEXPIRETIME"), Key(), .. Fields()]),
        8 => new([OneOf("HPERSIST", "HGETDEL"), Key(), .. Fields()]),
        9 => new(["HGETEX", Key(), .. Time("PERSIST"), .. Fields()]),
        < 13 => new(["HSETEX", Key(), .. Maybe(OneOf("FNX", "FXX")), .. Time("KEEPTTL"), .. Fields(width: 2)]),
        13 => new(OneOf("HINCRBY", "HDEL"), Key(), Word(), "1"),
        14 => new([OneOf("HTTL", "HPTTL"), Key(), "FIELDS", "1", "none"]) { KeepsArguments = true },
        _ => new Step("HVALS", Key()).Unordered(),
    };

    public override Step ReadAll(string key) =>
        new("HPEXPIRETIME", key, "FIELDS", "10", "a", "b", "c", "d", "e", "f", "ab", "B", "", "7");

    private string Second() => Random.Next(8) == 0 ? "1" : "400000000" + Number(0, 3);

    private string[] Condition() => Maybe(OneOf("NX", "XX", "GT", "LT"));

    private string[] Time(string keyword) =>
        OneOf<string[]>([], [keyword], ["EXAT", Second()], ["PXAT", Second() + "500"]);

    private string[] Fields(int width = 1)
    {
        var words = SeveralGroups(3, () => width == 1 ? [Word()] : [Word(), Number(0, 9)]);
        return ["FIELDS", $"{words.Length / width}", .. words];
    }
}
