using System.Runtime.CompilerServices;
using KvStore.Core.Memory;
using KvStore.Core.Storage.Pages;
using KvStore.Core.Storage.Sets;
using KvStore.Core.Storage.Sweeps;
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
/// members of collections; Walks goes over all; Flushes removes all; Digests tells keyspaces apart, and which slots can't
/// be trusted; Eviction says which key to give up when there is too little memory.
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

    /// <summary>A member's value up to this size is copied before it is written, and a longer one is looked up after.</summary>
    private const int CopiedValueBytes = 256;

    private readonly MemberCodec _codec = new(new IncarnationIds());
    private readonly byte[] _written = new byte[CopiedValueBytes];
    private readonly Partition[] _partitions = new Partition[Partitions];
    private readonly KeysAhead _ahead;
    private readonly ulong _seed;
    private Arena _arena = new();
    private VersionStamp _newest;
    private IKeyspaceObserver? _observer;
    private byte[] _owner = [];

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

    internal IncarnationIds Incarnations => _codec.Incarnations;

    /// <summary>Is told of every change; null for none.</summary>
    public IKeyspaceObserver? Observer
    {
        get => _observer;
        set
        {
            _observer = value;
            foreach (var partition in _partitions)
                partition.Expirer.Observer = value;
        }
    }

    /// <summary>Entries of any kind.</summary>
    public long Count => Sum(static p => p.Counts.Entries);

    /// <summary>Entries that are not tombstones; expired ones count until <see cref="Expire"/> finds them.</summary>
    public long Live => Sum(static p => p.Counts.Entries - p.Counts.Tombstones);

    /// <summary>Live entries with an expiry.</summary>
    public long Expiring => Sum(static p => p.Counts.Expiring);

    /// <summary>Values to fetch again (<see cref="EntryKind.Missing"/>): how many now, and how many ever.</summary>
    public (long Now, long Ever) Missing =>
        (Sum(static p => p.Counts.Missing), Sum(static p => p.Expirer.Missed));

    /// <inheritdoc cref="Expirer.LatestExpiredMs"/>
    internal long LatestExpiredMs => _partitions.Max(static p => p.Expirer.LatestExpiredMs);

    /// <summary>Bytes in records, and bytes held from the system for them.</summary>
    public (long Used, long Reserved) Memory => (_arena.UsedBytes, _arena.ReservedBytes);

    /// <summary>
    /// Has the processor fetch the bucket of a key that will be looked up soon: for up to <see cref="MaxAhead"/> keys,
    /// and then <see cref="FetchRecordsAhead"/>.
    /// </summary>
    public void FetchAhead(ReadOnlySpan<byte> key) => _ahead.Add(
        Slot.Of(key), StorageKey.Hash(StorageKey.IsMarked(key) ? StorageKey.Parse(key).Owner.In(ref _owner) : key, _seed));

    /// <summary>Has it fetch the records to which those buckets lead.</summary>
    public void FetchRecordsAhead() => _ahead.FetchRecords();

    /// <summary>Finds the entry of a key, tombstones included.</summary>
    public bool TryGet(ReadOnlySpan<byte> key, out EntryView entry)
    {
        var place = Find(key, out var partition);
        entry = place.Exists ? partition.Read(place) : default;
        return place.Exists;
    }

    /// <summary>
    /// Finds the own entry of a key in a partition by its hash under the keyspace's seed, tombstones included.
    /// </summary>
    public bool TryFind(int partition, ulong hash, out EntryView entry)
    {
        var record = _partitions[partition].Keys.Find(hash);
        var exists = record != null && !record->IsBare;
        entry = exists ? Record.View(record, Incarnations) : default;
        return exists;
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
        var place = Find(key, out var partition);
        if (_newest < entry.Version)
            _newest = entry.Version;
        // A new member must be newer than what its key was given since.
        previous = partition.VersionOf(place.Exists || place.Type == KeyType.None ? place : place.Own);
        if (previous > entry.Version || (previous == entry.Version && !place.Exists))
            return ApplyOutcome.Superseded;
        var outcome = ApplyOutcome.Applied;
        if (previous == entry.Version)
        {
            if (!Replaces(partition.Read(place), entry, place.Slot, out outcome))
                return outcome;
            previous = outcome == ApplyOutcome.Applied ? VersionStamp.None : previous;
        }
        else if (displaced is not null && place.Exists && previous > displaced.Known)
        {
            displaced.Keep(partition.Read(place));
        }
        stored = Store(partition, place, key, entry, ref previous);
        return outcome;
    }

    // Whether an entry takes the place of one with the same version.
    private bool Replaces(in EntryView local, in EntryView entry, int slot, out ApplyOutcome outcome)
    {
        var isMissing = local.Kind == EntryKind.Missing;
        var mine = ContentHash.OfEntry(
            isMissing ? new(local.Version, EntryKind.Expired, local.ExpiresAtMs, local.Value) : local);
        var theirs = ContentHash.OfEntry(entry);
        outcome = mine != theirs ? IsSuspect(slot) ? ApplyOutcome.Restored : ApplyOutcome.Diverged
            : (isMissing || (IsRecovering && local.IsLapsed)) && entry.Kind == EntryKind.Value ? ApplyOutcome.Applied
            : ApplyOutcome.Same;
        return outcome == ApplyOutcome.Diverged ? theirs > mine : outcome != ApplyOutcome.Same;
    }

    /// <summary>
    /// Writes an entry and drops what it covers, and raises <paramref name="previous"/> to the newest version of that.
    /// </summary>
    private EntryView Store(
        Partition partition, EntryPlace place, ReadOnlySpan<byte> key, EntryView entry, scoped ref VersionStamp previous)
    {
        // Observers were told that the key has expired, and its deletion changes nothing for them.
        var isSeen = entry.Kind != EntryKind.Deleted || _observer is null || !HasOnlyLapsed(partition, place);
        var isCopied = place.IsMember && entry.Value.Length <= CopiedValueBytes;
        if (place.Type == KeyType.None && place.Key != null && place.Key->Form != RecordForm.Plain)
        {
            // The value may lie in the record, which moves when it loses its head or its members.
            entry = new(entry.Version, entry.Kind, entry.ExpiresAtMs, Detached(entry.Value, place.Key));
            var newest = partition.DropUpTo(ref place, entry.Version, UndoLog);
            (place, previous) = (place.Own, newest > previous ? newest : previous);
        }
        else if (isCopied)
        {
            entry.Value.CopyTo(_written);
            entry = new(entry.Version, entry.Kind, entry.ExpiresAtMs, _written.AsSpan(0, entry.Value.Length));
        }
        UndoLog?.OnWriting(partition, key, place, entry.Kind);
        partition.Write(ref place, key, entry, new(UndoLog));
        Partition.Touch(place.Key, _accessTime);
        if (entry.IsLapsed || (!place.IsMember && place.Key->Form != RecordForm.Plain))
            place = Review(partition, key, place.Slot);
        else if (place.IsMember && !isCopied)
            place = partition.Find(key, place.Slot);
        var stored = isCopied && !entry.IsLapsed ? entry : partition.Read(place);
        // The expiry of an absent key is no change that a client could see.
        if (_observer is not null && isSeen && (place.Type != KeyTypes.Expiry || partition.MembersOf(place.Key).HasValues))
            _observer.OnChanged(key, stored);
        return stored;
    }

    private static bool HasOnlyLapsed(Partition partition, in EntryPlace place) => place.Type == KeyType.None
        ? partition.MembersOf(place.Key) is { HasLapsed: true, HasValues: false }
        : place.Exists && Expirer.KindOf(place) >= EntryKind.Expired;

    private static ReadOnlySpan<byte> Detached(ReadOnlySpan<byte> value, Record* key) =>
        value.Overlaps(new ReadOnlySpan<byte>(key, key->Size)) ? value.ToArray() : value;

    // Decides which expired values are missing, after an entry was written. Returns its place.
    private EntryPlace Review(Partition partition, ReadOnlySpan<byte> name, int slot)
    {
        var place = partition.Find(name, slot);
        if (place.IsMember)
        {
            partition.Expirer.ReviewLapsed(ref place, _nowMs);
            return place;
        }
        partition.Expirer.ReviewKey(place, _nowMs);
        return partition.Find(name, slot);
    }

    /// <inheritdoc/>
    public void Dispose() => _arena.Dispose();

    internal Partition PartitionOf(int slot) => _partitions[slot >> SlotsPerPartitionShift];

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private EntryPlace Find(ReadOnlySpan<byte> name, out Partition partition)
    {
        var slot = Slot.Of(name);
        partition = PartitionOf(slot);
        return partition.Find(name, slot);
    }

    private void CreatePartitions()
    {
        for (var i = 0; i < Partitions; i++)
        {
            _partitions[i] = new Partition(_arena, _codec, _seed);
            _partitions[i].UsePins(Pins);
        }
    }

    private long Sum(Func<Partition, long> part)
    {
        long sum = 0;
        foreach (var partition in _partitions)
            sum += part(partition);
        return sum;
    }
}
