using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Writes;

/// <summary>
/// The keyspace as commands use it: reads here, and changes through <see cref="Writes"/>. Keys are storage keys
/// (<see cref="StorageKey"/>).
/// </summary>
/// <remarks>
/// Invariants: a write is stamped above everything that it replaces. No savepoint or draft outlives its turn, so the
/// log and the peers get only committed writes.
/// </remarks>
public sealed class ReplicaData
{
    private readonly ReplicaContext _context;
    private readonly Contents _contents;
    private readonly MutationStream _stream;

    internal ReplicaData(ReplicaContext context, Peers peers, Contents contents, MutationStream stream)
    {
        (_context, _contents, _stream) = (context, contents, stream);
        Writes = new(context, peers, contents, stream);
        Reads = new(context, peers, contents.Keyspace);
        Restored = new(context, peers, contents.Keyspace, Writes.Scope, Reads);
    }

    /// <inheritdoc cref="ClientWrites"/>
    public ClientWrites Writes { get; }

    /// <inheritdoc cref="WriteScope"/>
    public WriteScope Scope => Writes.Scope;

    /// <inheritdoc cref="LiveKeys"/>
    public LiveKeys Live => _contents.Live;

    internal RecentReads Reads { get; }

    internal RestoredUses Restored { get; }

    /// <summary>The time of the current turn, in Unix milliseconds.</summary>
    public long NowMs => _context.NowMs;

    /// <inheritdoc cref="NodeClock.LatestMs"/>
    public long LatestMs => _context.Time.LatestMs;

    /// <summary>The keyspace itself, for the simulator's invariants.</summary>
    internal Keyspace Keyspace => _contents.Keyspace;

    /// <summary>The bytes of the cold values under a storage key.</summary>
    public long ColdBytesOf(ReadOnlySpan<byte> key) =>
        _contents.Keyspace.Cold.HasColdValues ? _contents.Keyspace.ColdEntries.BytesOf(key) : 0;

    /// <summary>True under an LFU policy.</summary>
    public bool CountsFrequency => _context.Settings.Eviction.Order() == EvictionOrder.LeastFrequent;

    /// <summary>Gives a storage key that was just written the use that it had on another server.</summary>
    public void RestoreUse(byte[] key, PastUse use) => Restored.Add(key, use);

    /// <summary>While true, reads and writes do not count as uses for eviction.</summary>
    public bool IgnoresUses
    {
        get => _contents.Keyspace.Uses.IsSuspended;
        set => _contents.Keyspace.Uses.IsSuspended = value;
    }

    /// <summary>
    /// Whether <see cref="Replica.Tick"/> looks for expired values. Tests turn it off to see a read expire a value.
    /// </summary>
    public bool SweepsExpired { get; set; } = true;

    /// <summary>The longest string that one entry may have: <c>kv.limits.value</c>, or its default.</summary>
    public int LongestPlainBytes => _context.Settings.FramedValueBytes();

    /// <inheritdoc cref="ReplicaSettings.ChunkedAboveBytes"/>
    public int ChunkedAboveBytes => _context.Settings.ChunkedAboveBytes;

    /// <summary>Entries with a value, including expired ones that have not been found yet.</summary>
    public long Count => _contents.Keyspace.Live;

    /// <summary>The stored keys of all databases. A collection counts once.</summary>
    public long KeyCount => _contents.Keyspace.KeysIn(_contents.Keyspace.Pins.Everything);

    /// <summary>Entries with a value and an expiry.</summary>
    public long ExpiringCount => _contents.Keyspace.Expiring;

    /// <summary>Entries of any kind, tombstones included.</summary>
    public long EntryCount => _contents.Keyspace.Count;

    /// <summary>Deleted and expired entries that have not been collected yet.</summary>
    public long Tombstones => _contents.Tombstones;

    /// <summary>Bytes in records, and bytes reserved from the system for them.</summary>
    public (long Used, long Reserved) Memory => _contents.Keyspace.Memory;

    /// <summary>Bytes in records, buckets and digests. The memory limit applies to this number.</summary>
    public long MemoryBytes => _contents.Keyspace.MemoryBytes;

    /// <summary>The same with the cold values: about the size of a snapshot.</summary>
    public long StoredBytes => MemoryBytes + _contents.Keyspace.ColdBytes;

    /// <inheritdoc cref="Keyspace.Flushes"/>
    public FlushVersions Flushes => _contents.Keyspace.Flushes;

    /// <summary>True only if nothing under a storage key has changed since a clock, or has expired.</summary>
    public bool IsUnchangedSince(ReadOnlySpan<byte> key, ulong clock) =>
        _contents.BackdatedClock <= clock && _contents.Keyspace.IsSettled(key, clock, NowMs);

    /// <summary>The clock of the latest write or flush here. Every later write of this replica is above it.</summary>
    public ulong NewestClock => Math.Max(_contents.Keyspace.Newest.Clock, Flushes.Newest.Clock);

    /// <summary>
    /// The clock from which a restore counts writes. Every later write of this replica is above it. It covers the
    /// horizons of <see cref="Collected"/>, also those of peers, which may be above the latest write of an idle group.
    /// </summary>
    public ulong MarkClock => Math.Min(
        new[] { NewestClock, Collected.Horizon, _context.Watermark.Clock, _context.Map.Clock }.Max(),
        _context.Clock.Last);

    /// <inheritdoc cref="CollectedKeys"/>
    public CollectedKeys Collected => _contents.Keyspace.Collected;

    /// <summary>The most that one log item may have.</summary>
    public int LongestAtomicBytes => _context.LongestAtomicBytes;

    /// <inheritdoc cref="Keyspace.FetchAhead"/>
    public void FetchAhead(ReadOnlySpan<byte> key) => _contents.Keyspace.FetchAhead(key);

    /// <inheritdoc cref="Keyspace.FetchRecordsAhead"/>
    public void FetchRecordsAhead() => _contents.Keyspace.FetchRecordsAhead();

    /// <inheritdoc cref="Keyspace.NewestVersion"/>
    public VersionStamp NewestVersion(ReadOnlySpan<byte> name) => _contents.Keyspace.NewestVersion(name);

    /// <inheritdoc cref="Keyspace.CountMembers"/>
    public MemberCounts CountMembers(ReadOnlySpan<byte> key) => _contents.Keyspace.CountMembers(key);

    /// <summary>
    /// The live members of the collection under a key, and the key's type, which may also be a string.
    /// </summary>
    public MemberList Members(ReadOnlySpan<byte> key, out KeyType type)
    {
        var members = _contents.Live.Members(key, out type);
        _contents.Live.NoteListed(key);
        return members;
    }

    /// <inheritdoc cref="Keyspace.CountsOf"/>
    public DatabaseCounts CountsOf(int database) => _contents.Keyspace.CountsOf(database, _contents.Owned);

    /// <summary>The databases in which this group has keys, in ascending order.</summary>
    public IReadOnlyList<DatabaseCounts> UsedDatabases() => _contents.Keyspace.UsedDatabases(_contents.Owned);

    /// <summary>Walks over the live keys of a database, as <see cref="Scan"/> does over entries.</summary>
    /// <param name="cursor">0, or the result of the last call.</param>
    /// <param name="budget">About how many keys to visit.</param>
    /// <param name="database">Its number.</param>
    /// <param name="visitor">Must not change the replica.</param>
    /// <param name="stops">The call ends at the start of any of these ranges.</param>
    public ulong ScanKeys<TVisitor>(
        ulong cursor, int budget, int database, ref TVisitor visitor, RangeSet stops = default)
        where TVisitor : IKeyVisitor, allows ref struct =>
        _contents.Keyspace.ScanKeys(cursor, budget, database, NowMs, ref visitor, _contents.Owned, stops);

    /// <summary>As <see cref="ScanKeys"/>, but with the keys that are moving in or out.</summary>
    public ulong ScanStoredKeys<TVisitor>(ulong cursor, int budget, int database, ref TVisitor visitor)
        where TVisitor : IKeyVisitor, allows ref struct =>
        _contents.Keyspace.ScanKeys(cursor, budget, database, NowMs, ref visitor);

    /// <inheritdoc cref="Keyspace.VisitKeys"/>
    public void VisitKeys<TVisitor>(int database, ref TVisitor visitor)
        where TVisitor : IKeyVisitor, allows ref struct =>
        _contents.Keyspace.VisitKeys(database, NowMs, ref visitor, _contents.Owned);

    /// <summary>
    /// Walks over the entries that clients see, from cursor 0 until it returns 0. An entry that exists throughout is
    /// visited at least once.
    /// </summary>
    /// <param name="cursor">0, or the result of the last call.</param>
    /// <param name="budget">About how many entries to pass, tombstones included.</param>
    /// <param name="visitor">Must not change the replica.</param>
    public ulong Scan<TVisitor>(ulong cursor, int budget, ref TVisitor visitor)
        where TVisitor : IEntryVisitor, allows ref struct =>
        _contents.Keyspace.Scan(cursor, budget, NowMs, ref visitor);

    /// <summary>Walks over the entries of a slot, tombstones included, from cursor 0 until it returns 0.</summary>
    /// <param name="slot">From 0 to 16383.</param>
    /// <param name="cursor">0, or the result of the last call for this slot.</param>
    /// <param name="budget">About how many entries to pass, including those of the partition's other slots.</param>
    /// <param name="visitor">Must not change the replica.</param>
    public ulong ScanSlot<TVisitor>(int slot, ulong cursor, int budget, ref TVisitor visitor)
        where TVisitor : IEntryVisitor
    {
        var slots = new SlotSet();
        slots.Add(slot);
        return _contents.Keyspace.ScanSlots(slot / Keyspace.SlotsPerPartition, slots, cursor, budget, ref visitor);
    }

    /// <summary>A pseudorandom number. Replicas with the same seed return the same sequence.</summary>
    public ulong NextRandom() => _contents.Keyspace.NextRandom();

    /// <summary>Equal on two replicas exactly when their contents are, tombstones included.</summary>
    public UInt128 Digest() => _contents.Keyspace.Digest();

    /// <summary>The digest of the 256 slots of a partition, from 0 to 63.</summary>
    public UInt128 PartitionDigest(int partition) => _contents.Keyspace.PartitionDigest(partition);

    /// <summary>The digest of a slot, from 0 to 16383.</summary>
    public UInt128 SlotDigest(int slot) => _contents.Keyspace.SlotDigest(slot);

    /// <summary>Whether this replica has all that the writer of a version had written until then.</summary>
    public bool HasAllBefore(VersionStamp version) => _stream.HasAllBefore(version);
}
