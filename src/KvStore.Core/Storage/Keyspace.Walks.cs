using KvStore.Core.Slots;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <content>
/// Walks over all entries, chunk by chunk: a cursor is the partition in the low 6 bits and <see cref="BucketCursor"/>
/// above.
/// </content>
public sealed unsafe partial class Keyspace
{
    /// <summary>A cursor within a partition: its members were shown, and none of its keys.</summary>
    public const ulong AfterMembers = 1;

    /// <summary>
    /// A walk passes this many buckets for each entry of its budget: a keyspace that was emptied is all empty buckets.
    /// </summary>
    private const long BucketsPerEntry = 10;

    /// <summary>An expired member also leaves its collection's indexes, at the cost of this many buckets.</summary>
    private const int BucketsPerExpiredMember = 3;

    /// <summary>A flush copies its survivors only if they are at most one in this many entries.</summary>
    private const int EntriesPerSurvivor = 4;

    /// <summary>Bounds the memory of those copies.</summary>
    private const long MaxSurvivorBytes = 64 << 20;

    // Partitions take turns to be first, so that one busy queue cannot use every budget.
    private int _firstCollected;

    /// <summary>
    /// Walks on from <paramref name="cursor"/> until at least <paramref name="budget"/> entries, or ten times as many
    /// buckets, were visited. An entry that is there from the first call to the last is visited at least once.
    /// </summary>
    /// <param name="cursor">0, or what the last call returned.</param>
    /// <param name="budget">Entries.</param>
    /// <param name="liveAtMs">
    /// Show only what clients see at this time; <see cref="Everything"/> for tombstones too.
    /// </param>
    /// <param name="visitor">Must not change the keyspace.</param>
    /// <returns>Where to go on; 0 when the walk is complete.</returns>
    public ulong Scan<TVisitor>(ulong cursor, int budget, long liveAtMs, ref TVisitor visitor)
        where TVisitor : IEntryVisitor, allows ref struct
    {
        var buckets = Math.Max(budget, 1) * BucketsPerEntry;
        var partition = (int)(cursor & (Partitions - 1));
        var within = cursor >> PartitionBits;
        while (budget > 0 && buckets-- > 0)
        {
            within = _partitions[partition].Visit(within, liveAtMs, ref visitor, out var visited);
            budget -= visited;
            if (within == 0 && ++partition == Partitions)
                return 0;
        }
        return (within << PartitionBits) | (uint)partition;
    }

    /// <summary>
    /// Turns entries whose expiry has passed into tombstones of the same version, from <paramref name="cursor"/> on, in
    /// at most <paramref name="buckets"/> buckets; partitions without an expiry cost one.
    /// </summary>
    /// <param name="cursor">0, or what the last call returned.</param>
    /// <param name="buckets">How many at most.</param>
    /// <param name="nowMs">Unix milliseconds.</param>
    /// <param name="expired">Grows by how many had expired.</param>
    /// <param name="upToClock">Values stay whose version's clock is above this.</param>
    /// <returns>Where to go on; 0 when the walk is complete.</returns>
    public ulong Expire(ulong cursor, int buckets, long nowMs, ref int expired, ulong upToClock = ulong.MaxValue)
    {
        var partition = (int)(cursor & (Partitions - 1));
        var within = cursor >> PartitionBits;
        while (buckets-- > 0)
        {
            var before = expired;
            within = _partitions[partition] is { Expiring: 0, Rules: 0, Missing: 0 }
                ? 0
                : _partitions[partition].Expire(within, nowMs, upToClock, ref expired);
            if (_partitions[partition].Members > 0)
                buckets -= BucketsPerExpiredMember * (expired - before);
            if (within == 0 && ++partition == Partitions)
                return 0;
        }
        return (within << PartitionBits) | (uint)partition;
    }

    /// <summary>
    /// Walks on through one partition, and shows the entries of any kind in some of its slots: first the members of all
    /// collections, then the keys. So an entry that was there from the first call on is shown, or what has covered it:
    /// a key that covers a member, which the first pass would have come to later, is shown by the second one.
    /// </summary>
    /// <param name="partition">From 0 to 63.</param>
    /// <param name="slots">Which slots.</param>
    /// <param name="cursor">
    /// 0, or what the last call for this partition returned. Its lowest bit is the pass, and <see cref="BucketCursor"/>
    /// stands above it. <see cref="AfterMembers"/> lies between the passes.
    /// </param>
    /// <param name="budget">Entries, those of other slots included.</param>
    /// <param name="visitor">Must not change the keyspace.</param>
    /// <returns>Where to go on in the partition; 0 when it is complete.</returns>
    public ulong ScanSlots<TVisitor>(int partition, SlotSet slots, ulong cursor, int budget, ref TVisitor visitor)
        where TVisitor : IEntryVisitor, allows ref struct
    {
        ArgumentNullException.ThrowIfNull(slots);
        var walked = _partitions[partition];
        if (cursor == 0 && walked.Members == 0)
            cursor = AfterMembers;
        var isOfMembers = (cursor & 1) == 0;
        var within = cursor >> 1;
        var buckets = Math.Max(budget, 1) * BucketsPerEntry;
        var filter = slots.IsFull ? null : slots;
        while (budget > 0 && buckets-- > 0)
        {
            within = walked.VisitSlots(within, filter, isOfMembers, _nowMs, ref visitor, out var visited);
            if (within == 0)
                return isOfMembers ? AfterMembers : 0;
            budget -= visited;
        }
        return (within << 1) | (cursor & 1);
    }

    /// <summary>Walks on so through several partitions.</summary>
    /// <param name="cursor">
    /// The first partition, or what the last call returned: the partition in the low 6 bits, and the cursor within it
    /// above.
    /// </param>
    /// <param name="last">The last partition.</param>
    /// <param name="slots">As above, and as of each of the partitions.</param>
    /// <param name="budget">As above.</param>
    /// <param name="visitor">As above.</param>
    /// <returns>Where to go on; 0 when the last one is complete.</returns>
    public ulong ScanSlots<TVisitor>(ulong cursor, int last, SlotSet slots, int budget, ref TVisitor visitor)
        where TVisitor : IEntryVisitor, allows ref struct
    {
        var partition = (int)(cursor & (Partitions - 1));
        var within = ScanSlots(partition, slots, cursor >> PartitionBits, budget, ref visitor);
        if (within == 0 && ++partition > last)
            return 0;
        return (within << PartitionBits) | (uint)partition;
    }

    /// <summary>
    /// Marks as missing the expired values whose deadline is after <paramref name="nowMs"/>, unless their expiry is
    /// final. The cursor and the result are as for <see cref="Expire"/>.
    /// </summary>
    internal ulong MarkEarly(ulong cursor, int buckets, long nowMs, IReadOnlyList<ExpiryBound> final)
    {
        var (partition, within) = ((int)(cursor & (Partitions - 1)), cursor >> PartitionBits);
        while (buckets-- > 0)
        {
            if (within != 0 || _partitions[partition].LatestExpiredMs > nowMs)
                within = _partitions[partition].MarkEarly(within, nowMs, final);
            if (within == 0 && ++partition == Partitions)
                return 0;
        }
        return (within << PartitionBits) | (uint)partition;
    }

    /// <summary>Turns the value of a key, which has expired, into a tombstone of the same version.</summary>
    public void ExpireKey(ReadOnlySpan<byte> key)
    {
        var partition = PartitionOf(Slot.Of(key));
        partition.ExpireRecord(partition.Find(key, StorageKey.Hash(key, _seed)), _nowMs);
    }

    /// <summary>
    /// Removes up to <paramref name="budget"/> of the oldest deleted members from collections that have many, without
    /// a walk over the buckets, and returns how many. The caller knows what <see cref="Collect"/> needs.
    /// </summary>
    /// <param name="upToClock">Tombstones stay whose version's clock is above this.</param>
    /// <param name="budget">How many at most.</param>
    public int CollectOldestMembers(ulong upToClock, int budget)
    {
        var collected = 0;
        _firstCollected = (_firstCollected + 1) % Partitions;
        for (var i = 0; i < Partitions && budget > 0; i++)
            collected += _partitions[(_firstCollected + i) % Partitions].Reclaimer.CollectOldest(upToClock, ref budget);
        return collected;
    }

    /// <summary>
    /// Frees up to so many members of deleted collections, and shrinks tables that have become sparse.
    /// </summary>
    public void Reclaim(int budget)
    {
        for (var i = 0; i < Partitions && budget > 0; i++)
            budget -= _partitions[i].Reclaim(budget);
    }

    /// <summary>
    /// Removes tombstones from <paramref name="cursor"/> on, in at most <paramref name="buckets"/> buckets; partitions
    /// without a tombstone cost one. The caller knows that no older entry of these keys can come any more.
    /// </summary>
    /// <param name="cursor">0, or what the last call returned.</param>
    /// <param name="buckets">How many at most.</param>
    /// <param name="upToClock">Tombstones stay whose version's clock is above this.</param>
    /// <param name="expiredByMs">
    /// Tombstones of expired values stay whose expiry, in Unix milliseconds, is later than this.
    /// </param>
    /// <param name="collected">Grows by how many were removed.</param>
    /// <param name="expiredUpToClock">
    /// They also stay if they or their key's expiry entry are newer than this. An expiry entry that applies to nothing
    /// is removed under the same conditions.
    /// </param>
    /// <returns>Where to go on; 0 when the walk is complete.</returns>
    public ulong Collect(
        ulong cursor,
        int buckets,
        ulong upToClock,
        long expiredByMs,
        ref int collected,
        ulong expiredUpToClock = ulong.MaxValue)
    {
        var partition = (int)(cursor & (Partitions - 1));
        var within = cursor >> PartitionBits;
        while (buckets-- > 0)
        {
            within = _partitions[partition].Tombstones == 0
                ? 0
                : _partitions[partition].Collect(within, upToClock, expiredByMs, expiredUpToClock, ref collected);
            if (within == 0 && ++partition == Partitions)
                return 0;
        }
        return (within << PartitionBits) | (uint)partition;
    }

    /// <summary>Copies the entries above a version; null if they are too many, or copies would lose state.</summary>
    private List<Survivor>? TryCopyNewer(VersionStamp version)
    {
        // A copy of a corrupt record would get a matching digest.
        if (_suspects.Count > 0)
            return null;
        var (survivors, records) = (new List<Survivor>(), new List<nint>());
        var (maxCount, bytes) = (Count / EntriesPerSurvivor, 0L);
        foreach (var partition in _partitions)
        {
            records.Clear();
            partition.FindNewer(version, records);
            // Members are numbered again. In their old order no number rises, so a running HSCAN misses none.
            foreach (Record* record in records.OrderBy(SequenceOf))
            {
                bytes += record->Size + partition.NameOf(record).Length;
                if (survivors.Count == maxCount || bytes > MaxSurvivorBytes || partition.IsRetired(record))
                    return null;
                var entry = Record.View(record, _incarnationIds);
                var name = partition.NameOf(record).ToArray();
                survivors.Add(new(name, entry.Version, entry.Kind, entry.ExpiresAtMs, entry.Value.ToArray()));
            }
        }
        return survivors;
    }

    private static uint SequenceOf(nint record) =>
        ((Record*)record)->Form == RecordForm.Member ? Record.Sequence((Record*)record) : 0;

    private long DropAllBut(List<Survivor> survivors)
    {
        var (dropped, observer) = (DropAll(), Observer);
        // For observers these entries have not changed.
        Observer = null;
        foreach (var (name, version, kind, expiresAtMs, value) in survivors)
            Apply(name, new EntryView(version, kind, expiresAtMs, value), out _, out _);
        Observer = observer;
        return dropped - Count;
    }

    private sealed record Survivor(byte[] Name, VersionStamp Version, EntryKind Kind, long ExpiresAtMs, byte[] Value);
}
