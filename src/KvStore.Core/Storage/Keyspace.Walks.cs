using KvStore.Core.Slots;
using KvStore.Core.Storage.Sets;
using KvStore.Core.Storage.Sweeps;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <content>
/// Walks over all entries, chunk by chunk: a cursor is the partition in the low 6 bits and a <see cref="WalkCursor"/>
/// above.
/// </content>
public sealed unsafe partial class Keyspace
{
    /// <summary>A cursor within a partition: its members were shown, and none of its keys.</summary>
    public const ulong AfterMembers = (ulong)WalkPass.Keys;

    /// <summary>
    /// A walk passes this many buckets for each entry of its budget: a keyspace that was emptied is all empty buckets.
    /// </summary>
    private const long BucketsPerEntry = 10;

    /// <summary>Moving a key out of a sparse chunk costs as much as freeing this many members.</summary>
    private const int MembersPerRelocation = 4;

    /// <summary>Where no deadline has passed, spent expiry entries are sought at this part of the usual pace.</summary>
    private const int RestingPace = 10;

    // Where the collection of deleted members goes on, and where a compaction does.
    private ulong _collectedCursor;
    private ulong _compactedCursor;

    /// <summary>Whether a walk comes to one cursor within a partition before another. Neither is the end.</summary>
    public static bool IsBefore(ulong one, ulong other) => WalkCursor.IsBefore(one, other);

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
            within = new EntryWalk(_partitions[partition], null, liveAtMs, nowMs: 0)
                .Step(within, ref visitor, out var visited);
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
        var sweep = new ExpirySweep(new(nowMs, upToClock));
        cursor = Run(cursor, buckets, ref sweep);
        expired += sweep.Expired;
        return cursor;
    }

    /// <summary>As <see cref="Expire"/>, but it skips or slows down in partitions where nothing is due.</summary>
    internal ulong ExpireDue(ulong cursor, int buckets, long nowMs, ref int expired)
    {
        var (index, within) = ((int)(cursor & (Partitions - 1)), cursor >> PartitionBits);
        var sweep = new ExpirySweep(new(nowMs, ulong.MaxValue));
        while (buckets > 0 && index < Partitions)
        {
            var partition = _partitions[index];
            var isDue = partition.Deadlines.MayHavePassed(nowMs) || partition.Counts.Missing > 0;
            if (within == 0 && !isDue && partition.Counts.Rules == 0)
            {
                index++;
                continue;
            }
            if (within == 0)
                partition.Deadlines.BeginPass();
            within = Step(partition, within, ref sweep, ref buckets);
            buckets -= isDue ? 0 : RestingPace - 1;
            if (within != 0)
                continue;
            partition.Deadlines.EndPass();
            index++;
        }
        expired += sweep.Expired;
        return index == Partitions ? 0 : (within << PartitionBits) | (uint)index;
    }

    /// <summary>
    /// Walks on through one partition, and shows the entries of any kind in some of its slots: first the members of all
    /// collections, then the keys. So an entry that was there from the first call on is shown, or what has covered it:
    /// a key that covers a member, which the walk would have come to later, is shown afterwards.
    /// </summary>
    /// <param name="partition">From 0 to 63.</param>
    /// <param name="slots">Which slots.</param>
    /// <param name="cursor">
    /// 0, or what the last call for this partition returned. A call that has shown members ends at
    /// <see cref="AfterMembers"/> at the latest.
    /// </param>
    /// <param name="budget">Entries, those of other slots included.</param>
    /// <param name="visitor">Must not change the keyspace.</param>
    /// <returns>Where to go on in the partition; 0 when it is complete.</returns>
    public ulong ScanSlots<TVisitor>(int partition, SlotSet slots, ulong cursor, int budget, ref TVisitor visitor)
        where TVisitor : IEntryVisitor, allows ref struct
    {
        ArgumentNullException.ThrowIfNull(slots);
        var walk = new EntryWalk(_partitions[partition], slots.IsFull ? null : slots, Everything, _nowMs);
        if (cursor == 0 && walk.IsEmpty(WalkPass.Packed) && walk.IsEmpty(WalkPass.Pages))
            cursor = AfterMembers;
        var buckets = Math.Max(budget, 1) * BucketsPerEntry;
        do
        {
            cursor = walk.Step(cursor, ref visitor, out var visited);
            budget -= visited;
        }
        while (budget > 0 && --buckets > 0 && cursor is not (0 or AfterMembers));
        return cursor;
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
        var sweep = new EarlySweep(nowMs, final);
        while (buckets > 0)
        {
            var expirer = _partitions[partition].Expirer;
            if (within != 0 || expirer.LatestExpiredMs > nowMs)
            {
                expirer.LatestExpiredMs = within == 0 ? nowMs : expirer.LatestExpiredMs;
                within = Step(_partitions[partition], within, ref sweep, ref buckets);
            }
            if (within == 0 && ++partition == Partitions)
                return 0;
        }
        return (within << PartitionBits) | (uint)partition;
    }

    /// <summary>Turns the value of a key, which has expired, into a tombstone of the same version.</summary>
    public void ExpireKey(ReadOnlySpan<byte> key)
    {
        var place = Find(key, out var partition);
        partition.Expirer.Expire(ref place, _nowMs);
    }

    /// <summary>
    /// Removes about <paramref name="budget"/> deleted members of large sets, without a walk over the keys, and returns
    /// how many. The caller knows what <see cref="Collect"/> needs.
    /// </summary>
    /// <param name="upToClock">Tombstones stay whose version's clock is above this.</param>
    /// <param name="budget">Members. Each page that is passed also counts as one.</param>
    public int CollectOldestMembers(ulong upToClock, int budget)
    {
        var sweep = new CollectionSweep(upToClock, expired: default, Collected) { IsOfPagesOnly = true };
        var isResumed = _collectedCursor != 0;
        _collectedCursor = Run(_collectedCursor, ref budget, ref sweep);
        if (isResumed && _collectedCursor == 0)
            _collectedCursor = Run(0, ref budget, ref sweep);
        return sweep.Collected;
    }

    /// <summary>
    /// Frees about so many members of deleted collections, shrinks tables that have become sparse, and gives memory
    /// back to the system.
    /// </summary>
    public void Reclaim(int budget)
    {
        for (var i = 0; i < Partitions && budget > 0; i++)
            budget -= _partitions[i].Reclaim(budget);
        if (budget <= 0 || (_compactedCursor == 0 && !_arena.TryBeginCompaction()))
            return;
        var sweep = new CompactionSweep(_arena);
        _compactedCursor = Run(_compactedCursor, Math.Max(budget / MembersPerRelocation, 1), ref sweep);
        if (_compactedCursor == 0)
            _arena.EndCompaction();
    }

    /// <summary>Does all that <see cref="Reclaim"/> has left to do, in one turn.</summary>
    public void ReclaimAll()
    {
        do
            Reclaim(int.MaxValue);
        while (_compactedCursor != 0);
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
        var sweep = new CollectionSweep(upToClock, new(expiredByMs, expiredUpToClock), Collected);
        cursor = Run(cursor, buckets, ref sweep);
        collected += sweep.Collected;
        return cursor;
    }

    private ulong Run<TSweep>(ulong cursor, int budget, ref TSweep sweep)
        where TSweep : ISweep =>
        Run(cursor, ref budget, ref sweep);

    private ulong Run<TSweep>(ulong cursor, ref int budget, ref TSweep sweep)
        where TSweep : ISweep
    {
        var (partition, within) = ((int)(cursor & (Partitions - 1)), cursor >> PartitionBits);
        while (budget > 0)
        {
            within = Step(_partitions[partition], within, ref sweep, ref budget);
            if (within == 0 && ++partition == Partitions)
                return 0;
        }
        return (within << PartitionBits) | (uint)partition;
    }

    /// <summary>Sweeps one page or bucket, and returns the next <see cref="WalkCursor"/>. Pages come first.</summary>
    private static ulong Step<TSweep>(Partition partition, ulong cursor, ref TSweep sweep, ref int budget)
        where TSweep : ISweep
    {
        var (pass, position) = (WalkCursor.PassOf(cursor), WalkCursor.PositionOf(cursor));
        budget--;
        if (pass != WalkPass.Keys)
        {
            var page = sweep.Needs(partition, WalkPass.Pages) ? partition.Large.Pages.From(position) : null;
            if (page != null)
            {
                var next = WalkCursor.At(WalkPass.Pages, page->Id + 1);
                if (((LargeSet*)page->Owner)->Key is var key && key != null)
                    budget -= sweep.OnPage(partition, key, page);
                return next;
            }
            position = 0;
        }
        if (!sweep.Needs(partition, WalkPass.Keys))
            return 0;
        ref var buckets = ref partition.Keys.Buckets;
        buckets.FetchAhead(position);
        for (var link = buckets[position]; link != 0;)
        {
            var key = KeyTable.RecordAt(link);
            link = key->Next;
            budget -= sweep.OnKey(partition, key);
        }
        return WalkCursor.Next(WalkPass.Keys, BucketCursor.Next(position, buckets.MaskAt(position)));
    }
}
