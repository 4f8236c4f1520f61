using KvStore.Core.Memory;
using KvStore.Core.Slots;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <content>
/// Walks, a bucket at a time where they may be long; at the end those that sort out what memory has changed by itself.
/// The lowest bit of a cursor selects the table, members first, and the bits above are its <see cref="BucketCursor"/>.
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
        for (var link = BucketAt(cursor); link != 0; link = RecordAt(link)->Next)
        {
            visited++;
            var record = RecordAt(link);
            if (!IsEntry(record))
                continue;
            if (liveAtMs == Keyspace.Everything)
                visitor.Visit(NameOf(record), Record.View(record, _incarnations));
            else if (IsLive(record, liveAtMs) && !IsHidden(record, liveAtMs))
                visitor.Visit(NameOf(record), Effective(record));
        }
        return After(cursor);
    }

    /// <summary>
    /// As <see cref="Visit"/>, for the keys of a database that clients see, with the keys' own cursor.
    /// </summary>
    public ulong VisitKeys<TVisitor>(
        ulong cursor, int database, ulong pins, long nowMs, ref TVisitor visitor, out int shown)
        where TVisitor : IKeyVisitor, allows ref struct
    {
        shown = 0;
        _keys.FetchAhead(cursor);
        for (var link = _keys[cursor]; link != 0; link = RecordAt(link)->Next)
            shown += VisitKey(RecordAt(link), database, pins, nowMs, ref visitor) ? 1 : 0;
        return BucketCursor.Next(cursor, _keys.MaskAt(cursor));
    }

    /// <summary>As <see cref="VisitKeys"/>, for all buckets at once.</summary>
    public void VisitAllKeys<TVisitor>(int database, ulong pins, long nowMs, ref TVisitor visitor)
        where TVisitor : IKeyVisitor, allows ref struct
    {
        var records = new List<nint>();
        _keys.ForEach(record =>
        {
            if (StorageKey.DatabaseOf(Record.Key((Record*)record)) == database)
                records.Add(record);
        });
        foreach (Record* record in records)
            VisitKey(record, database, pins, nowMs, ref visitor);
    }

    /// <summary>
    /// As <see cref="Visit"/>, for entries of any kind in some of the slots, null for all: either members of
    /// collections, or the others. The cursor is that table's own.
    /// </summary>
    public ulong VisitSlots<TVisitor>(
        ulong cursor, SlotSet? slots, bool isOfMembers, long nowMs, ref TVisitor visitor, out int visited)
        where TVisitor : IEntryVisitor, allows ref struct
    {
        visited = 0;
        ref var table = ref isOfMembers ? ref _members : ref _keys;
        table.FetchAhead(cursor);
        for (var link = table[cursor]; link != 0; link = RecordAt(link)->Next)
        {
            visited++;
            var record = RecordAt(link);
            if (!IsEntry(record))
                continue;
            var key = NameOf(record);
            if (slots != null && !slots.Contains(Slot.Of(key)))
                continue;
            // An expired member and its expiry entry may both be collected before the walk reaches the latter.
            if (isOfMembers && Rules > 0 && record->Kind != EntryKind.Deleted && !record->IsExpiry
                && !IsLive(record, nowMs)
                && MembersOf(OwnerOf(record)).Expiry is var expiry && expiry != null)
                visitor.Visit(Record.Key(expiry), Record.View(expiry, _incarnations));
            visitor.Visit(key, Record.View(record, _incarnations));
        }
        return BucketCursor.Next(cursor, table.MaskAt(cursor));
    }

    /// <summary>
    /// As <see cref="Keyspace.Collect"/>, for one bucket. Returns the next bucket, 0 at the end.
    /// </summary>
    public ulong Collect(ulong cursor, ulong upToClock, long expiredByMs, ulong expiredUpToClock, ref int collected)
    {
        ref var link = ref BucketAt(cursor);
        while (link != 0)
        {
            var record = RecordAt(link);
            var isCollectable = record->Kind switch
            {
                EntryKind.Deleted => IsEntry(record),
                EntryKind.Expired => IsDue(record, expiredByMs, expiredUpToClock),
                _ => record->IsExpiry
                    && record->Clock <= expiredUpToClock
                    && Record.Head(OwnerOf(record))->IsSpent
                    && MembersOf(OwnerOf(record)).IsSpent(expiredByMs),
            };
            if (!isCollectable || record->Clock > upToClock)
            {
                link = ref record->Next;
                continue;
            }
            Remove(ref link);
            collected++;
        }
        return After(cursor);
    }

    /// <summary>
    /// Frees members of dropped sets and shrinks sparse tables, and returns how much of a budget it used.
    /// </summary>
    public int Reclaim(int budget)
    {
        // Merging a bucket, which is empty as a rule, costs a fraction of freeing a member.
        const int bucketsPerMember = 8;
        var freed = Reclaimer.FreeDropped(budget);
        var buckets = (int)Math.Min((long)(budget - freed) * bucketsPerMember, int.MaxValue);
        var merged = _members.Shrink(buckets);
        merged += _keys.Shrink(buckets - merged);
        // A merged bucket may have records on both sides of a scrub's cursor.
        if (merged > 0)
            Digests.AbandonScrub();
        // One long name must not keep its buffer.
        if (_memberName.Length + _ownerName.Length > Arena.MaxSmall)
            (_memberName, _ownerName) = ([], []);
        return freed + (merged / bucketsPerMember);
    }

    /// <summary>Adds the records of the entries above a version to a list.</summary>
    public void FindNewer(VersionStamp version, List<nint> found)
    {
        void Test(nint address)
        {
            var record = (Record*)address;
            if (record->Clock >= version.Clock && IsEntry(record) && Record.Version(record, _incarnations) > version)
                found.Add(address);
        }
        var stripes = 0UL;
        for (var i = 0; i < BucketTable.Stripes; i++)
            stripes |= _newestClocks[i] >= version.Clock ? 1UL << i : 0;
        _keys.ForEach(Test, stripes);
        _members.ForEach(Test, stripes);
    }

    /// <summary>
    /// Drops every entry at or below <paramref name="flushVersion"/>; how many.
    /// </summary>
    public int DropUpTo(VersionStamp flushVersion)
    {
        Reclaimer.FreeDropped(int.MaxValue);
        var (dropped, cursor) = (0, 0UL);
        do
        {
            ref var link = ref BucketAt(cursor);
            while (link != 0)
            {
                var record = RecordAt(link);
                if (record->IsBare || Record.Version(record, _incarnations) > flushVersion)
                {
                    link = ref record->Next;
                    continue;
                }
                Remove(ref link);
                dropped++;
            }
            cursor = After(cursor);
        }
        while (cursor != 0);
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
        if (Digests.IsAbandoned || (Count == 0 && Digests.ScrubCursor == 0))
            return false;
        for (var link = BucketAt(Digests.ScrubCursor); link != 0; link = RecordAt(link)->Next)
        {
            if (!IsEntry(RecordAt(link)))
                continue;
            var key = NameOf(RecordAt(link));
            Record.Rehash(RecordAt(link));
            Digests.Derive(Slot.Of(key), TermOf(RecordAt(link), key));
            cost += Record.Value(RecordAt(link)).Length / bytesPerBucket;
        }
        return Digests.PassBucket(MaskAt(Digests.ScrubCursor));
    }

    private bool VisitKey<TVisitor>(Record* record, int database, ulong pins, long nowMs, ref TVisitor visitor)
        where TVisitor : IKeyVisitor, allows ref struct
    {
        if (StorageKey.DatabaseOf(Record.Key(record)) != database || !IsIn(record, pins))
            return false;
        var collection = MembersOf(record).TypeAt(nowMs);
        if (collection == KeyType.None && !IsLive(record, nowMs)
            && !(nowMs == Keyspace.Everything && HasLapsed(record)))
            return false;
        var type = collection == KeyType.None ? KeyType.String : collection;
        visitor.Visit(StorageKey.ClientKey(Record.Key(record)), type);
        return true;
    }

    /// <summary>
    /// True when <paramref name="record"/> is what its key leads to: a record whose key has rotted is found under none.
    /// </summary>
    private bool IsFound(Record* record)
    {
        var key = NameOf(record);
        return (Slot.Of(key) & ~(Keyspace.SlotsPerPartition - 1)) == _first && Find(key, Hash(key)) == record;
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
        var (removed, cursor) = (0, 0UL);
        _isSifting = true;
        do
        {
            ref var link = ref BucketAt(cursor);
            while (link != 0)
            {
                var record = RecordAt(link);
                var key = NameOf(record);
                if (record->IsMember && !IsEntry(record))
                {
                    Unlink(ref link);
                }
                else if (record->IsBare || !slots.Contains(Slot.Of(key))
                    || (IsFound(record) && judge.MayStay(key, Record.View(record, _incarnations))))
                {
                    link = ref record->Next;
                }
                else
                {
                    Remove(ref link);
                    removed++;
                }
            }
            cursor = After(cursor);
        }
        while (cursor != 0);
        _isSifting = false;
        RebuildSets();
        if (removed > 0)
            Digests.RestartScrub();
        ClearCounts();
        foreach (Record* record in AllRecords())
            Tally(record, +1);
        return removed;
    }

    /// <summary>Derives all indexes and sums from the records again, because some were corrupt or are gone.</summary>
    private void RebuildSets()
    {
        Reclaimer.Clear();
        var sets = Enumerable.Range(0, _sets.Length).Select(handle => _sets[handle]).Where(set => set != 0).ToList();
        foreach (MemberSet* set in sets)
        {
            set->ClearIndexes(_arena);
            (set->Digest, set->Newest, set->Bytes, set->TombstoneBytes) = (0, VersionStamp.None, 0, 0);
            (set->Expiring, set->Lapsed, set->Missing, set->IsCrowded) = (0, 0, 0, false);
        }
        var expiries = new List<nint>();
        foreach (Record* record in AllRecords())
        {
            if (record->IsCollection)
            {
                *Record.Head(record) = new KeyHead { Sets = Record.Head(record)->Sets };
            }
            else if (record->IsExpiry)
            {
                expiries.Add((nint)record);
            }
            else if (record->IsMember)
            {
                var set = SetOf(record);
                set->Digest += TermOf(record, NameOf(record));
                Admit(set, record);
                set->Index(record, _arena);
            }
        }
        foreach (Record* expiry in expiries)
            AttachExpiry(expiry);
        foreach (MemberSet* set in sets)
        {
            if (set->Count == 0)
                Free(set->IsDropped ? set : Unlink(set));
        }
        RemoveEmptyKeys();
    }

    // By link, because the name of a bare record may be corrupt.
    private void RemoveEmptyKeys()
    {
        for (var cursor = Keyspace.AfterMembers; cursor != 0; cursor = After(cursor))
        {
            ref var link = ref BucketAt(cursor);
            while (link != 0)
            {
                if (RecordAt(link)->IsBare && MembersOf(RecordAt(link)).IsEmpty)
                    Unlink(ref link);
                else
                    link = ref RecordAt(link)->Next;
            }
        }
    }

    /// <summary>The records of both tables. None may be added, moved or removed meanwhile.</summary>
    private IEnumerable<nint> AllRecords()
    {
        var cursor = 0UL;
        do
        {
            for (var link = BucketAt(cursor); link != 0; link = BucketTable.Next(link))
                yield return BucketTable.AddressOf(link);
            cursor = After(cursor);
        }
        while (cursor != 0);
    }

    private ref BucketTable TableAt(ulong cursor) => ref (cursor & 1) == 0 ? ref _members : ref _keys;

    private ref ulong BucketAt(ulong cursor)
    {
        ref var table = ref TableAt(cursor);
        table.FetchAhead(cursor >> 1);
        return ref table[cursor >> 1];
    }

    private ulong MaskAt(ulong cursor) => (TableAt(cursor).MaskAt(cursor >> 1) << 1) | 1;

    private ulong After(ulong cursor) => BucketCursor.Next(cursor, MaskAt(cursor));
}
