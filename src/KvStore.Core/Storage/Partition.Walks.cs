using System.Buffers.Binary;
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
            var entry = Record.View(RecordAt(link), incarnations);
            if (liveAtMs == Keyspace.Everything
                || (entry.IsLive(liveAtMs) && !RingOf(RecordAt(link)).HasLiveMember(liveAtMs)))
                visitor.Visit(Record.Key(RecordAt(link)), entry);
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
            if (collection == KeyType.None && (record->IsBare || !Record.View(record, incarnations).IsLive(nowMs)))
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
        ulong cursor, SlotSet? slots, bool isOfMembers, ref TVisitor visitor, out int visited)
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
            if (slots == null || slots.Contains(Slot.Of(key)))
                visitor.Visit(key, Record.View(record, incarnations));
        }
        return BucketCursor.Next(cursor, mask);
    }

    /// <summary>
    /// Turns what has expired in one bucket, of versions up to a clock, into tombstones of the same version; the next
    /// bucket, 0 at the end.
    /// </summary>
    public ulong Expire(ulong cursor, long nowMs, ulong upToClock, ref int expired)
    {
        var mask = (ulong)_buckets.Length - 1;
        var link = _buckets[cursor & mask];
        while (link != 0)
        {
            var record = RecordAt(link);
            link = record->Next;
            if (!record->HasExpiry || record->Kind != EntryKind.Value || record->Clock > upToClock)
                continue;
            if (Record.View(record, incarnations).IsLive(nowMs))
                continue;
            ExpireRecord(record);
            expired++;
        }
        return BucketCursor.Next(cursor, mask);
    }

    /// <summary>Turns a value that has expired into a tombstone of the same version.</summary>
    public void ExpireRecord(Record* record)
    {
        var entry = Record.View(record, incarnations);
        Span<byte> valueHash = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(valueHash, ContentHash.OfValue(entry.Value));
        var tombstone = new EntryView(entry.Version, EntryKind.Expired, entry.ExpiresAtMs, valueHash);
        record = Rewrite(record, Hash(Record.Key(record)), tombstone);
        Observer?.OnExpired(Record.Key(record));
    }

    /// <summary>
    /// Removes the tombstones of one bucket that were stamped up to <paramref name="upToClock"/>, those of expired
    /// values only where the expiry is at or before <paramref name="expiredByMs"/>; the next bucket, 0 at the end.
    /// </summary>
    public ulong Collect(ulong cursor, ulong upToClock, long expiredByMs, ref int collected)
    {
        var mask = (ulong)_buckets.Length - 1;
        ref var link = ref _buckets[cursor & mask];
        while (link != 0)
        {
            var record = RecordAt(link);
            if (record->Kind == EntryKind.Value
                || record->Clock > upToClock
                || (record->Kind == EntryKind.Expired && Record.ExpiresAtMs(record) > expiredByMs))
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
        (Tombstones, TombstoneBytes, Expiring, Members) = (0, 0, 0, 0);
        Array.Clear(_databases);
        foreach (var head in _buckets)
        {
            for (var link = head; link != 0; link = RecordAt(link)->Next)
                Tally(RecordAt(link), +1);
        }
    }
}
