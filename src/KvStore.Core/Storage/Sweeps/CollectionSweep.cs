using KvStore.Core.Storage.Pages;
using KvStore.Core.Storage.Sets;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage.Sweeps;

/// <summary>Removes tombstones.</summary>
/// <param name="upToClock">Tombstones stay whose version's clock is above this.</param>
/// <param name="expired">
/// Those of expired values stay unless they are within this too, and so does an expiry entry that applies to nothing.
/// </param>
/// <param name="log">Records their keys.</param>
internal unsafe struct CollectionSweep(ulong upToClock, ExpiryBound expired, CollectedKeys log) : ISweep
{
    public int Collected { get; private set; }

    /// <summary>True to leave out the keys and their packed members.</summary>
    public bool IsOfPagesOnly { get; init; }

    public readonly bool Needs(Partition partition, WalkPass pass) => pass == WalkPass.Pages
        ? partition.Counts.PagedTombstones > 0
        : !IsOfPagesOnly && partition.Counts.Tombstones > partition.Counts.PagedTombstones;

    public int OnPage(Partition partition, Record* key, Page* page)
    {
        var mayHaveExpired = expired != default && ((LargeSet*)page->Owner)->Sums.Tally.Lapsed > 0;
        if (page->Live == page->Count || (page->OldestDeletion > upToClock && !mayHaveExpired))
            return 0;
        var member = partition.PlaceOf(key).FirstOf(page);
        return CollectMembers(partition, ref member);
    }

    public int OnKey(Partition partition, Record* key)
    {
        var hasMembers = key->IsPacked && Record.Packed(key)->Live < Record.Packed(key)->Count;
        var hasDeadlines = Record.HasPackedDeadlines(key)
            && Record.Deadlines(key)->Header.Live < Record.Deadlines(key)->Header.Count;
        var hasOwn = !key->IsBare && key->Kind != EntryKind.Value;
        if (!hasMembers && !hasDeadlines && !hasOwn && !(key->HasHead && Record.Head(key)->IsSpent))
            return 0;
        var (place, cost) = (partition.PlaceOf(key), 0);
        // A corrupt key is left to anti-entropy.
        if (partition.Keys.Find(Record.Key(key), place.Hash) != key)
            return 0;
        if (hasMembers)
        {
            place = place.FirstOf(null);
            cost = CollectMembers(partition, ref place);
        }
        if (hasDeadlines)
        {
            place = place.FirstDeadline;
            cost += CollectMembers(partition, ref place);
        }
        if ((place = place.Expiry).Exists && IsSpent(partition, place))
            Remove(partition, ref place);
        if ((place = place.Own).Exists
            && IsCollectable(partition, place, place.Key->Kind, place.Read(partition.Codec).WrittenClock))
            Remove(partition, ref place);
        return cost;
    }

    private void Remove(Partition partition, ref EntryPlace place)
    {
        log.Add(place.Hash, place.Read(partition.Codec).WrittenClock);
        partition.Remove(ref place);
        Collected++;
    }

    private int CollectMembers(Partition partition, ref EntryPlace member)
    {
        var (before, oldest, newest) = (Collected, ulong.MaxValue, 0UL);
        if (member.Page != null && HasOnlyDueDeletions(member.Page, out var newestOfPage))
        {
            newest = newestOfPage;
            Collected += member.Page->Count;
            partition.Members.TakeDeletions(member);
        }
        while (member.IsInPage)
        {
            var header = member.Header;
            if (IsCollectable(partition, member, header.Kind, header.WrittenClock))
            {
                newest = Math.Max(newest, header.WrittenClock);
                partition.Members.Take(ref member);
                Collected++;
                continue;
            }
            oldest = header.Kind == EntryKind.Deleted ? Math.Min(oldest, header.WrittenClock) : oldest;
            member.Skip();
        }
        if (Collected > before)
            log.Add(member.Hash, newest);
        if (member.Page != null)
            member.Page->OldestDeletion = oldest;
        partition.Members.Tidy(ref member, mayMerge: true);
        return Collected - before;
    }

    private readonly bool HasOnlyDueDeletions(Page* page, out ulong newestClock)
    {
        var view = page->View;
        var at = view.Start;
        newestClock = 0;
        while (at < view.End && MemberCodec.HeaderOf(view, at) is { Kind: EntryKind.Deleted } header
            && header.WrittenClock <= upToClock)
        {
            newestClock = Math.Max(newestClock, header.WrittenClock);
            at = header.Value + header.ValueLength;
        }
        return at == view.End && page->Live == 0;
    }

    private readonly bool IsCollectable(Partition partition, EntryPlace place, EntryKind kind, ulong clock) =>
        clock <= upToClock
        && (kind == EntryKind.Deleted || (kind == EntryKind.Expired && partition.Expirer.IsDue(place, expired)))
        && (kind == EntryKind.Deleted || !partition.Fields.IsNeeded(place));

    private readonly bool IsSpent(Partition partition, EntryPlace expiry) =>
        expiry.Whole->Clock <= Math.Min(upToClock, expired.Clock)
        && Record.Head(expiry.Key)->IsSpent
        && partition.MembersOf(expiry.Key).IsSpent(expired.TimeMs);
}
