using KvStore.Core.Memory;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <summary>What became of an entry that was offered to the keyspace.</summary>
public enum ApplyOutcome
{
    /// <summary>It is what the key has now.</summary>
    Applied,

    /// <summary>The keyspace had it already.</summary>
    Same,

    /// <summary>The keyspace has a newer one, or the flush version is above it.</summary>
    Superseded,

    /// <summary>
    /// The keyspace had other content under the same version, which no sound cluster produces. The greater content hash
    /// stays, so that replicas agree even so.
    /// </summary>
    Diverged,

    /// <summary>
    /// As <see cref="Diverged"/>, in a slot whose records can't be trusted: what was offered took the place of what had
    /// rotted.
    /// </summary>
    Restored,
}

/// <summary>
/// The dictionary: versioned entries and tombstones in 64 partitions, each a range of 256 slots. Last writer wins: an
/// entry is kept when its version is greater, so the order in which entries arrive does not matter. One owner, one
/// thread.
/// </summary>
/// <remarks>
/// By aspect: this file finds and changes one entry; Keys is what clients see of the entries: databases, keys, and the
/// members of collections; Walks goes over all; Digests tells keyspaces apart, and which slots can't be trusted;
/// Eviction says which key to give up when there is too little memory.
/// </remarks>
public sealed unsafe partial class Keyspace : IDisposable
{
    /// <summary>How many partitions; SCAN, digests and transfers walk them in order.</summary>
    public const int Partitions = 64;

    /// <summary>
    /// How many of the 16384 slots are in one partition: partition <c>p</c> has those with <c>slot >> 8 == p</c>.
    /// </summary>
    public const int SlotsPerPartition = Slot.Count / Partitions;

    /// <summary>As a time for <see cref="Scan"/>: entries of any kind.</summary>
    public const long Everything = long.MinValue;

    /// <summary>More keys than that would drive each other out of the processor's cache.</summary>
    public const int MaxAhead = 16;

    private const int PartitionBits = 6;
    private const int SlotsPerPartitionShift = 8;

    private readonly IncarnationIds _incarnationIds = new();
    private readonly Partition[] _partitions = new Partition[Partitions];
    private readonly KeysAhead _ahead;
    private readonly ulong _seed;
    private Arena _arena = new();
    private VersionStamp _newest;
    private IKeyspaceObserver? _observer;

    /// <summary>Creates an empty keyspace.</summary>
    /// <param name="hashSeed">Secret from clients: it keeps chosen keys from colliding.</param>
    public Keyspace(ulong hashSeed)
    {
        _seed = hashSeed;
        _ahead = new KeysAhead(_partitions);
        _random = hashSeed;
        CreatePartitions();
    }

    /// <summary>
    /// Every entry at or below this version is absent, and none comes back. Raised by FLUSHALL, never lowered.
    /// </summary>
    public VersionStamp FlushVersion { get; private set; }

    /// <summary>
    /// While true, a value replaces its own expired tombstone. The log has it because it was missing then, which the
    /// time of the replay cannot tell.
    /// </summary>
    internal bool IsRecovering { get; set; }

    /// <summary>Set while writes may have to be undone. Each must then be newer than all that it covers.</summary>
    internal IUndoLog? UndoLog { get; set; }

    /// <summary>No entry has had a later version.</summary>
    internal VersionStamp Newest => _newest;

    internal Arena Arena => _arena;

    internal IncarnationIds Incarnations => _incarnationIds;

    /// <summary>Is told of every change; null for none.</summary>
    public IKeyspaceObserver? Observer
    {
        get => _observer;
        set
        {
            _observer = value;
            foreach (var partition in _partitions)
                partition.Observer = value;
        }
    }

    /// <summary>Entries of any kind.</summary>
    public long Count => Sum(static p => p.Count);

    /// <summary>Entries that are not tombstones; expired ones count until <see cref="Expire"/> finds them.</summary>
    public long Live => Sum(static p => p.Count - p.Tombstones);

    /// <summary>Live entries with an expiry.</summary>
    public long Expiring => Sum(static p => p.Expiring);

    /// <summary>Values to fetch again (<see cref="EntryKind.Missing"/>): how many now, and how many ever.</summary>
    public (long Now, long Ever) Missing => (Sum(static p => p.Missing), Sum(static p => p.Missed));

    /// <inheritdoc cref="Partition.LatestExpiredMs"/>
    internal long LatestExpiredMs => _partitions.Max(static p => p.LatestExpiredMs);

    /// <summary>Bytes in records, and bytes held from the system for them.</summary>
    public (long Used, long Reserved) Memory => (_arena.UsedBytes, _arena.ReservedBytes);

    /// <summary>
    /// Has the processor fetch the bucket of a key that will be looked up soon: for up to <see cref="MaxAhead"/> keys,
    /// and then <see cref="FetchRecordsAhead"/>.
    /// </summary>
    public void FetchAhead(ReadOnlySpan<byte> key) =>
        _ahead.Add(Slot.Of(key), StorageKey.NamesMember(key), StorageKey.Hash(key, _seed));

    /// <summary>Has it fetch the records to which those buckets lead.</summary>
    public void FetchRecordsAhead() => _ahead.FetchRecords();

    /// <summary>Finds the entry of a key, tombstones included.</summary>
    public bool TryGet(ReadOnlySpan<byte> key, out EntryView entry)
    {
        var record = PartitionOf(Slot.Of(key)).Find(key, StorageKey.Hash(key, _seed));
        if (record == null)
        {
            entry = default;
            return false;
        }
        entry = Record.View(record, _incarnationIds);
        return true;
    }

    /// <summary>
    /// Finds the entry of a partition whose key has this hash under the keyspace's seed, tombstones included.
    /// </summary>
    public bool TryFind(int partition, ulong hash, out EntryView entry)
    {
        var record = _partitions[partition].Find(hash);
        if (record == null)
        {
            entry = default;
            return false;
        }
        entry = Record.View(record, _incarnationIds);
        return true;
    }

    /// <summary>Keeps <paramref name="entry"/> if it is newer than what the key has.</summary>
    /// <param name="key">The key.</param>
    /// <param name="entry">The entry; its value may be the one that the keyspace has for the key.</param>
    /// <param name="previous">The version that the key had; <see cref="VersionStamp.None"/> for none.</param>
    /// <param name="stored">The entry as the keyspace has it now, where the outcome is
    /// <see cref="ApplyOutcome.Applied"/>.</param>
    /// <param name="displaced">Is shown the older entry before it is overwritten.</param>
    public ApplyOutcome Apply(
        ReadOnlySpan<byte> key, in EntryView entry, out VersionStamp previous, out EntryView stored,
        DisplacedEntry? displaced = null)
    {
        previous = VersionStamp.None;
        stored = default;
        if (entry.Version <= FlushVersion)
            return ApplyOutcome.Superseded;
        var hash = StorageKey.Hash(key, _seed);
        var slot = Slot.Of(key);
        var partition = PartitionOf(slot);
        var record = partition.FindAny(key, hash);
        UndoLog?.OnWriting(key, record);
        if (_newest < entry.Version)
            _newest = entry.Version;
        // Observers were told that the key has expired, and its deletion changes nothing for them.
        var isSeen = entry.Kind != EntryKind.Deleted || record == null || !partition.HasOnlyLapsed(record);
        if (record == null || record->IsBare)
        {
            if (record == null && IsCovered(partition, key, entry.Version, out previous))
                return ApplyOutcome.Superseded;
            record = record == null
                ? partition.Insert(key, hash, slot, entry)
                : partition.Fill(record, hash, slot, entry);
            stored = Settle(partition, record, key, entry.Version, isSeen, ref previous);
            return ApplyOutcome.Applied;
        }
        previous = Record.Version(record, _incarnationIds);
        if (previous > entry.Version)
            return ApplyOutcome.Superseded;
        if (previous < entry.Version)
        {
            if (displaced is not null && previous > displaced.Known)
                displaced.Keep(Record.View(record, _incarnationIds));
            record = partition.Replace(record, hash, slot, entry);
            stored = Settle(partition, record, key, entry.Version, isSeen, ref previous);
            return ApplyOutcome.Applied;
        }
        var local = Record.View(record, _incarnationIds);
        var isMissing = local.Kind == EntryKind.Missing;
        var mine = ContentHash.OfEntry(
            isMissing ? new(local.Version, EntryKind.Expired, local.ExpiresAtMs, local.Value) : local);
        var theirs = ContentHash.OfEntry(entry);
        if (mine == theirs && (isMissing || (IsRecovering && local.IsLapsed)) && entry.Kind == EntryKind.Value)
        {
            previous = VersionStamp.None;
            record = partition.Replace(record, hash, slot, entry);
            stored = Settle(partition, record, key, entry.Version, isSeen, ref previous);
            return ApplyOutcome.Applied;
        }
        if (mine == theirs)
            return ApplyOutcome.Same;
        var outcome = IsSuspect(slot) ? ApplyOutcome.Restored : ApplyOutcome.Diverged;
        if (outcome == ApplyOutcome.Restored || theirs > mine)
        {
            partition.Review(partition.Replace(record, hash, slot, entry), _nowMs);
            _observer?.OnChanged(key, entry);
        }
        return outcome;
    }

    /// <summary>
    /// Drops what a new entry covers, and raises <paramref name="previous"/> to the newest version of that.
    /// </summary>
    private EntryView Settle(
        Partition partition,
        Record* record,
        ReadOnlySpan<byte> key,
        VersionStamp version,
        bool isSeen,
        scoped ref VersionStamp previous)
    {
        if (record->IsCollection && partition.DropMembers(record, version, UndoLog) is var newest
            && newest > previous)
            previous = newest;
        partition.Touch(record, _accessTime);
        if (record->Form != RecordForm.Plain || record->IsLapsed)
            partition.Review(record, _nowMs);
        var stored = Record.View(record, _incarnationIds);
        // The expiry of an absent key is no change that a client could see.
        if (_observer is not null && isSeen && (!record->IsExpiry || partition.HasValues(record)))
            _observer.OnChanged(key, stored);
        return stored;
    }

    /// <summary>Raises the flush version and drops what it covers; how many entries.</summary>
    public long RaiseFlushVersion(VersionStamp flushVersion)
    {
        if (flushVersion <= FlushVersion)
            return 0;
        var before = FlushVersion;
        FlushVersion = flushVersion;
        _observer?.OnFlushed();
        if (UndoLog is not null)
            return FlushUndoably(UndoLog, before);
        // The usual FLUSHALL covers everything: millions of records need not be visited to be forgotten.
        if (_newest <= flushVersion)
            return DropAll();
        // A few writes of other nodes overtook it. Writing those again is much cheaper than removing all the others.
        if (TryCopyNewer(flushVersion) is { } survivors)
            return DropAllBut(survivors);
        var dropped = Sum(p => p.DropUpTo(flushVersion));
        foreach (var partition in _partitions)
            partition.ReviewAll(_nowMs);
        return dropped;
    }

    /// <summary>
    /// Forgets everything, the flush version included, for a replica that discards its state and joins anew.
    /// </summary>
    public void Clear()
    {
        _observer?.OnFlushed();
        DropAll();
        FlushVersion = VersionStamp.None;
        _newest = VersionStamp.None;
    }

    /// <inheritdoc/>
    public void Dispose() => _arena.Dispose();

    /// <summary>Undoes a flush, and every write since.</summary>
    internal void PutBack(Flushed contents)
    {
        _arena.Dispose();
        (_arena, FlushVersion) = (contents.Arena, contents.FlushVersion);
        contents.Partitions.CopyTo(_partitions, 0);
        Observer = _observer;
        foreach (var (slot, since) in contents.Suspects)
            _suspects[slot] = since;
        ListSuspects();
    }

    internal Partition PartitionOf(int slot) => _partitions[slot >> SlotsPerPartitionShift];

    internal ulong HashOf(ReadOnlySpan<byte> key) => StorageKey.Hash(key, _seed);

    private void CreatePartitions()
    {
        for (var i = 0; i < Partitions; i++)
        {
            _partitions[i] = new Partition(_arena, _incarnationIds, _seed, first: i << SlotsPerPartitionShift);
            _partitions[i].UsePins(Pins);
        }
    }

    // Starts again with empty partitions, so that the flush copies nothing.
    private long FlushUndoably(IUndoLog log, VersionStamp before)
    {
        var dropped = Count;
        log.OnFlushed(new Flushed(_arena, [.. _partitions], before, [.. _suspects]));
        _arena = new Arena();
        CreatePartitions();
        Observer = _observer;
        DropAll();
        return dropped;
    }

    private long DropAll()
    {
        var dropped = Sum(static p => p.Clear());
        _arena.Reset();
        _suspects.Clear();
        _suspectSlots = [];
        return dropped;
    }

    private long Sum(Func<Partition, long> part)
    {
        long sum = 0;
        foreach (var partition in _partitions)
            sum += part(partition);
        return sum;
    }

    /// <summary>All that a keyspace had before a flush.</summary>
    internal sealed record Flushed(
        Arena Arena, Partition[] Partitions, VersionStamp FlushVersion, KeyValuePair<int, VersionStamp>[] Suspects);
}
