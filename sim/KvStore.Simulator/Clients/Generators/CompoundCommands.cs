namespace KvStore.Simulator.Clients.Generators;

/// <summary>
/// Draws commands that both delete and write, on keys of their own. Half of such a command loses data. Their values
/// move between keys, so only the invariants about entries judge them.
/// </summary>
internal static class CompoundCommands
{
    public const string Prefix = "compound:";

    /// <summary>Enough that some are written on one side of a partition only.</summary>
    private const int KeysPerType = 12;

    /// <summary>The first APPEND turns a string of this length into chunks.</summary>
    private const int LargeBytes = 2_100;

    public static bool Uses(string key) => key.StartsWith(Prefix, StringComparison.Ordinal);

    public static string[] Draw(Ingredients from)
    {
        var type = "slhjt"[from.Below(5)];
        var (key, other, value) = (Key(from, type), Key(from, type), Ingredients.Text(from.Below(1_000_000)));
        var field = "f" + Ingredients.Text(from.Below(3));
        return (type, from.Below(10)) switch
        {
            (_, 0) => ["DEL", key],
            (_, 1) => ["RENAME", key, other],
            (_, 2) when from.Below(4) == 0 => ["PEXPIRE", key, from.Milliseconds()],
            (_, 2) => ["PERSIST", key],
            ('s', 3) => ["SET", key, value.PadRight(LargeBytes, '.')],
            ('s', _) => ["APPEND", key, value],
            ('l', < 6) => ["LMOVE", key, other, "LEFT", "RIGHT"],
            ('l', _) => ["RPUSH", key, value],
            ('h', 3) => ["HPEXPIRE", key, from.Milliseconds(), "FIELDS", "1", field],
            ('h', 4) => ["HPERSIST", key, "FIELDS", "1", field],
            ('h', _) => ["HSET", key, field, value],
            ('j', < 6) => ["JSON.NUMINCRBY", key, "$.n", "1"],
            ('j', _) => ["JSON.SET", key, "$", $$"""{"n":{{value}}}"""],
            (_, < 5) => ["SUNIONSTORE", key, key, other],
            _ => ["SADD", key, field],
        };
    }

    private static string Key(Ingredients from, char type) =>
        from.Tagged($"{Prefix}{type}{Ingredients.Text(from.Below(KeysPerType))}");
}
