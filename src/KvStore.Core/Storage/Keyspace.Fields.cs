using System.Runtime.CompilerServices;
using KvStore.Core.Storage.Pages;
using KvStore.Core.Storage.Sets;
using KvStore.Core.Storage.Sweeps;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <content>The deadlines of single fields of hashes; see <see cref="FieldExpirer"/>.</content>
public sealed unsafe partial class Keyspace
{
    /// <summary>False until the first deadline entry is stored. Until then no read looks for one.</summary>
    internal bool UsesFieldDeadlines { get; private set; }

    /// <summary>False until a hash has had more deadlines than one step should expire.</summary>
    internal bool UsesManyFieldDeadlines { get; private set; }

    /// <summary>How many keys, and how many fields by their own deadlines, have ever expired here.</summary>
    internal (long Keys, long Fields) Expired =>
        (Sum(static p => p.Expirer.ExpiredKeys), Sum(static p => p.Expirer.ExpiredFields));

    /// <summary>The keys of a database that have an unexpired deadline entry of a field.</summary>
    internal long HashesWithDeadlines(int database) => Sum(p => p.Counts.Databases[database].WithFieldDeadlines);

    /// <summary>Whether a key, or the key of a member, has deadline entries or their tombstones.</summary>
    internal bool HasFieldDeadlines(ReadOnlySpan<byte> name) =>
        UsesFieldDeadlines && FieldExpirer.HasDeadlines(MembersOfOwner(name).Key);

    /// <summary>Whether a hash has fields that were renewed elsewhere, and are yet to be fetched again.</summary>
    internal bool HasMissingFields(ReadOnlySpan<byte> key) =>
        HasFieldDeadlines(key) && MembersOf(key).OfType(KeyType.Hash) is { Exists: true, Missing: > 0 };

    /// <summary>A field's own deadline, or 0, and the clock at which it was set.</summary>
    internal ExpiryBound ExpiryOfField(ReadOnlySpan<byte> field) =>
        UsesFieldDeadlines && Find(field, out var partition) is { Exists: true } place
            ? partition.Fields.ExpiryOf(place)
            : default;

    /// <summary>A lower bound of the deadlines of the unexpired fields in a field's hash; 0 if it has none.</summary>
    internal long EarliestFieldDeadline(ReadOnlySpan<byte> field) => FieldExpirer.EarliestMs(MembersOfOwner(field).Key);

    /// <summary>Whether a key, or the key of a member, has more due fields than one step should expire.</summary>
    internal bool HasManyDueFields(ReadOnlySpan<byte> name, long nowMs) =>
        UsesManyFieldDeadlines && FieldExpirer.AreManyDue(FieldExpirer.DeadlinesOf(MembersOfOwner(name).Key), nowMs);

    /// <summary>Expires up to so many due fields of a key, or of the key of a member, and returns how many.</summary>
    internal int ExpireFields(ReadOnlySpan<byte> name, long nowMs, int limit)
    {
        var record = MembersOfOwner(name).Key;
        if (!FieldExpirer.IsAnyDue(record, nowMs))
            return 0;
        var key = new EntryPlace { Key = record, Hash = _recent.Hash, Slot = _recent.Slot };
        return PartitionOf(key.Slot).Fields.ExpireDue(key, nowMs, limit);
    }

    /// <summary>The expired fields of a hash with deadlines that are neither collected nor missing.</summary>
    internal int CountExpiredFields(ReadOnlySpan<byte> key) =>
        HasFieldDeadlines(key) && MembersOf(key).OfType(KeyType.Hash) is { Exists: true } hash
            ? hash.Lapsed - hash.Missing
            : 0;

    /// <summary>Copies the storage keys of up to so many of those fields.</summary>
    /// <param name="key">The storage key of the hash.</param>
    /// <param name="near">The walk begins at the page for this field, and wraps around.</param>
    /// <param name="limit">Fields.</param>
    internal List<byte[]> ExpiredFields(ReadOnlySpan<byte> key, ReadOnlySpan<byte> near, int limit)
    {
        var (names, count) = (new List<byte[]>(), Math.Min(CountExpiredFields(key), limit));
        if (count == 0)
            return names;
        var set = MembersOf(key).OfType(KeyType.Hash).Large;
        var start = Find(key, out var partition);
        if (set != null)
            partition.Large.Find(set, near, ref start);
        var page = start.Page;
        do
        {
            var hasTombstones = page == null || page->Live < page->Count;
            for (var field = start.FirstOf(page); hasTombstones && field.IsInPage; field.Skip())
            {
                if (field.Header.Kind == EntryKind.Expired && names.Count < count)
                    names.Add(partition.NameOf(field).ToArray());
            }
            if (page != null)
                page = PageTree.Neighbour(page) is var next && next != null ? next : set->Names.First;
        }
        while (names.Count < count && page != start.Page);
        return names;
    }

    /// <summary>
    /// A lower bound of the clocks of the expired fields whose key has not expired; the highest clock if no field has
    /// expired. They still belong to the hash, because their renewal may be in flight.
    /// </summary>
    internal ulong OldestRenewableField(ReadOnlySpan<byte> key)
    {
        if (!UsesFieldDeadlines || MembersOf(key).OfType(KeyType.Hash) is not { Exists: true, Lapsed: > 0 } hash)
            return ulong.MaxValue;
        var oldest = hash.Large == null ? OldestPackedLapsed(key) : hash.Large->FirstLapsedClock;
        var rule = MembersOf(key).Rule;
        if (!rule.HasPassed(_nowMs))
            return oldest;
        var afterDeadline = rule.IsOfCollection ? (ulong)rule.DeadlineMs << HybridClock.CounterBits : 0;
        return Math.Max(oldest, Math.Max(rule.Version.Clock + 1, afterDeadline));
    }

    private ulong OldestPackedLapsed(ReadOnlySpan<byte> key)
    {
        var oldest = ulong.MaxValue;
        for (var fields = new PlaceWalk(Find(key, out _), null); fields.MoveNext();)
        {
            if (fields.Place.Header is { Kind: >= EntryKind.Expired } field)
                oldest = Math.Min(oldest, field.Clock);
        }
        return oldest;
    }

    // A deadline entry is stored unexpired, so that this replica's own time decides when its field expires.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private EntryView StoreWithDeadlines(
        Partition partition, scoped ref EntryPlace place, ReadOnlySpan<byte> key, scoped in EntryView entry)
    {
        UsesFieldDeadlines = true;
        StoreMember(partition, ref place, key, entry.IsLapsed ? FieldExpirer.Unexpired(entry) : entry, out var stored);
        UsesManyFieldDeadlines |= partition.MembersOf(place.Key).First.Count > LargeSets.MembersPerStep;
        if (partition.MembersOf(place.Key).HasLapsed)
        {
            partition.Fields.Review(Find(key, out _), _nowMs);
            // The review may have moved the record, in which a long value lies.
            place = Find(key, out _);
            return stored.Stored.Raw.Length > CopiedValueBytes ? place.Read(_codec) : stored;
        }
        return stored;
    }
}
