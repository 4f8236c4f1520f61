using KvStore.Core.Slots;
using KvStore.Core.Storage.Pages;
using KvStore.Core.Storage.Sets;

namespace KvStore.Core.Storage.Sweeps;

/// <summary>
/// Finds corrupt memory in one partition after another. It checks each page against its checksum, and then derives the
/// slots' digests from the records and from the digests of the large sets.
/// </summary>
internal sealed unsafe class Scrubber
{
    private const int BytesPerBucket = 1024;
    private const int MembersPerBucket = 4;

    private UInt128[]? _sums;
    private ulong _nextPage;

    /// <summary>
    /// Checks the next page or bucket. False when it was the last: then <see cref="SlotDigests.EndScrub"/> follows.
    /// </summary>
    /// <param name="partition">The same one, until this returns false.</param>
    /// <param name="cost">What that took, in buckets of small records.</param>
    public bool Step(Partition partition, out int cost)
    {
        var digests = partition.Digests;
        cost = 1;
        if (!digests.IsScrubbing && partition.Large.Pages.From(_nextPage) is var page && page != null)
        {
            _nextPage = page->Id + 1;
            cost += (page->Count / MembersPerBucket) + (page->Length / BytesPerBucket);
            Check(partition, page);
            return true;
        }
        _nextPage = 0;
        if (!digests.IsScrubbing)
            digests.BeginScrub(_sums ??= new UInt128[Keyspace.SlotsPerPartition]);
        ref var buckets = ref partition.Keys.Buckets;
        if (digests.IsAbandoned || (buckets.Count == 0 && digests.ScrubCursor == 0))
            return false;
        buckets.FetchAhead(digests.ScrubCursor);
        for (var link = buckets[digests.ScrubCursor]; link != 0; link = BucketTable.Next(link))
        {
            var key = KeyTable.RecordAt(link);
            Record.Rehash(key);
            if (partition.MembersOf(key).First.Large != null && !partition.Keys.IsFound(key))
                DeriveDigests(partition, key);
            digests.Derive(Slot.Of(Record.Key(key)), DigestOf(partition, key));
            cost += (key->Size / BytesPerBucket) + (key->IsPacked ? Record.Packed(key)->Count / 2 : 0);
            cost += Record.HasPackedDeadlines(key) ? Record.Deadlines(key)->Header.Count / 2 : 0;
        }
        return digests.PassBucket(buckets.MaskAt(digests.ScrubCursor));
    }

    /// <summary>
    /// Takes all keys of some slots out of a partition, and saves the entries that a judge lets stay. The rest of the
    /// partition is counted again, because kinds may be corrupt too. Returns how many entries were not saved.
    /// </summary>
    /// <param name="partition">The partition.</param>
    /// <param name="number">Its number. An entry whose key belongs to another is not saved.</param>
    /// <param name="slots">The slots.</param>
    /// <param name="judge">Is asked about each entry that its name leads to.</param>
    /// <param name="saved">Gets the entries.</param>
    public static int Sift<TJudge>(Partition partition, int number, SlotSet slots, ref TJudge judge, SavedEntries saved)
        where TJudge : IEntryJudge, allows ref struct
    {
        var (removed, cursor) = (0, 0UL);
        var nothing = default(Refusal);
        ref var buckets = ref partition.Keys.Buckets;
        partition.Counts.Clear();
        do
        {
            for (ref var link = ref buckets[cursor]; link != 0;)
            {
                var key = KeyTable.RecordAt(link);
                var slot = Slot.Of(Record.Key(key));
                if (!slots.Contains(slot))
                {
                    Recount(partition, key);
                    link = ref key->Next;
                    continue;
                }
                removed += slot / Keyspace.SlotsPerPartition == number && partition.Keys.IsFound(key)
                    ? saved.Add(partition, key, ref judge)
                    : saved.Add(partition, key, ref nothing);
                partition.Digests.Add(slot, 0, -DigestOf(partition, key));
                Discard(partition, ref link);
            }
            cursor = BucketCursor.Next(cursor, buckets.MaskAt(cursor));
        }
        while (cursor != 0);
        partition.Digests.RestartScrub();
        return removed;
    }

    // The digest of the slot then differs from the kept one, as it does for a corrupt record.
    private static void Check(Partition partition, Page* page)
    {
        var set = (LargeSet*)page->Owner;
        if (set->Key != null)
            partition.Documents.Settle(partition, new EntryPlace { Key = set->Key }.FirstOf(page));
        if (set->Key == null || page->DeriveChecksum() == page->Checksum)
            return;
        page->Checksum = page->DeriveChecksum();
        DeriveDigests(partition, set->Key);
        if (set->Type is KeyType.SortedSet or KeyTypes.FieldDeadline)
            partition.Large.Reindex(set);
    }

    private static void DeriveDigests(Partition partition, Record* key)
    {
        for (var set = partition.MembersOf(key).First.Large; set != null; set = set->Next)
        {
            set->Digest = 0;
            for (var page = set->Names.First; page != null; page = PageTree.Neighbour(page))
                set->Digest += partition.DigestOf(new EntryPlace { Key = key }.FirstOf(page));
        }
    }

    private static UInt128 DigestOf(Partition partition, Record* key)
    {
        var sum = key->IsBare ? 0 : Record.Term(key, ContentHash.OfKey(Record.Key(key)), partition.Codec);
        if (key->Form == RecordForm.Plain)
            return sum;
        var place = new EntryPlace { Key = key };
        if (place.Expiry is { Exists: true } expiry)
            sum += Record.Term(expiry.Whole, ContentHash.OfKey(partition.NameOf(expiry)), partition.Codec);
        for (var set = partition.MembersOf(key).First; set.Exists; set = set.Next)
            sum += set.Large != null ? set.Large->Digest : partition.DigestOf(place.FirstIn(set));
        return sum;
    }

    private static void Recount(Partition partition, Record* key)
    {
        var members = partition.MembersOf(key);
        if (!key->IsBare)
            partition.Counts.AddRecord(key, isExpiry: false, +1);
        if (members.Expiry != null)
            partition.Counts.AddRecord(members.Expiry, isExpiry: true, +1);
        for (var set = members.First; set.Exists; set = set.Next)
            partition.Counts.AddMembers(set.Sums.Tally, arePaged: set.Large != null, +1);
        partition.TallyKey(key, +1);
    }

    // By link, because its key may be corrupt.
    private static void Discard(Partition partition, ref ulong link)
    {
        var members = partition.MembersOf(KeyTable.RecordAt(link));
        if (members.Expiry != null)
            partition.Keys.Free(members.Expiry);
        while (members.First.Large is var set && set != null)
            partition.Large.Drop(MemberStore.Unlink(set));
        partition.Keys.Remove(ref link);
    }

    private readonly struct Refusal : IEntryJudge
    {
        public bool MayStay(ReadOnlySpan<byte> key, in EntryView entry) => false;
    }
}
