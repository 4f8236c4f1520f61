namespace KvStore.Commands.Execution;

/// <summary>A command's use of a key. These are the flags of Redis's key specifications.</summary>
[Flags]
internal enum KeyUse
{
    None = 0,

    // Each use has one of these four.
    ReadOnly = 1 << 0,
    ReadWrite = 1 << 1,
    Overwrite = 1 << 2,
    Remove = 1 << 3,

    /// <summary>It shows the key's data, so its user needs the permission to read.</summary>
    Access = 1 << 4,

    // With one of these three, its user needs the permission to write.
    Update = 1 << 5,
    Insert = 1 << 6,
    Delete = 1 << 7,

    /// <summary>It is a channel, which is routed as a key is.</summary>
    NotKey = 1 << 8,

    /// <summary>The other flags depend on the arguments.</summary>
    VariableFlags = 1 << 9,

    // The common uses.
    Inspects = ReadOnly,
    Reads = ReadOnly | Access,
    Changes = ReadWrite | Update,
    Adds = ReadWrite | Insert,
    Shrinks = ReadWrite | Delete,
    Replaces = Overwrite | Update,
    Creates = Overwrite | Insert,
    ReadsAndChanges = Changes | Access,
    Takes = Shrinks | Access,
}

/// <summary>How COMMAND INFO tells a client to find a movable key, unless a plain count of keys precedes it.</summary>
/// <param name="Keyword">The word before it; null if the keys follow their count.</param>
/// <param name="From">The first argument that may be that word.</param>
internal sealed record KeySearch(string? Keyword, int From = 0)
{
    /// <summary>True if the keys are the first half of the remaining arguments.</summary>
    public bool TakesHalf { get; init; }

    /// <summary>The distance between counted keys.</summary>
    public int Step { get; init; } = 1;

    public static KeySearch Streams(int from) => new("STREAMS", from) { TakesHalf = true };
}
