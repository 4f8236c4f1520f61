namespace KvStore.Commands.Tests.Differential;

/// <summary>Commands on keys of any type, and writes that give a key another type than the family's.</summary>
internal sealed class KeyGenerator(Random random) : CommandGenerator(random)
{
    private static readonly string[] Junk = ["", "x", "-1", "0", "1", "2", "1.5", "9223372036854775808"];

    public override Step Next() => Random.Next(14) switch
    {
        0 or 1 or 2 => new(OneOf("DEL", "UNLINK"), Key()),
        3 => new(["EXISTS", .. Several(3, Key)]),
        4 => new(OneOf("RENAME", "RENAMENX"), Key(), Key()),
        5 => new(["COPY", Key(), Key(), .. Maybe("REPLACE")]),
        // The servers' clocks differ, so deadlines are absolute, and far in the future or past.
        6 or 7 => new(["EXPIREAT", Key(), "900000000" + Number(0, 9), .. Maybe(OneOf("NX", "XX", "GT", "LT"))]),
        8 => new("EXPIREAT", Key(), "1"),
        9 => new("PERSIST", Key()),
        10 => new("DBSIZE"),
        11 => new Step("KEYS", "*").Unordered(),
        12 => OneOf<Step>(new("SET", Key(), Word()), new("HSET", Key(), Word(), Word())),
        _ => OneOf<Step>(ReadAll(Key()), new("HLEN", Key())),
    };

    public override Step ReadAll(string key) => new("STRLEN", key);

    /// <summary>Removes, inserts or replaces one argument.</summary>
    public Step Damage(Step step)
    {
        var arguments = step.Arguments.ToList();
        var index = Random.Next(1, arguments.Count + 1);
        var kind = index == arguments.Count ? 0 : Random.Next(3);
        if (kind > 0)
            arguments.RemoveAt(index);
        if (kind < 2)
            arguments.Insert(index, OneOf(Junk));
        return step with { Arguments = [.. arguments] };
    }
}
