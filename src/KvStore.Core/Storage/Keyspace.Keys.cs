using System.Runtime.InteropServices;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <summary>How many keys of a database clients see; expired ones count until they are found.</summary>
[StructLayout(LayoutKind.Auto)]
public record struct DatabaseCounts
{
    /// <summary>Keys of any type: a hash is one, however many fields it has.</summary>
    public long Keys { get; set; }

    /// <summary>Those with an expiry.</summary>
    public long Expiring { get; set; }
}

/// <summary>Receives the keys of a database from a walk. It must not change the keyspace meanwhile.</summary>
public interface IKeyVisitor
{
    /// <summary>Called once for each key that clients see, as they gave it; the span is good during the call.</summary>
    /// <param name="key">The key.</param>
    /// <param name="isHash">Whether it has fields instead of a value.</param>
    void Visit(ReadOnlySpan<byte> key, bool isHash);
}

/// <content>
/// What clients see of the entries: 16 databases of keys, and hashes. The entry of a key, a string or a deletion,
/// covers the older fields of the hash that it replaced: these are absent and do not come back, in whatever order they
/// arrive.
/// </content>
public sealed unsafe partial class Keyspace
{
    /// <summary>
    /// A walk over keys may pass this many buckets, whatever its budget: the fields of a large hash, or the keys of
    /// other databases, lie between. They take well under a millisecond.
    /// </summary>
    private const long MinBucketsOfKeys = 4_096;

    /// <summary>What clients see of a database.</summary>
    /// <param name="database">From 0 to 15.</param>
    public DatabaseCounts CountsOf(int database)
    {
        var sum = default(DatabaseCounts);
        foreach (var partition in _partitions)
        {
            var part = partition.Databases[database];
            (sum.Keys, sum.Expiring) = (sum.Keys + part.Keys, sum.Expiring + part.Expiring);
        }
        return sum;
    }

    /// <summary>True when clients see a hash under a key.</summary>
    /// <param name="key">The storage key of the hash.</param>
    /// <param name="nowMs">Unix milliseconds.</param>
    public bool IsHash(ReadOnlySpan<byte> key, long nowMs)
    {
        var partition = PartitionOf(Slot.Of(key));
        var record = partition.FindAny(key, ByteHash.Of(key, _seed));
        return record != null && partition.HasLiveField(record, nowMs);
    }

    /// <summary>
    /// The latest version that conflicts with an entry of this storage key: its own entry or tombstone, the flush
    /// version, for a field the entry of its key, and for a key the fields that a write to it would remove.
    /// </summary>
    public VersionStamp NewestVersion(ReadOnlySpan<byte> name)
    {
        var partition = PartitionOf(Slot.Of(name));
        var record = partition.FindAny(name, ByteHash.Of(name, _seed));
        // An entry that is here is later than anything that covers it.
        var newest = record != null ? partition.NewestVersion(record)
            : StorageKey.IsField(name) ? partition.CoveringVersion(name)
            : VersionStamp.None;
        return newest > FlushVersion ? newest : FlushVersion;
    }

    /// <summary>When a hash expires, in Unix milliseconds; 0 for never.</summary>
    /// <param name="key">The storage key of the hash.</param>
    public long ExpiryOfHash(ReadOnlySpan<byte> key)
    {
        var partition = PartitionOf(Slot.Of(key));
        var record = partition.FindAny(key, ByteHash.Of(key, _seed));
        return record == null || !record->IsHash ? 0 : partition.ExpiryOf(record);
    }

    /// <summary>
    /// How many fields of a hash have a value. Expired ones count until they are found, as <paramref name="expiring"/>.
    /// </summary>
    public int CountFields(ReadOnlySpan<byte> key, out int expiring)
    {
        expiring = 0;
        var record = PartitionOf(Slot.Of(key)).FindAny(key, ByteHash.Of(key, _seed));
        if (record == null || !record->IsHash)
            return 0;
        var links = Record.Links(record);
        expiring = links.Expiring;
        return links.Live;
    }

    /// <summary>
    /// Shows the fields of a hash that have a value, by their names and in the order in which they came. Those that
    /// have expired become tombstones then.
    /// </summary>
    /// <param name="key">The storage key of the hash.</param>
    /// <param name="nowMs">Unix milliseconds.</param>
    /// <param name="visitor">Must not change the keyspace.</param>
    /// <returns>How many were found to have expired.</returns>
    public int VisitFields<TVisitor>(ReadOnlySpan<byte> key, long nowMs, ref TVisitor visitor)
        where TVisitor : IEntryVisitor, allows ref struct
    {
        var partition = PartitionOf(Slot.Of(key));
        var record = partition.FindAny(key, ByteHash.Of(key, _seed));
        if (record == null || !record->IsHash || partition.VisitFields(record, nowMs, ref visitor))
            return 0;
        return partition.ExpireFields(record, nowMs);
    }

    /// <summary>Turns the fields of a hash that have expired into tombstones of the same version; how many.</summary>
    /// <param name="key">The storage key of the hash.</param>
    /// <param name="nowMs">Unix milliseconds.</param>
    public int ExpireFields(ReadOnlySpan<byte> key, long nowMs)
    {
        var partition = PartitionOf(Slot.Of(key));
        return partition.ExpireFields(partition.FindAny(key, ByteHash.Of(key, _seed)), nowMs);
    }

    /// <summary>
    /// As <see cref="Scan"/>, for the keys of a database that clients see. What else it passes does not count.
    /// </summary>
    public ulong ScanKeys<TVisitor>(ulong cursor, int budget, int database, long nowMs, ref TVisitor visitor)
        where TVisitor : IKeyVisitor, allows ref struct
    {
        var buckets = Math.Max(Math.Max(budget, 1) * BucketsPerEntry, MinBucketsOfKeys);
        var partition = (int)(cursor & (Partitions - 1));
        var within = cursor >> PartitionBits;
        while (budget > 0 && buckets-- > 0)
        {
            var shown = 0;
            within = _partitions[partition].Databases[database].Keys == 0
                ? 0
                : _partitions[partition].VisitKeys(within, database, nowMs, ref visitor, out shown);
            budget -= shown;
            if (within == 0 && ++partition == Partitions)
                return 0;
        }
        return (within << PartitionBits) | (uint)partition;
    }

    /// <summary>Whether a new field is older than what its key was given since.</summary>
    /// <param name="partition">Where both are.</param>
    /// <param name="key">The storage key of the field, or any other.</param>
    /// <param name="version">Of the field.</param>
    /// <param name="covering">The version of what the hash's key itself has; None where it has nothing.</param>
    private static bool IsCovered(
        Partition partition, ReadOnlySpan<byte> key, VersionStamp version, out VersionStamp covering)
    {
        covering = StorageKey.IsField(key) ? partition.CoveringVersion(key) : VersionStamp.None;
        return version <= covering;
    }
}
