using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Entries;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Streams;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.Undo;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Facets;

/// <summary>
/// Reads and writes the keyspace of a <see cref="Replica"/>. Keys are storage keys (<see cref="StorageKey"/>). A write
/// is applied at once, and goes to the log and the peers with the next <see cref="Replica.Flush"/>.
/// </summary>
public sealed class ReplicaData
{
    private readonly ReplicaContext _context;
    private readonly Contents _contents;
    private readonly ClientWrites _writes;
    private readonly MutationStream _stream;
    private readonly UndoLog _undo;
    private readonly Draft _draft;

    internal ReplicaData(
        ReplicaContext context, Contents contents, ClientWrites writes, MutationStream stream, Draft draft)
    {
        _draft = draft;
        _context = context;
        _contents = contents;
        _writes = writes;
        _stream = stream;
        _undo = new UndoLog(contents.Keyspace);
    }

    /// <summary>The time of the current turn, in Unix milliseconds.</summary>
    public long NowMs => _context.NowMs;

    /// <inheritdoc cref="NodeClock.LatestMs"/>
    public long LatestMs => _context.Time.LatestMs;

    /// <summary>The keyspace itself, for the simulator's invariants.</summary>
    internal Keyspace Keyspace => _contents.Keyspace;

    /// <inheritdoc cref="UnsentEntries"/>
    internal UnsentEntries Unsent => _contents.Unsent;

    /// <summary>True under an LFU policy.</summary>
    public bool CountsFrequency => _context.Settings.Eviction.Order() == EvictionOrder.LeastFrequent;

    /// <summary>While true, reads and writes do not count as uses for eviction.</summary>
    public bool IgnoresUses
    {
        get => _contents.Keyspace.Uses.IsSuspended;
        set => _contents.Keyspace.Uses.IsSuspended = value;
    }

    /// <summary>Is told of every change of the keyspace; null for none.</summary>
    public IKeyspaceObserver? Observer
    {
        get => _contents.Keyspace.Observer;
        set => _contents.Keyspace.Observer = value;
    }

    /// <summary>
    /// Whether <see cref="Replica.Tick"/> looks for expired values. Tests turn it off to see a read expire a value.
    /// </summary>
    public bool SweepsExpired { get; set; } = true;

    /// <summary>False while writes should wait for the clock reservation to reach the disk.</summary>
    public bool MayWriteNow => _writes.MayStamp;

    /// <summary>True while a transaction is open that <see cref="RollBack"/> may end.</summary>
    public bool MayRollBack { get; private set; }

    /// <summary>Whether <see cref="RollBack"/> would undo anything.</summary>
    public bool HasUncommittedWrites => _stream.HasUncommitted || _draft.HasUncommitted;

    /// <summary>True while the commands of a round run. Their writes are undone, and applied at the commit.</summary>
    public bool IsDrafting => _draft.IsOpen;

    /// <summary>True while such writes are applied by the leader that has drafted them.</summary>
    public bool IsApplyingDraft => _draft.IsApplying;

    /// <summary>The longest string that one entry may have: <c>kv.limits.value</c>, or its default.</summary>
    public int LongestPlainBytes => _context.Settings.LongestBytes.Value is > 0 and var bytes ? bytes : 8 << 20;

    /// <inheritdoc cref="ReplicaSettings.ChunkedAboveBytes"/>
    public int ChunkedAboveBytes => _context.Settings.ChunkedAboveBytes;

    /// <summary>About how many bytes clients have written here, including writes that were undone.</summary>
    public long WrittenBytes => _writes.WrittenBytes;

    /// <summary>Entries with a value, including expired ones that have not been found yet.</summary>
    public long Count => _contents.Keyspace.Live;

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

    /// <summary>Every entry at or below this version is absent.</summary>
    public VersionStamp FlushVersion => _contents.Keyspace.FlushVersion;

    /// <summary>
    /// Finds an entry that is neither deleted nor expired. An expired entry becomes a tombstone at once, so that
    /// setting the clock back cannot revive it.
    /// </summary>
    public bool TryGet(ReadOnlySpan<byte> key, out EntryView entry) => _contents.TryGet(key, out entry);

    /// <summary>
    /// As <see cref="TryGet(ReadOnlySpan{byte}, out EntryView)"/>, and gives the type of the key. False for a
    /// collection.
    /// </summary>
    public bool TryGet(ReadOnlySpan<byte> key, out EntryView entry, out KeyType type) =>
        _contents.TryGet(key, out entry, out type);

    /// <inheritdoc cref="Contents.ChunkedString"/>
    public StoredString ChunkedString(ReadOnlySpan<byte> key) => _contents.ChunkedString(key);

    /// <inheritdoc cref="Contents.TryGetOwn"/>
    public bool TryGetOwn(ReadOnlySpan<byte> key, out EntryView entry) => _contents.TryGetOwn(key, out entry);

    /// <summary>Whether a key has expired here and is not collected yet, so that a renewal may be in flight.</summary>
    public bool HasExpired(ReadOnlySpan<byte> key) =>
        (!_contents.Exists(key) && _contents.Keyspace.HasLapsed(key)) || _contents.Keyspace.HasMissingFields(key);

    /// <inheritdoc cref="Keyspace.FetchAhead"/>
    public void FetchAhead(ReadOnlySpan<byte> key) => _contents.Keyspace.FetchAhead(key);

    /// <inheritdoc cref="Keyspace.FetchRecordsAhead"/>
    public void FetchRecordsAhead() => _contents.Keyspace.FetchRecordsAhead();

    /// <summary>Measures a key's size and idle time, without counting as a use. False if the key is absent.</summary>
    /// <param name="key">The storage key.</param>
    /// <param name="usage">The result.</param>
    public bool TryMeasure(ReadOnlySpan<byte> key, out KeyUsage usage) => _contents.TryMeasure(key, out usage);

    /// <inheritdoc cref="Keyspace.NewestVersion"/>
    public VersionStamp NewestVersion(ReadOnlySpan<byte> name) => _contents.Keyspace.NewestVersion(name);

    /// <inheritdoc cref="Keyspace.RuleOf"/>
    public ExpiryRule RuleOf(ReadOnlySpan<byte> name) => _contents.Keyspace.RuleOf(name);

    /// <inheritdoc cref="NodeClock.RemainingMs"/>
    public long RemainingMs(long deadlineMs) => _context.Time.RemainingMs(deadlineMs);

    /// <summary>The effective deadline of a string or member, also of one that has expired; 0 for none.</summary>
    public long DeadlineOf(ReadOnlySpan<byte> name) => _contents.Keyspace.TryGet(name, out var entry)
        ? RuleOf(name).DeadlineOf(entry.Version, entry.ExpiresAtMs)
        : 0;

    /// <inheritdoc cref="Keyspace.ExpiryOfCollection"/>
    public long ExpiryOfCollection(ReadOnlySpan<byte> key) => _contents.Keyspace.ExpiryOfCollection(key);

    /// <inheritdoc cref="Keyspace.HasFieldDeadlines"/>
    public bool HasFieldDeadlines(ReadOnlySpan<byte> name) => _contents.Keyspace.HasFieldDeadlines(name);

    /// <summary>A field's own deadline in Unix milliseconds, also if it has expired; 0 for none.</summary>
    public long FieldDeadlineOf(ReadOnlySpan<byte> field) => _contents.Keyspace.ExpiryOfField(field).TimeMs;

    /// <inheritdoc cref="ClientWrites.SetFieldDeadline"/>
    public void SetFieldDeadline(ReadOnlySpan<byte> field, long deadlineMs) =>
        _writes.SetFieldDeadline(field, deadlineMs);

    /// <inheritdoc cref="Keyspace.CountMembers"/>
    public MemberCounts CountMembers(ReadOnlySpan<byte> key) => _contents.Keyspace.CountMembers(key);

    /// <summary>
    /// The live members of the collection under a key, and the key's type, which may also be a string.
    /// </summary>
    public MemberList Members(ReadOnlySpan<byte> key, out KeyType type) => _contents.Members(key, out type);

    /// <summary>Visits the live members of a collection, in the order of its type.</summary>
    /// <param name="key">The storage key of the collection.</param>
    /// <param name="visitor">Must not change the replica.</param>
    public void VisitMembers<TVisitor>(ReadOnlySpan<byte> key, ref TVisitor visitor)
        where TVisitor : IEntryVisitor, allows ref struct =>
        _contents.VisitMembers(key, ref visitor);

    /// <inheritdoc cref="Keyspace.CountsOf"/>
    public DatabaseCounts CountsOf(int database) => _contents.Keyspace.CountsOf(database, _contents.Owned);

    /// <summary>Walks over the live keys of a database, as <see cref="Scan"/> does over entries.</summary>
    /// <param name="cursor">0, or the result of the last call.</param>
    /// <param name="budget">About how many keys to visit.</param>
    /// <param name="database">From 0 to 15.</param>
    /// <param name="visitor">Must not change the replica.</param>
    /// <param name="stops">The call ends at the start of any of these ranges.</param>
    public ulong ScanKeys<TVisitor>(
        ulong cursor, int budget, int database, ref TVisitor visitor, RangeSet stops = default)
        where TVisitor : IKeyVisitor, allows ref struct =>
        _contents.Keyspace.ScanKeys(cursor, budget, database, NowMs, ref visitor, _contents.Owned, stops);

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

    /// <summary>A version that no node will use again, above every version that this replica has seen.</summary>
    public VersionStamp NextStamp() => _writes.NextStamp();

    /// <summary>Writes an entry.</summary>
    /// <param name="key">The storage key.</param>
    /// <param name="value">The value; it may point into the key's current entry.</param>
    /// <param name="expiresAtMs">When it expires, in Unix milliseconds; 0 for never.</param>
    public void Set(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expiresAtMs = 0) =>
        _writes.Set(key, value, expiresAtMs);

    /// <summary>Begins a collection under an unused key; null if its members must be set one by one.</summary>
    public NewCollection? Create(StorageKey key, KeyType type) => _writes.Create(key, type);

    /// <summary>Writes a tombstone even if the key is absent, so that earlier writes in flight lose to it.</summary>
    public void Erase(ReadOnlySpan<byte> key) => _writes.Erase(key);

    /// <summary>Deletes a key. False if it is absent; then it writes a tombstone only over an expired key.</summary>
    public bool Delete(ReadOnlySpan<byte> key) => _writes.Delete(key);

    /// <summary>
    /// Changes a key's expiry (0 for none) by writing its expiry entry, and no value. A time in the past
    /// deletes the key. False if the key is absent.
    /// </summary>
    public bool SetExpiry(ReadOnlySpan<byte> key, long expiresAtMs) => _writes.SetExpiry(key, expiresAtMs);

    /// <summary>Deletes all keys of a database, from 0 to 15, one by one.</summary>
    public void FlushDatabase(int database) => _writes.FlushDatabase(database);

    /// <summary>One step of <see cref="FlushDatabase"/>. Returns the next cursor, or 0 after the last key.</summary>
    /// <param name="database">From 0 to 15.</param>
    /// <param name="cursor">0, or the result of the last call.</param>
    /// <param name="budget">About how many keys to delete.</param>
    /// <param name="region">Other keys stay.</param>
    public ulong DeleteKeys(int database, ulong cursor, int budget, KeyRegion region) =>
        _writes.DeleteKeys(database, cursor, budget, region);

    /// <summary>Removes everything, by raising the flush version above every version this replica has seen.</summary>
    public void FlushAll() => _writes.FlushAll();

    /// <summary>
    /// Call before a command that may grow the data. False if the memory limit is exceeded and eviction did not free
    /// enough. Evictions replicate as ordinary deletes, and are never rolled back. A transaction that has written is
    /// not stopped halfway, and evicts nothing.
    /// </summary>
    public bool MakeRoom()
    {
        if (IsDrafting)
            return _draft.HasRoom;
        if (!MayRollBack)
            return _writes.MakeRoom();
        if (_context.Settings.MemoryLimitBytes == 0 || HasUncommittedWrites)
            return true;
        EndTransaction();
        var hasRoom = _writes.MakeRoom();
        BeginTransaction();
        return hasRoom;
    }

    /// <summary>
    /// Makes the writes up to <see cref="EndTransaction"/> one log item. A restarted replica or a peer has all of them
    /// or none. That call or <see cref="RollBack"/> must follow before the replica gets any other input.
    /// </summary>
    public void BeginTransaction()
    {
        MayRollBack = true;
        if (IsDrafting)
        {
            _draft.Save();
            return;
        }
        _stream.BeginTransaction(mayRollBack: true);
        _undo.Begin();
    }

    /// <summary>
    /// Begins a transaction of one command, which checks its limits first and so keeps no before-images. Returns false,
    /// and does nothing, inside another transaction.
    /// </summary>
    public bool TryBeginCommand()
    {
        if (_stream.IsInTransaction || IsDrafting)
            return false;
        _stream.BeginTransaction(mayRollBack: false);
        return true;
    }

    /// <summary>Makes the open transaction one that cannot be rolled back, so that other inputs may follow.</summary>
    public void KeepWrites()
    {
        if (!MayRollBack)
            return;
        MayRollBack = false;
        if (IsDrafting)
        {
            _draft.Release();
            return;
        }
        _undo.Commit();
        _stream.ReleaseSavepoint();
    }

    /// <summary>Ends the transaction.</summary>
    public void EndTransaction()
    {
        KeepWrites();
        if (!IsDrafting)
            _stream.EndTransaction();
    }

    /// <summary>Ends the transaction and undoes its writes. None of them is logged or published.</summary>
    public void RollBack()
    {
        MayRollBack = false;
        if (IsDrafting)
        {
            _draft.RollBack();
            return;
        }
        _stream.RollBack();
        _undo.RollBack(NowMs);
    }
}
