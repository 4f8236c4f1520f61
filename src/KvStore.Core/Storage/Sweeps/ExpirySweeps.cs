using KvStore.Core.Storage.Pages;
using KvStore.Core.Storage.Sets;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage.Sweeps;

/// <summary>Turns the values within a bound into tombstones of the same version.</summary>
internal unsafe struct ExpirySweep(ExpiryBound bound) : ISweep
{
    /// <summary>An expired member costs as much as this many buckets.</summary>
    private const int BucketsPerExpiredMember = 3;

    /// <summary>Looking at this many members costs as much as one bucket.</summary>
    private const int MembersPerBucket = 4;

    public int Expired { get; private set; }

    public readonly bool Needs(Partition partition, WalkPass pass) =>
        partition.Counts is not { Expiring: 0, Rules: 0, Missing: 0 };

    public int OnPage(Partition partition, Record* key, Page* page)
    {
        if (page->Order == PageOrder.Score || !MayBeDue(partition, new(key, (LargeSet*)page->Owner, partition.Packed)))
            return 0;
        var member = partition.PlaceOf(key).FirstOf(page);
        return ExpireMembers(partition, ref member);
    }

    public int OnKey(Partition partition, Record* key)
    {
        if (key->Form == RecordForm.Plain && !key->HasExpiry)
            return 0;
        var cost = 0;
        if (key->IsPacked && MayBeDue(partition, new(key, null, partition.Packed)))
        {
            var member = partition.PlaceOf(key).FirstOf(null);
            cost = ExpireMembers(partition, ref member);
            key = member.Key;
        }
        if (Record.HasPackedDeadlines(key) && MayBeDue(partition, partition.MembersOf(key).First))
        {
            var entry = partition.PlaceOf(key).FirstDeadline;
            cost += ExpireMembers(partition, ref entry);
            key = entry.Key;
        }
        if (partition.MembersOf(key).Expiry != null)
        {
            // The check may tighten bounds that the counts depend on.
            partition.TallyKey(key, -1);
            Record.Head(key)->IsSpent = partition.MembersOf(key).IsSpent(bound.TimeMs);
            partition.TallyKey(key, +1);
        }
        if (key->Form != RecordForm.Plain)
            NoteMembers(partition, partition.MembersOf(key));
        if (!key->IsBare && key->Kind is EntryKind.Value or EntryKind.Missing)
            SweepOwn(partition, key);
        return cost;
    }

    private static void NoteMembers(Partition partition, in KeyMembers key)
    {
        const long longAgoMs = 1;
        for (var set = key.First; set.Exists; set = set.Next)
        {
            if (set.Live == 0)
                continue;
            partition.Deadlines.Note(set.IsRetired ? longAgoMs : key.Rule.DeadlineMs);
            if (set.Type == KeyTypes.FieldDeadline)
                partition.Deadlines.Note(FieldExpirer.EarliestMs(key.Key));
            else if (set.Expiring > 0)
                partition.Deadlines.Note(set.Sums.Bounds.EarliestOwnMs);
        }
    }

    private void SweepOwn(Partition partition, Record* key)
    {
        var expiry = partition.Expirer.ExpiryOf(new EntryPlace { Key = key, Exists = true });
        if (expiry.TimeMs == 0 || !bound.Covers(expiry))
        {
            partition.Deadlines.Note(expiry.TimeMs);
            return;
        }
        var own = partition.PlaceOf(key);
        Expire(partition, ref own);
    }

    private readonly bool MayBeDue(Partition partition, in MemberSet set) =>
        set.IsRetired || set.Missing > 0
        || (set.Type == KeyTypes.FieldDeadline && FieldExpirer.IsAnyDue(set.Key, bound.TimeMs))
        || (set.Live > 0 && (set.Key->HasHead || !set.IsPackedDeadlines)
            && partition.MembersOf(set.Key).MayHaveExpired(set, bound.TimeMs));

    private readonly bool IsDue(Partition partition, EntryPlace place) =>
        Expirer.KindOf(place) is EntryKind.Value or EntryKind.Missing && partition.Expirer.IsDue(place, bound);

    private int ExpireMembers(Partition partition, ref EntryPlace member)
    {
        var (before, passed) = (Expired, 0);
        for (; member.IsInPage; member.Skip(), passed++)
        {
            if (IsDue(partition, member))
                Expire(partition, ref member);
        }
        return (passed / MembersPerBucket) + (BucketsPerExpiredMember * (Expired - before));
    }

    private void Expire(Partition partition, ref EntryPlace place)
    {
        var expirer = partition.Expirer;
        if (Expirer.KindOf(place) == EntryKind.Missing)
        {
            expirer.LatestExpiredMs = Math.Max(expirer.LatestExpiredMs, expirer.ExpiryOf(place).TimeMs);
            expirer.SetKind(ref place, EntryKind.Expired);
            return;
        }
        expirer.Expire(ref place, bound.TimeMs, bound.Clock);
        Expired++;
    }
}

/// <summary>Marks as missing what has expired although its deadline is after a time, unless that is final.</summary>
internal readonly unsafe struct EarlySweep(long nowMs, IReadOnlyList<ExpiryBound> final) : ISweep
{
    public bool Needs(Partition partition, WalkPass pass) => true;

    public int OnPage(Partition partition, Record* key, Page* page)
    {
        var set = (LargeSet*)page->Owner;
        if (page->Order == PageOrder.Score || (set->Sums.Tally.Lapsed == 0 && !set->IsRetired))
            return 0;
        return MarkMembers(partition, partition.PlaceOf(key).FirstOf(page));
    }

    public int OnKey(Partition partition, Record* key)
    {
        if (key->IsPacked && partition.MembersOf(key).HasLapsed)
        {
            // A mark changes no size, so the record stays where it is.
            var place = partition.PlaceOf(key);
            return MarkMembers(partition, place.FirstOf(null)) + MarkMembers(partition, place.FirstDeadline);
        }
        if (key->IsLapsed && partition.PlaceOf(key) is var own)
            Mark(partition, ref own);
        return 0;
    }

    private int MarkMembers(Partition partition, EntryPlace member)
    {
        var passed = 0;
        for (; member.IsInPage; member.Skip(), passed++)
            Mark(partition, ref member);
        return passed;
    }

    private void Mark(Partition partition, ref EntryPlace place)
    {
        var isRetired = Expirer.IsRetired(place);
        if (!isRetired && Expirer.KindOf(place) != EntryKind.Expired)
            return;
        var expiry = partition.Expirer.ExpiryOf(place);
        if (expiry.TimeMs <= nowMs || final.Any(bound => bound.Covers(expiry)))
            return;
        if (isRetired)
            partition.Expirer.Lapse(ref place);
        partition.Expirer.SetKind(ref place, EntryKind.Missing);
    }
}
