using KvStore.Core.Binary;
using KvStore.Core.Storage;

namespace KvStore.Protocol.Peer;

/// <summary>
/// The keys of each database in a heartbeat.
/// <code>
/// counts = count:1 { keys:8 expiring:8 }               databases 0, 1 and so on, of the first 16
///        | FF count:2 { database keys:8 expiring:8 }   once a later one has keys
/// </code>
/// </summary>
internal static class DatabaseCountsFormat
{
    private const byte Numbered = 0xFF;

    /// <summary>Writes the databases that have keys, which are in ascending order.</summary>
    public static void Write(ByteWriter to, IReadOnlyList<DatabaseCounts> used)
    {
        var end = used.Count == 0 ? 0 : used[^1].Database + 1;
        var isNumbered = end > StorageKey.FirstDatabases;
        to.Byte(isNumbered ? Numbered : (byte)end);
        if (isNumbered)
            to.UInt16((ushort)used.Count);
        var written = isNumbered
            ? used
            : Enumerable.Range(0, end).Select(number => used.FirstOrDefault(counts => counts.Database == number));
        foreach (var counts in written)
        {
            if (isNumbered)
                to.Database(counts.Database);
            to.Int64(counts.Keys);
            to.Int64(counts.Expiring);
        }
    }

    public static DatabaseCounts[] Read(ref ByteReader from)
    {
        var first = from.Byte();
        var isNumbered = first == Numbered;
        var count = isNumbered ? from.UInt16() : first;
        if (count > (isNumbered ? StorageKey.MaxDatabases : StorageKey.FirstDatabases))
            throw from.Malformed("too many databases");
        List<DatabaseCounts> used = [];
        for (var at = 0; at < count; at++)
        {
            var database = isNumbered ? from.Database() : at;
            if (used.Count > 0 && database <= used[^1].Database)
                throw from.Malformed("databases out of order");
            var counts = new DatabaseCounts { Database = database, Keys = from.Number(), Expiring = from.Number() };
            if (counts.Keys > 0)
                used.Add(counts);
        }
        return [.. used];
    }
}
