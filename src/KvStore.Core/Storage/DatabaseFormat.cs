using KvStore.Core.Binary;

namespace KvStore.Core.Storage;

/// <summary>
/// The number of a database in a message or a stored item.
/// <code>
/// database = number:1 | FF number:2     the second form is for those after the first 16
/// </code>
/// </summary>
public static class DatabaseFormat
{
    private const byte Escape = 0xFF;

    /// <summary>Writes the number of a database.</summary>
    public static void Database(this ByteWriter to, int database)
    {
        to.Byte(database < StorageKey.FirstDatabases ? (byte)database : Escape);
        if (database >= StorageKey.FirstDatabases)
            to.UInt16((ushort)database);
    }

    /// <summary>Reads the number of a database.</summary>
    public static int Database(this ref ByteReader from) => from.Byte() switch
    {
        < StorageKey.FirstDatabases and var first => first,
        Escape when from.UInt16() is >= StorageKey.FirstDatabases and < StorageKey.MaxDatabases and var other => other,
        _ => throw from.Malformed("an unknown database"),
    };
}
