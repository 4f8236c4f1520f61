using KvStore.Core.Storage;

namespace KvStore.Migration.Import.Records;

/// <summary>The database, name and expiry time of a record.</summary>
internal readonly ref struct RecordKey(int database, ReadOnlySpan<byte> name, long? expiresAtMs = null)
{
    public int Database { get; } = database;

    public ReadOnlySpan<byte> Name { get; } = name;

    /// <summary>Unix time in milliseconds; null if the key does not expire.</summary>
    public long? ExpiresAtMs { get; } = expiresAtMs;

    /// <summary>Redis saves it in an RDB file under an LRU or LFU policy.</summary>
    public PastUse Use { get; init; }
}

/// <summary>The types other than string.</summary>
internal enum CollectionKind
{
    Hash,
    List,
    Set,
    SortedSet,
    Stream,

    /// <summary>A string that is too long for one command. Its items are its parts.</summary>
    String,
}
