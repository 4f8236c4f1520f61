using KvStore.Core.Slots;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <content>
/// Walks, a bucket at a time where they may be long; at the end those that sort out what memory has changed by itself.
/// </content>
internal sealed unsafe partial class Partition
{
    // Then links are not followed: one of what is removed may have rotted.
    private bool _isSifting;

    /// <summary>
    /// Visits the bucket at <paramref name="cursor"/> and says which is next, in the order of
    /// <see cref="BucketCursor"/>; 0 when all were visited.
    /// </summary>
    public ulong Visit<TVisitor>(ulong cursor, long liveAtMs, ref TVisitor visitor, out int visited)
        where TVisitor : IEntryVisitor, allows ref struct
    {
        visited = 0;
        var mask = (ulong)_buckets.Length - 1;
        for (var link = _buckets[cursor & mask]; link != 0; link = RecordAt(link)->Next)
        {
            visited++;
            if (RecordAt(link)->IsBare)
                continue;
            var record = RecordAt(link);
            if (liveAtMs == Keyspace.Everything)
                visitor.Visit(Record.Key(record), Record.View(record, incarnations));
            else if (IsLive(record, liveAtMs) && !RingOf(record).HasLiveMember(liveAtMs))
                visitor.Visit(Record.Key(record), Effective(record));
        }
        return BucketCursor.Next(cursor, mask);
    }

    /// <summary>As <see cref="Visit"/>, for the keys of a database that clients see; how many.</summary>
    public ulong VisitKeys<TVisitor>(ulong cursor, int database, long nowMs, ref TVisitor visitor, out int shown)
        where TVisitor : IKeyVisitor, allows ref struct
    {
        shown = 0;
        var mask = (ulong)_buckets.Length - 1;
        for (var link = _buckets[cursor & mask]; link != 0; link = RecordAt(link)->Next)
        {
            var record = RecordAt(link);
            if (record->IsMember || StorageKey.DatabaseOf(Record.Key(record)) != database)
                continue;
            var collection = RingOf(record).TypeAt(nowMs);
            if (collection == KeyType.None && !IsLive(record, nowMs)
                && !(nowMs == Keyspace.Everything && HasLapsed(record)))
                continue;
            var type = collection == KeyType.None ? KeyType.String : collection;
            visitor.Visit(StorageKey.ClientKey(Record.Key(record)), type);
            shown++;
        }
        return BucketCursor.Next(cursor, mask);
    }

    /// <summary>
    /// As <see cref="Visit"/>, for entries of any kind in some of the slots, null for all: either members of
    /// collections, or the others.
    /// </summary>
    public ulong VisitSlots<TVisitor>(
        ulong cursor, SlotSet? slots, bool isOfMembers, long nowMs, ref TVisitor visitor, out int visited)
        where TVisitor : IEntryVisitor, allows ref struct
    {
        visited = 0;
        var mask = (ulong)_buckets.Length - 1;
        for (var link = _buckets[cursor & mask]; link != 0; link = RecordAt(link)->Next)
        {
            visited++;
            var record = RecordAt(link);
            if (record->IsBare || record->IsMember != isOfMembers)
                continue;
            var key = Record.Key(record);
            if (slots != null && !slots.Contains(Slot.Of(key)))
                continue;
            // An expired member and its expiry entry may both be collected before the walk reaches the latter.
            if (isOfMembers && Rules > 0 && record->Kind != EntryKind.Deleted && !record->IsExpiry
                && !IsLive(record, nowMs)
                && RingOf(OwnerOf(record)).Head.Expiry is var expiry && expiry != null)
                visitor.Visit(Record.Key(expiry), Record.View(expiry, incarnations));
            visitor.Visit(key, Record.View(record, incarnations));
        }
        return BucketCursor.Next(cursor, mask);
    }

    /// <summary>
    /// As <see cref="Keyspace.Collect"/>, for one bucket. Returns the next bucket, 0 at the end.
    /// </summary>
    public ulong Collect(ulong cursor, ulong upToClock, long expiredByMs, ulong expiredUpToClock, ref int collected)
    {
        var mask = (ulong)_buckets.Length - 1;
        ref var link = ref _buckets[cursor & mask];
        while (link != 0)
        {
            var record = RecordAt(link);
            var isCollectable = record->Kind switch
            {
                EntryKind.Deleted => true,
                EntryKind.Expired => IsDue(record, expiredByMs, expiredUpToClock),
                _ => record->IsExpiry
                    && record->Clock <= expiredUpToClock
                    && RingOf(OwnerOf(record)) is { Head.IsSpent: true } ring
                    && ring.IsSpent(expiredByMs, out _),
            };
            if (!isCollectable || record->Clock > upToClock)
            {
                link = ref record->Next;
                continue;
            }
            Remove(ref link);
            collected++;
        }
        SweepEmptied();
        return BucketCursor.Next(cursor, mask);
    }

    /// <summary>
    /// Drops every entry at or below <paramref name="flushVersion"/>; how many.
    /// </summary>
    public int DropUpTo(VersionStamp flushVersion)
    {
        var dropped = 0;
        for (var i = 0; i < _buckets.Length; i++)
        {
            ref var link = ref _buckets[i];
            while (link != 0)
            {
                var record = RecordAt(link);
                if (record->IsBare || Record.Version(record, incarnations) > flushVersion)
                {
                    link = ref record->Next;
                    continue;
                }
                Remove(ref link);
                dropped++;
            }
        }
        SweepEmptied();
        if (Count == 0)
            Clear();
        return dropped;
    }

    /// <summary>
    /// Goes on deriving the digests from the records, by one bucket, or begins with it. False when it was the last:
    /// then <see cref="SlotDigests.EndScrub"/> follows.
    /// </summary>
    /// <param name="sums">Where to, at the beginning.</param>
    /// <param name="cost">What that took, in buckets of small records.</param>
    public bool Scrub(UInt128[] sums, out int cost)
    {
        const int bytesPerBucket = 1024;
        if (!Digests.IsScrubbing)
            Digests.BeginScrub(sums);
        cost = 1;
        if (Count == 0 && Digests.ScrubCursor == 0)
            return false;
        var mask = (ulong)_buckets.Length - 1;
        for (var link = _buckets[Digests.ScrubCursor & mask]; link != 0; link = RecordAt(link)->Next)
        {
            if (RecordAt(link)->IsBare)
                continue;
            var key = Record.Key(RecordAt(link));
            var entry = Record.View(RecordAt(link), incarnations);
            Digests.Derive(Slot.Of(key), ContentHash.DigestTerm(key, entry));
            cost += entry.Value.Length / bytesPerBucket;
        }
        return Digests.PassBucket(mask);
    }

    /// <summary>
    /// True when <paramref name="record"/> is what its key leads to: a record whose key has rotted is found under none.
    /// </summary>
    private bool IsFound(Record* record)
    {
        var key = Record.Key(record);
        return (Slot.Of(key) & ~(Keyspace.SlotsPerPartition - 1)) == first && Find(key, Hash(key)) == record;
    }

    /// <summary>
    /// Goes over the records of some slots, and removes those that no key leads to and those that
    /// <paramref name="judge"/> does not let stay. What is counted of the records is counted anew: their kinds may have
    /// rotted too.
    /// </summary>
    /// <returns>How many were removed.</returns>
    public int Sift<TJudge>(SlotSet slots, ref TJudge judge)
        where TJudge : IEntryJudge, allows ref struct
    {
        var removed = 0;
        _isSifting = true;
        for (var i = 0; i < _buckets.Length; i++)
        {
            ref var link = ref _buckets[i];
            while (link != 0)
            {
                var record = RecordAt(link);
                var key = Record.Key(record);
                if (record->IsBare || !slots.Contains(Slot.Of(key))
                    || (IsFound(record) && judge.MayStay(key, Record.View(record, incarnations))))
                {
                    link = ref record->Next;
                    continue;
                }
                Remove(ref link);
                removed++;
            }
        }
        _isSifting = false;
        if (removed > 0)
        {
            RebuildRings();
            Digests.RestartScrub();
        }
        CountAnew();
        return removed;
    }

    private void CountAnew()
    {
        (Tombstones, TombstoneBytes, Expiring, Members, Rules, Missing) = (0, 0, 0, 0, 0, 0);
        Array.Clear(_databases);
        foreach (var head in _buckets)
        {
            for (var link = head; link != 0; link = RecordAt(link)->Next)
                Tally(RecordAt(link), +1);
        }
    }
}
