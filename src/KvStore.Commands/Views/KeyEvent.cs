using Classes = KvStore.Commands.Views.KeyspaceEventClasses;

namespace KvStore.Commands.Views;

/// <summary>One event of a key: its name, and what it is about.</summary>
internal readonly record struct KeyEvent(Classes Class, string Name)
{
    public static KeyEvent Set { get; } = new(Classes.Strings, "set");

    public static KeyEvent Delete { get; } = new(Classes.Generic, "del");

    public static KeyEvent Expire { get; } = new(Classes.Generic, "expire");

    public static KeyEvent Persist { get; } = new(Classes.Generic, "persist");

    public static KeyEvent Expired { get; } = new(Classes.Expired, "expired");

    public static KeyEvent FieldExpire { get; } = new(Classes.Hashes, "hexpire");

    public static KeyEvent FieldPersist { get; } = new(Classes.Hashes, "hpersist");

    public static KeyEvent FieldExpired { get; } = new(Classes.Hashes, "hexpired");

    public static KeyEvent Evicted { get; } = new(Classes.Evicted, "evicted");

    public static KeyEvent Miss { get; } = new(Classes.Misses, "keymiss");

    public static KeyEvent New { get; } = new(Classes.New, "new");

    /// <summary>Whether members were removed. If they were the last ones, <see cref="Delete"/> follows.</summary>
    public bool RemovesMembers { get; init; }
}

/// <summary>What Redis says of the keys that a command has changed.</summary>
/// <param name="Written">Of a key that has a value now; null for nothing.</param>
/// <param name="Removed">Of a key that lost its value, or members; null for nothing.</param>
internal sealed record CommandEvents(KeyEvent? Written, KeyEvent? Removed)
{
    /// <summary>Of a key that was written without an expiry, where that is another event.</summary>
    public KeyEvent? WrittenWithoutExpiry { get; init; }

    /// <summary>
    /// Whether one more event says that the key got an expiry: it did if it has one, and the command kept none.
    /// </summary>
    public bool SetsExpiry { get; init; }

    /// <summary>
    /// Whether it takes a key from one name to another: first the one that is gone, then the new one.
    /// </summary>
    public bool Moves { get; init; }

    /// <summary>
    /// The commands on strings and on keys of any type, by name. A type of collection adds its own. Any other command
    /// gets the events that a peer's write gets.
    /// </summary>
    public static IReadOnlyDictionary<string, CommandEvents> Common { get; } = Table();

    private static Dictionary<string, CommandEvents> Table()
    {
        var table = new Dictionary<string, CommandEvents>(StringComparer.Ordinal)
        {
            ["getex"] = new(KeyEvent.Expire, KeyEvent.Delete)
            {
                WrittenWithoutExpiry = KeyEvent.Persist,
            },
            ["bitfield"] = new(new(Classes.Strings, "setbit"), KeyEvent.Delete),
            ["flushall"] = new(null, null),
            ["flushdb"] = new(null, null),
            ["swapdb"] = new(null, null),
            ["pfdebug"] = new(null, null),
            ["copy"] = new(new(Classes.Generic, "copy_to"), null) { Moves = true },
            ["move"] = new(new(Classes.Generic, "move_to"), new(Classes.Generic, "move_from")) { Moves = true },
        };
        foreach (var name in (string[])["rename", "renamenx"])
            table[name] = new(new(Classes.Generic, "rename_to"), new(Classes.Generic, "rename_from")) { Moves = true };
        foreach (var name in (string[])["set", "setex", "psetex", "msetex"])
            table[name] = new(KeyEvent.Set, KeyEvent.Delete) { SetsExpiry = true };
        foreach (var name in (string[])["expire", "pexpire", "expireat", "pexpireat"])
            table[name] = new(KeyEvent.Expire, KeyEvent.Delete);
        foreach (var name in (string[])["incr", "decr", "incrby", "decrby"])
            table[name] = new(new(Classes.Strings, "incrby"), KeyEvent.Delete);
        foreach (var name in (string[])["append", "setrange", "incrbyfloat", "setbit"])
            table[name] = new(new(Classes.Strings, name), KeyEvent.Delete);
        foreach (var name in (string[])["pfadd", "pfmerge"])
            table[name] = new(new(Classes.Strings, "pfadd"), KeyEvent.Delete);
        foreach (var name in (string[])["persist", "restore"])
            table[name] = new(new(Classes.Generic, name), KeyEvent.Delete);
        table["restore-asking"] = table["restore"];
        return table;
    }
}
