using KvStore.Core.Slots;
using KvStore.Core.Storage.Pages;
using KvStore.Core.Storage.Sets;

namespace KvStore.Core.Storage.Sweeps;

/// <summary>Shows the entries of a partition, a bucket or a page at a time.</summary>
/// <param name="partition">The partition.</param>
/// <param name="slots">Only these slots; null for all.</param>
/// <param name="liveAtMs">Only what clients see at this time; <see cref="Keyspace.Everything"/> for all
/// entries.</param>
/// <param name="nowMs">
/// With all entries, a member that has expired by this time follows its key's expiry entry; 0 to show each entry once.
/// </param>
internal readonly unsafe struct EntryWalk(Partition partition, SlotSet? slots, long liveAtMs, long nowMs)
{
    /// <summary>Visits what is at a cursor, and returns the next one.</summary>
    /// <param name="cursor">A <see cref="WalkCursor"/>.</param>
    /// <param name="visitor">Must not change the keyspace.</param>
    /// <param name="passed">How many entries and keys it has passed, shown or not.</param>
    public ulong Step<TVisitor>(ulong cursor, ref TVisitor visitor, out int passed)
        where TVisitor : IEntryVisitor, allows ref struct
    {
        var (pass, position) = (WalkCursor.PassOf(cursor), WalkCursor.PositionOf(cursor));
        passed = 0;
        if (IsEmpty(pass))
            return WalkCursor.Next(pass, 0);
        if (pass == WalkPass.Pages)
        {
            var page = partition.Large.Pages.From(position);
            if (page != null && ((LargeSet*)page->Owner)->Key is var key && key != null
                && page->Order != PageOrder.Score)
                passed = VisitPage(new EntryPlace { Key = key }.FirstOf(page), ref visitor) + WeightOf(page->Length);
            return WalkCursor.Next(pass, page == null ? 0 : page->Id + 1);
        }
        ref var buckets = ref partition.Keys.Buckets;
        buckets.FetchAhead(position);
        for (var link = buckets[position]; link != 0; link = BucketTable.Next(link))
        {
            var key = KeyTable.RecordAt(link);
            passed += pass == WalkPass.Keys ? VisitOwn(key, ref visitor) : VisitPacked(key, ref visitor);
        }
        return WalkCursor.Next(pass, BucketCursor.Next(position, buckets.MaskAt(position)));
    }

    /// <summary>Whether a pass would show nothing.</summary>
    public bool IsEmpty(WalkPass pass) => pass switch
    {
        WalkPass.Packed => partition.Counts.Entries == partition.Counts.Own + partition.Counts.Paged,
        WalkPass.Pages => partition.Counts.Paged == 0,
        _ => partition.Counts.Own == 0,
    };

    // A large value counts as many entries, so that a budget of entries also bounds the bytes.
    private static int WeightOf(int bytes) => bytes >> 18;

    private bool IsWanted(Record* key) => slots is null || slots.Contains(Slot.Of(Record.Key(key)));

    private int VisitOwn<TVisitor>(Record* key, ref TVisitor visitor)
        where TVisitor : IEntryVisitor, allows ref struct
    {
        if (key->IsBare || !IsWanted(key))
            return 1;
        if (liveAtMs == Keyspace.Everything)
            visitor.Visit(Record.Key(key), Record.View(key, partition.Codec));
        else
            VisitIfLive(new EntryPlace { Key = key, Exists = true }, ref visitor);
        return 1 + WeightOf(key->OwnSize + Record.ColdBytes(key));
    }

    private int VisitPacked<TVisitor>(Record* key, ref TVisitor visitor)
        where TVisitor : IEntryVisitor, allows ref struct
    {
        if (key->Form == RecordForm.Plain)
            return 0;
        if (liveAtMs == Keyspace.Everything && IsWanted(key))
            VisitExpiry(key, ref visitor);
        var place = new EntryPlace { Key = key };
        var deadlines = Record.HasPackedDeadlines(key) ? VisitPage(place.FirstDeadline, ref visitor) : 0;
        return key->IsPacked ? deadlines + VisitPage(place.FirstOf(null), ref visitor) : 1;
    }

    private int VisitPage<TVisitor>(EntryPlace member, ref TVisitor visitor)
        where TVisitor : IEntryVisitor, allows ref struct
    {
        var key = member.Key;
        if (!IsWanted(key))
            return 1;
        // An expired member and its expiry entry may both be collected, so the one must not be shown without the other.
        if (member.Page != null && nowMs != 0 && new MemberSet(key, member.Set, partition.Packed) is var set
            && (set.IsRetired || set.Lapsed > 0 || partition.MembersOf(key).MayHaveExpired(set, nowMs)))
            VisitExpiry(key, ref visitor);
        // The same goes for a field and its deadline entry.
        var showsDeadlines = nowMs != 0 && member.Type == KeyType.Hash && FieldExpirer.DeadlinesOf(key) != null;
        var (count, mark) = (0, partition.Codec.Scratch.Mark);
        if (liveAtMs == Keyspace.Everything && !showsDeadlines)
        {
            for (var page = partition.ReadFrom(member); page.TryRead(out var name, out var entry); count++)
                visitor.Visit(name, entry);
            return count;
        }
        for (; member.IsInPage; member.Skip(), count++, partition.Codec.Scratch.Release(mark))
        {
            if (showsDeadlines && partition.Fields.PartnerOf(member) is { Exists: true } deadline)
                visitor.Visit(partition.NameOf(deadline), deadline.Read(partition.Codec));
            if (liveAtMs == Keyspace.Everything)
                visitor.Visit(partition.NameOf(member), member.Read(partition.Codec));
            else
                VisitIfLive(member, ref visitor);
        }
        return count;
    }

    private void VisitExpiry<TVisitor>(Record* key, ref TVisitor visitor)
        where TVisitor : IEntryVisitor, allows ref struct
    {
        if (new EntryPlace { Key = key }.Expiry is { Exists: true } expiry)
            visitor.Visit(partition.NameOf(expiry), expiry.Read(partition.Codec));
    }

    private void VisitIfLive<TVisitor>(EntryPlace place, ref TVisitor visitor)
        where TVisitor : IEntryVisitor, allows ref struct
    {
        if (place.Type == KeyTypes.FieldDeadline || partition.Fields.HasPassed(place, liveAtMs))
            return;
        var entry = partition.Expirer.Effective(place);
        if (entry.IsLive(liveAtMs) && !partition.MembersOf(place.Key).Hides(place, liveAtMs))
            visitor.Visit(partition.NameOf(place), entry);
    }
}
