using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication;

/// <content>What the keyspace holds, for commands and for those that compare it.</content>
public sealed partial class Replica
{
    /// <summary>
    /// Finds the entry of a key that clients see: neither deleted nor expired. A read that finds it expired makes it a
    /// tombstone at once: a clock that is set back afterwards shows no client what another was told to be gone.
    /// </summary>
    public bool TryGet(ReadOnlySpan<byte> key, out EntryView entry) => _contents.TryGet(key, out entry);

    /// <summary>As <see cref="Keyspace.FetchAhead"/>: the storage key will be looked up soon.</summary>
    public void FetchAhead(ReadOnlySpan<byte> key) => _contents.Keyspace.FetchAhead(key);

    /// <summary>As <see cref="Keyspace.FetchRecordsAhead"/>.</summary>
    public void FetchRecordsAhead() => _contents.Keyspace.FetchRecordsAhead();

    /// <summary>
    /// As <see cref="TryGet(ReadOnlySpan{byte}, out EntryView)"/>, and says whether clients see a hash under the key.
    /// </summary>
    public bool TryGet(ReadOnlySpan<byte> key, out EntryView entry, out bool isHash) =>
        _contents.TryGet(key, out entry, out isHash);

    /// <summary>
    /// What a key costs, and since when it was not used: this does not use it. False when clients do not see it.
    /// </summary>
    /// <param name="key">The storage key.</param>
    /// <param name="samples">
    /// How many fields of a hash are looked at, from 1; the others are taken to be like them.
    /// </param>
    /// <param name="usage">What was found.</param>
    public bool TryMeasure(ReadOnlySpan<byte> key, int samples, out KeyUsage usage) =>
        _contents.TryMeasure(key, samples, out usage);

    /// <inheritdoc cref="Keyspace.NewestVersion"/>
    public VersionStamp NewestVersion(ReadOnlySpan<byte> name) => _contents.Keyspace.NewestVersion(name);

    /// <summary>When a hash expires, in Unix milliseconds; 0 for never.</summary>
    /// <param name="key">The storage key of the hash.</param>
    public long ExpiryOfHash(ReadOnlySpan<byte> key) => _contents.Keyspace.ExpiryOfHash(key);

    /// <summary>How many fields of a hash have a value; expired ones count until they are found.</summary>
    /// <param name="key">The storage key of the hash.</param>
    /// <param name="expiring">How many of them have an expiry.</param>
    public int CountFields(ReadOnlySpan<byte> key, out int expiring) =>
        _contents.Keyspace.CountFields(key, out expiring);

    /// <summary>Shows the fields of a hash that clients see, in the order in which they came here.</summary>
    /// <param name="key">The storage key of the hash.</param>
    /// <param name="visitor">Must not change the replica.</param>
    public void VisitFields<TVisitor>(ReadOnlySpan<byte> key, ref TVisitor visitor)
        where TVisitor : IEntryVisitor, allows ref struct =>
        _contents.VisitFields(key, ref visitor);

    /// <summary>How many keys of a database clients see; expired ones count until they are found.</summary>
    /// <param name="database">From 0 to 15.</param>
    public DatabaseCounts CountsOf(int database) => _contents.Keyspace.CountsOf(database);

    /// <summary>Walks over the keys of a database that clients see, as <see cref="Scan"/> over entries.</summary>
    /// <param name="cursor">0, or what the last call returned.</param>
    /// <param name="budget">About how many entries to visit, of other databases too.</param>
    /// <param name="database">From 0 to 15.</param>
    /// <param name="visitor">Must not change the replica.</param>
    public ulong ScanKeys<TVisitor>(ulong cursor, int budget, int database, ref TVisitor visitor)
        where TVisitor : IKeyVisitor, allows ref struct =>
        _contents.Keyspace.ScanKeys(cursor, budget, database, NowMs, ref visitor);

    /// <summary>A number by chance. The same calls on a replica of the same seed give the same.</summary>
    public ulong NextRandom() => _contents.Keyspace.NextRandom();

    /// <summary>
    /// Walks over the live entries, from cursor 0 until it comes back as 0. An entry that is there throughout is
    /// visited at least once.
    /// </summary>
    /// <param name="cursor">0, or what the last call returned.</param>
    /// <param name="budget">About how many entries to visit, tombstones included.</param>
    /// <param name="visitor">Must not change the replica.</param>
    public ulong Scan<TVisitor>(ulong cursor, int budget, ref TVisitor visitor)
        where TVisitor : IEntryVisitor, allows ref struct =>
        _contents.Keyspace.Scan(cursor, budget, NowMs, ref visitor);

    /// <summary>Equal on two replicas exactly when their contents are, tombstones included.</summary>
    public UInt128 Digest() => _contents.Keyspace.Digest();

    /// <summary>The digest of the 256 slots of a partition, from 0 to 63.</summary>
    public UInt128 PartitionDigest(int partition) => _contents.Keyspace.PartitionDigest(partition);

    /// <summary>The digest of a slot, from 0 to 16383.</summary>
    public UInt128 SlotDigest(int slot) => _contents.Keyspace.SlotDigest(slot);

    /// <summary>Walks on over the entries of a slot, tombstones included.</summary>
    /// <param name="slot">From 0 to 16383.</param>
    /// <param name="cursor">0, or what the last call for this slot returned.</param>
    /// <param name="budget">About how many entries to pass, those of the other slots of its partition included.</param>
    /// <param name="visitor">Must not change the replica.</param>
    /// <returns>Where to go on; 0 when the slot is complete.</returns>
    public ulong ScanSlot<TVisitor>(int slot, ulong cursor, int budget, ref TVisitor visitor)
        where TVisitor : IEntryVisitor
    {
        var slots = new SlotSet();
        slots.Add(slot);
        return _contents.Keyspace.ScanSlots(slot / Keyspace.SlotsPerPartition, slots, cursor, budget, ref visitor);
    }
}
