using System.Runtime.CompilerServices;
using KvStore.Core.Memory;
using KvStore.Core.Storage.Documents;
using KvStore.Core.Storage.Pages;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <summary>
/// The dictionary: versioned entries and tombstones in 64 partitions, each a range of 256 slots. Last writer wins: an
/// entry is kept when its version is greater, so the order in which entries arrive does not matter. One owner, one
/// thread.
/// </summary>
/// <remarks>
/// By aspect: this file finds one entry; Writes merges one; Keys is what clients see of the entries: databases, keys,
/// and the members of collections; Walks goes over all; Flushes removes all; Digests tells keyspaces apart, and which
/// slots can't be trusted; Eviction says which key to give up when there is too little memory.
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

    private readonly MemberCodec _codec;
    private readonly Partition[] _partitions = new Partition[Partitions];
    private readonly KeysAhead _ahead;
    private readonly RecentKey _recent;
    private readonly ulong _seed;
    private Arena _arena = new();
    private VersionStamp _newest;
    private byte[] _owner = [];

    /// <summary>Creates an empty keyspace.</summary>
    /// <param name="hashSeed">Secret from clients: it keeps chosen keys from colliding.</param>
    public Keyspace(ulong hashSeed)
    {
        _seed = hashSeed;
        _codec = new(new IncarnationIds()) { Cold = new(this) };
        _ahead = new KeysAhead(_partitions);
        _recent = new RecentKey(hashSeed);
        _random = hashSeed;
        Uses = new(hashSeed);
        Documents = new(this);
        Collected = new(hashSeed);
        CreatePartitions();
    }

    /// <summary>
    /// While true, a value replaces its own expired tombstone. The log has it because it was missing then, which the
    /// time of the replay cannot tell.
    /// </summary>
    internal bool IsRecovering { get; set; }

    /// <summary>As <see cref="IsRecovering"/>, only for documents, which a later patch may need.</summary>
    internal bool IsReplaying { get; set; }

    /// <summary>Set while writes may have to be undone. Each must then be newer than all that it covers.</summary>
    internal IUndoLog? UndoLog { get; set; }

    /// <summary>No entry has had a later version.</summary>
    internal VersionStamp Newest => _newest;

    internal KeptValues Kept { get; } = new();

    internal CollectedKeys Collected { get; }

    internal DocumentStore Documents { get; }

    internal Arena Arena => _arena;

    internal IncarnationIds Incarnations => _codec.Incarnations;

    /// <summary>Reports every change.</summary>
    public ChangeFeed Changes { get; } = new();

    /// <summary>Entries of any kind.</summary>
    public long Count => Sum(static p => p.Counts.Entries);

    /// <summary>Entries that are not tombstones; expired ones count until <see cref="Expire"/> finds them.</summary>
    public long Live => Sum(static p => p.Counts.Entries - p.Counts.Tombstones);

    /// <summary>Live entries with an expiry.</summary>
    public long Expiring => Sum(static p => p.Counts.Expiring);

    /// <summary>Values to fetch again (<see cref="EntryKind.Missing"/>): how many now, and how many ever.</summary>
    public (long Now, long Ever) Missing =>
        (Sum(static p => p.Counts.Missing), Sum(static p => p.Expirer.Missed));

    /// <summary>Deleted or expired entries, without the missing values.</summary>
    internal long Tombstones
    {
        get
        {
            // Each tick asks several times.
            long sum = 0;
            foreach (var partition in _partitions)
                sum += partition.Counts.Tombstones - partition.Counts.Missing;
            return sum;
        }
    }

    /// <inheritdoc cref="Sweeps.Expirer.LatestExpiredMs"/>
    internal long LatestExpiredMs => _partitions.Max(static p => p.Expirer.LatestExpiredMs);

    /// <summary>Bytes in records, and bytes held from the system for them.</summary>
    public (long Used, long Reserved) Memory => (_arena.UsedBytes, _arena.ReservedBytes);

    /// <summary>
    /// Has the processor fetch the bucket of a key that will be looked up soon: for up to <see cref="MaxAhead"/> keys,
    /// and then <see cref="FetchRecordsAhead"/>.
    /// </summary>
    public void FetchAhead(ReadOnlySpan<byte> key)
    {
        var owner = StorageKey.IsMarked(key) ? OwnerOf(key) : key;
        _ahead.Add(owner, StorageKey.Hash(owner, _seed));
    }

    /// <summary>Has it fetch the records to which those buckets lead.</summary>
    public void FetchRecordsAhead() => _ahead.FetchRecords();

    /// <summary>Finds the entry of a key, tombstones included.</summary>
    public bool TryGet(ReadOnlySpan<byte> key, out EntryView entry)
    {
        var place = Find(key, out var partition);
        entry = place.Exists ? place.Read(_codec) : default;
        return place.Exists;
    }

    /// <summary>
    /// Finds the own entry of a key in a partition by its hash under the keyspace's seed, tombstones included.
    /// </summary>
    public bool TryFind(int partition, ulong hash, out EntryView entry)
    {
        var record = _partitions[partition].Keys.Find(hash);
        var exists = record != null && !record->IsBare;
        entry = exists ? Record.View(record, _codec) : default;
        return exists;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _arena.Dispose();
        Cold.Dispose();
    }

    internal Partition PartitionOf(int slot) => _partitions[slot >> SlotsPerPartitionShift];

    /// <summary>Finds the place of a storage key.</summary>
    internal EntryPlace Find(ReadOnlySpan<byte> name, out Partition partition)
    {
        partition = Locate(name, out var place);
        return place;
    }

    /// <summary>Finds the place of a key that may have members.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal Partition LocateOwner(ReadOnlySpan<byte> key, out EntryPlace place)
    {
        _recent.Use(key);
        return LocateKey(key, _recent.Hash, _recent.Slot, out place);
    }

    // For the paths of every command. Copying a struct whose fields were just written stalls the processor.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Partition Locate(ReadOnlySpan<byte> name, out EntryPlace place) => StorageKey.IsMarked(name)
        ? LocateMarked(name, out place)
        : LocateKey(name, StorageKey.Hash(name, _seed), Slot.OfKey(name), out place);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private Partition LocateMarked(ReadOnlySpan<byte> name, out EntryPlace place)
    {
        var parsed = StorageKey.Parse(name);
        var owner = parsed.IsMember ? parsed.Owner.In(ref _owner) : name;
        var partition = LocateOwner(owner, out place);
        if (parsed.IsExpiry)
        {
            place.Type = KeyTypes.Expiry;
            place.Exists = partition.MembersOf(place.Key).Expiry != null;
        }
        else if (parsed.IsMember)
        {
            (place.Type, place.MemberAt) = (parsed.Collection, name.Length - parsed.Member.Length);
            partition.Members.Find(ref place, parsed.Member);
        }
        return partition;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Partition LocateKey(ReadOnlySpan<byte> key, ulong hash, int slot, out EntryPlace place)
    {
        var partition = PartitionOf(slot);
        var record = partition.Keys.Find(key, hash);
        place = default;
        place.Key = record;
        (place.Hash, place.Slot, place.Exists) = (hash, slot, record != null && !record->IsBare);
        return partition;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private ReadOnlySpan<byte> OwnerOf(ReadOnlySpan<byte> name) => StorageKey.Parse(name).Owner.In(ref _owner);

    private void CreatePartitions()
    {
        for (var i = 0; i < Partitions; i++)
        {
            _partitions[i] = new Partition(_arena, _codec, _seed) { Documents = Documents };
            _partitions[i].UsePins(Pins);
            _partitions[i].Expirer.Kept = Kept;
            _partitions[i].Expirer.Changes = Changes;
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
