namespace KvStore.Simulator.Clients.Generators;

/// <summary>
/// Draws commands that copy or remove several members, and single writes that race them. As for
/// <see cref="CompoundCommands"/>, the invariants about entries judge them.
/// </summary>
internal static class BulkCommands
{
    private const int KeysPerType = 3;

    /// <summary>Four such names fill a page.</summary>
    private const int LongNameBytes = 900;

    public static string[] Draw(Ingredients from)
    {
        var type = "hszzlx"[from.Below(6)];
        var (key, other) = (Key(from, type), Key(from, from.Below(12) == 0 ? 'l' : type));
        var (one, two) = (Ingredients.Text(from.Below(4)), Ingredients.Text(from.Below(8)));
        return (type, from.Below(20)) switch
        {
            (_, < 2) => ["RENAME", key, other],
            (_, < 5) when key != other => ["COPY", key, other, "REPLACE"],
            (_, < 6) => from.Below(2) == 0 ? ["PEXPIRE", key, from.Milliseconds()] : ["PERSIST", key],
            ('h', 6) => ["HPEXPIRE", key, from.Milliseconds(), "FIELDS", "1", Name(from)],
            ('h', _) => ["HSET", key, Name(from), one, Name(from), two],
            ('s', < 9) => ["SPOP", key, "3"],
            ('s', _) => ["SADD", key, Name(from), Name(from), Name(from)],
            ('z', < 10) => ["ZREMRANGEBYSCORE", key, one, two],
            ('z', 10) => ["ZUNIONSTORE", key, "2", key, other],
            ('z', _) => ["ZADD", key, one, Name(from), two, Name(from), two, Name(from)],
            ('l', < 10) => ["LTRIM", key, one, two],
            ('l', 10) => ["LREM", key, "0", one],
            ('l', _) => [from.Below(2) == 0 ? "LPUSH" : "RPUSH", key, one, Name(from), one],
            (_, < 9) => ["XTRIM", key, "MAXLEN", one],
            _ => ["XADD", key, "*", "f", Name(from)],
        };
    }

    private static string Name(Ingredients from) => from.Below(16) is var number && number < 5
        ? Ingredients.Text(number).PadRight(LongNameBytes, '.')
        : Ingredients.Text(number);

    private static string Key(Ingredients from, char type) =>
        from.Tagged($"{CompoundCommands.Prefix}b{type}{Ingredients.Text(from.Below(KeysPerType))}");
}
