using System.Runtime.InteropServices;
using KvStore.Core.Slots;
using KvStore.Core.Storage.Pages;
using KvStore.Core.Storage.Sets;
using KvStore.Core.Storage.Sweeps;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <summary>The members of a collection that have a value, including expired ones not found yet.</summary>
/// <param name="Type">The type of the collection; <see cref="KeyType.None"/> if there are no such members.</param>
/// <param name="Live">How many there are.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct MemberCounts(KeyType Type, int Live);

/// <summary>The state of a key from which its next expiry entry is derived.</summary>
/// <param name="Rule">Its expiry entry; the default if it has none.</param>
/// <param name="OwnClock">The clock of its string or tombstone; 0 if it has none.</param>
/// <param name="OldestClock">A lower bound of the clocks of its members with a value; 0 if there are none.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct ExpiryState(ExpiryRule Rule, ulong OwnClock, ulong OldestClock);

/// <content>
/// What clients see of the entries: databases of keys, and collections. The entry of a key, a string or a deletion,
/// covers the older members of the collection that it replaced: these are absent and do not come back, in whatever
/// order they arrive.
/// </content>
public sealed unsafe partial class Keyspace
{
    /// <summary>Makes <see cref="ScanKeys"/> pass over all databases at once, and show storage keys.</summary>
    public const int AllDatabases = -1;

    /// <summary>
    /// A walk over keys may pass this many buckets, whatever its budget: tombstones, or the keys of other databases,
    /// lie between. They take well under a millisecond.
    /// </summary>
    private const long MinBucketsOfKeys = 4_096;

    /// <summary>The pins by which regions are read. Setting other prefixes takes a walk over all keys.</summary>
    public PinTable Pins
    {
        get;
        set
        {
            var isSame = field.HasSameKeys(value);
            field = value;
            for (var range = 0; range < Partitions && !isSame; range++)
                _partitions[range].UsePins(value);
        }
    } = PinTable.None;

    /// <summary>The smallest region that has all keys that clients see.</summary>
    public KeyRegion RegionWithKeys =>
        KeyRegion.Of(Pins.LastNumber, pin => RangesWhere(partition => partition.Counts.KeysOf(1UL << pin) > 0));

    /// <summary>What clients see of a database.</summary>
    /// <param name="database">Its number.</param>
    /// <param name="only">The keys to count; null for all.</param>
    public DatabaseCounts CountsOf(int database, KeyRegion? only = null)
    {
        var sum = new DatabaseCounts { Database = database };
        for (var range = 0; range < Partitions; range++)
        {
            var part = _partitions[range].Counts.Of(database, PinsIn(only, range));
            (sum.Keys, sum.Expiring) = (sum.Keys + part.Keys, sum.Expiring + part.Expiring);
        }
        return sum;
    }

    /// <summary>The databases that have keys, in ascending order.</summary>
    /// <param name="only">The keys to count; null for all.</param>
    public List<DatabaseCounts> UsedDatabases(KeyRegion? only = null)
    {
        Span<bool> isUsed = stackalloc bool[StorageKey.MaxDatabases];
        isUsed.Clear();
        for (var range = 0; range < Partitions; range++)
            _partitions[range].Counts.Databases.MarkUsed(isUsed);
        List<DatabaseCounts> used = [];
        for (int database = 0, end = isUsed.LastIndexOf(true); database <= end; database++)
        {
            if (isUsed[database] && CountsOf(database, only) is { Keys: > 0 } counts)
                used.Add(counts);
        }
        return used;
    }

    /// <summary>The keys that clients see in a region, in all databases.</summary>
    public long KeysIn(KeyRegion region)
    {
        var keys = 0L;
        for (var range = 0; range < Partitions; range++)
            keys += _partitions[range].Counts.KeysOf(region.PinsIn(range));
        return keys;
    }

    /// <summary>The ranges with expired values that were renewed elsewhere, and are yet to be fetched again.</summary>
    public RangeSet RangesWithMissing => RangesWhere(static partition => partition.Counts.Missing > 0);

    /// <summary>The type of the collection under a key; <see cref="KeyType.None"/> if it has no live member.</summary>
    /// <param name="key">The storage key.</param>
    /// <param name="nowMs">Unix milliseconds.</param>
    public KeyType TypeOfCollection(ReadOnlySpan<byte> key, long nowMs) => MembersOf(key).TypeAt(nowMs);

    /// <inheritdoc cref="KeyMembers.SuccessorDueAtMs"/>
    internal long SuccessorDueAtMs(ReadOnlySpan<byte> key, long nowMs) => MembersOf(key).SuccessorDueAtMs(nowMs);

    /// <summary>When that successor expires, 0 for never; null if the key has none.</summary>
    internal long? DeadlineOfSuccessor(ReadOnlySpan<byte> key, long nowMs)
    {
        var members = MembersOf(key);
        long? deadlineMs = null;
        while ((nowMs = members.SuccessorDueAtMs(nowMs)) > 0)
            deadlineMs = members.ExpiresAtMs(members.VisibleAt(nowMs));
        return deadlineMs;
    }

    /// <summary>
    /// The latest version that conflicts with an entry of this storage key: its own entry or tombstone, the flush
    /// version, for a member the entry of its key, and for a key the members that a write to it would remove.
    /// </summary>
    public VersionStamp NewestVersion(ReadOnlySpan<byte> name)
    {
        var place = Find(name, out var partition);
        // A member that is here is later than anything that covers it.
        var newest = place.Exists ? place.Version(_codec) : place.OwnVersion(_codec);
        if (place.Type == KeyType.None && partition.MembersOf(place.Key).NewestVersion() is var members
            && members > newest)
            newest = members;
        return IsFlushed(name, newest) ? Flushes.Of(name) : newest;
    }

    /// <summary>When the collection under a storage key expires, in Unix milliseconds; 0 for never.</summary>
    public long ExpiryOfCollection(ReadOnlySpan<byte> key)
    {
        var members = MembersOf(key);
        return members.ExpiresAtMs(members.VisibleAt(_nowMs));
    }

    /// <summary>Counts the members under a storage key, in constant time.</summary>
    public MemberCounts CountMembers(ReadOnlySpan<byte> key) =>
        MembersOf(key).WithValues is { Exists: true } set ? new(set.Type, set.Live) : default;

    /// <summary>
    /// The collection that clients see under a storage key; empty if there is none. It counts as a use.
    /// </summary>
    /// <param name="key">The storage key.</param>
    /// <param name="nowMs">Unix milliseconds.</param>
    /// <param name="mayHaveExpired">Whether it may include members that <see cref="ExpireMembers"/> would take.</param>
    public MemberList Members(ReadOnlySpan<byte> key, long nowMs, out bool mayHaveExpired)
    {
        var members = MembersOf(key);
        var set = members.VisibleAt(nowMs);
        mayHaveExpired = set.Exists && members.MayHaveExpired(set, nowMs);
        if (!set.Exists)
            return default;
        if (Uses.Touch(set.Key, _recent.Hash))
            FirstUse?.Invoke(key);
        return new MemberList(set, members.ExpiresAtMs(set));
    }

    /// <summary>
    /// If a member is the only one of its type with a value, and its key has members of another type: the newest
    /// versions of the type that wins and of the one that loses. Otherwise null.
    /// </summary>
    public (VersionStamp Winner, VersionStamp Loser)? TypeConflictOf(ReadOnlySpan<byte> member)
    {
        var members = MembersOfOwner(member);
        var own = members.OfType(StorageKey.Parse(member).Collection);
        if (!own.Exists || own.Live != 1 || !own.HasValues)
            return null;
        var other = members.First;
        while (other.Exists && (other.Large == own.Large || !members.HasLiveMember(other, _nowMs)))
            other = other.Next;
        return !other.Exists ? null
            : other.Type > own.Type ? (other.Sums.Newest, own.Sums.Newest)
            : (own.Sums.Newest, other.Sums.Newest);
    }

    /// <summary>The expiry entry of a key, or of the key of a member; the default if there is none.</summary>
    public ExpiryRule RuleOf(ReadOnlySpan<byte> name)
    {
        var key = StorageKey.Parse(name).Owner.In(ref _owner);
        _recent.Use(key);
        return PartitionOf(_recent.Slot).Counts.Rules == 0 ? default : MembersOf(key).Rule;
    }

    /// <summary>The state of a storage key's expiry, in constant time.</summary>
    public ExpiryState ExpiryStateOf(ReadOnlySpan<byte> key)
    {
        var members = MembersOf(key);
        var ownClock = TryGet(key, out var own) ? own.Version.Clock : 0;
        return new(members.Rule, ownClock, members.OldestClock);
    }

    /// <summary>
    /// Whether a string, a member or a member of a collection has expired and awaits collection, or the key has only
    /// the remnant of a stream.
    /// </summary>
    public bool HasLapsed(ReadOnlySpan<byte> name)
    {
        var place = Find(name, out var partition);
        return place.Type == KeyType.None
            ? partition.MembersOf(place.Key) is { HasLapsed: true } or { HasRemnant: true, HasValues: false }
            : place.Exists && Expirer.KindOf(place) >= EntryKind.Expired;
    }

    /// <summary>True only if nothing under a key is newer than a clock, has expired or may be corrupt.</summary>
    internal bool IsSettled(ReadOnlySpan<byte> key, ulong clock, long nowMs)
    {
        if (Flushes.Of(key).Clock > clock || HasFieldDeadlines(key))
            return false;
        var place = Find(key, out var partition);
        var members = partition.MembersOf(place.Key);
        if (place.Exists && place.Read(_codec) is var own
            && (own.WrittenClock > clock || (own.Kind == EntryKind.Value && !members.HasLiveString(nowMs))))
            return false;
        for (var set = members.First; set.Exists; set = set.Next)
        {
            // The sums of a small collection take a walk.
            if ((clock != ulong.MaxValue && set.Sums.Newest.Clock > clock)
                || (set.HasValues && members.MayHaveExpired(set, nowMs)))
                return false;
        }
        return members.Rule.Version.Clock <= clock && !members.HasLapsed && !IsSuspect(place.Slot);
    }

    /// <inheritdoc cref="Expirer.LapsedMembers"/>
    public (ulong Clock, bool HasMissing) LapsedMembers(ReadOnlySpan<byte> key)
    {
        var place = Find(key, out var partition);
        return partition.Expirer.LapsedMembers(place, _nowMs);
    }

    /// <summary>
    /// Visits the live members of a collection by name, in the order of its type. Expired ones become tombstones.
    /// </summary>
    /// <param name="key">The storage key of the collection.</param>
    /// <param name="nowMs">Unix milliseconds.</param>
    /// <param name="visitor">Must not change the keyspace.</param>
    /// <returns>How many had expired.</returns>
    public int VisitMembers<TVisitor>(ReadOnlySpan<byte> key, long nowMs, ref TVisitor visitor)
        where TVisitor : IEntryVisitor, allows ref struct
    {
        var expired = ExpireMembers(key, nowMs);
        var members = MembersOf(key);
        var set = members.VisibleAt(nowMs);
        if (!set.Exists)
            return expired;
        var rule = members.Rule;
        for (var walk = new MemberList(set, expiresAtMs: 0).GetEnumerator(); walk.MoveNext();)
        {
            var mark = _codec.Scratch.Mark;
            var name = walk.Name;
            var header = walk.Header;
            // The order of scores has no versions.
            if (set.Large != null && set.Type == KeyType.SortedSet)
                header = HeaderOf(set, name);
            var version = _codec.VersionOf(header);
            var deadlineMs = rule.DeadlineOf(version, header.ExpiresAtMs);
            visitor.Visit(name, new(version, EntryKind.Value, deadlineMs, walk.Stored));
            _codec.Scratch.Release(mark);
        }
        return expired;
    }

    /// <summary>
    /// Visits the live members of one type under a key, in the order of their names if the type has one, whether or not
    /// clients see that type. A field with a deadline is named as in a backup. Returns how many members it has passed.
    /// </summary>
    internal int VisitEvenIfHidden(ReadOnlySpan<byte> key, KeyType type, long nowMs, IEntryVisitor visitor)
    {
        var place = Find(key, out var partition);
        if (partition.MembersOf(place.Key).OfType(type) is not { Exists: true } set)
            return 0;
        var mark = _codec.Scratch.Mark;
        for (var walk = new PlaceWalk(place, set); walk.MoveNext(); _codec.Scratch.Release(mark))
        {
            var entry = partition.Expirer.Effective(walk.Place);
            if (!entry.IsLive(nowMs) || partition.Fields.HasPassed(walk.Place, nowMs))
                continue;
            var fieldMs = partition.Fields.ExpiryOf(walk.Place).TimeMs;
            visitor.Visit(ExpiringField.Join(partition.NameOf(walk.Place), fieldMs), entry);
        }
        return set.Count;
    }

    /// <summary>Turns expired members into tombstones of the same version, and returns how many.</summary>
    /// <param name="key">The storage key of the collection.</param>
    /// <param name="nowMs">Unix milliseconds.</param>
    public int ExpireMembers(ReadOnlySpan<byte> key, long nowMs)
    {
        var place = Find(key, out var partition);
        return partition.Expirer.ExpireMembers(place, nowMs);
    }

    /// <summary>
    /// As <see cref="Scan"/>, for the keys of a database that clients see. What else it passes does not count. At the
    /// time <see cref="Everything"/> it includes expired keys that have not been collected.
    /// </summary>
    public ulong ScanKeys<TVisitor>(
        ulong cursor, int budget, int database, long nowMs, ref TVisitor visitor, KeyRegion? only = null,
        RangeSet stops = default)
        where TVisitor : IKeyVisitor, allows ref struct
    {
        var buckets = Math.Max(Math.Max(budget, 1) * BucketsPerEntry, MinBucketsOfKeys);
        var partition = (int)(cursor & (Partitions - 1));
        var within = cursor >> PartitionBits;
        while (budget > 0 && buckets-- > 0)
        {
            var shown = 0;
            var (counts, pins) = (_partitions[partition].Counts, PinsIn(only, partition));
            var keys = database == AllDatabases ? counts.KeysOf(pins) : counts.Of(database, pins).Keys;
            var mayHaveLapsed = nowMs == Everything && counts.Tombstones > 0;
            within = pins == 0 || (keys == 0 && !mayHaveLapsed)
                ? 0
                : new KeyWalk(_partitions[partition], database, pins, nowMs).Step(within, ref visitor, out shown);
            budget -= shown;
            if (within == 0 && ++partition == Partitions)
                return 0;
            if (within == 0 && stops.Contains(partition))
                break;
        }
        return (within << PartitionBits) | (uint)partition;
    }

    /// <summary>Visits all keys of a database that clients see, several times as fast as a scan.</summary>
    public void VisitKeys<TVisitor>(int database, long nowMs, ref TVisitor visitor, KeyRegion only)
        where TVisitor : IKeyVisitor, allows ref struct
    {
        for (var range = 0; range < Partitions; range++)
        {
            if (_partitions[range].Counts.Of(database, only.PinsIn(range)).Keys > 0)
                new KeyWalk(_partitions[range], database, only.PinsIn(range), nowMs).VisitAll(ref visitor);
        }
    }

    /// <summary>The deadline, or 0, that each member of a collection certainly has; otherwise null.</summary>
    internal long? DeadlineOfEveryMember(ReadOnlySpan<byte> key, long nowMs)
    {
        var members = MembersOf(key);
        if (members.VisibleAt(nowMs) is not { Exists: true } set)
            return null;
        var (sums, rule) = (set.Sums, members.Rule);
        if (sums.Tally.Expiring == 0 && sums.Bounds.OldestClock >= rule.FromClock
            && (rule.DeadlineMs == 0 || !rule.Governs(new(sums.Bounds.OldestClock, IncarnationId.None))))
            return 0;
        return rule.Exists || sums.Tally.Expiring == sums.Tally.Live ? sums.SharedDeadline(rule) : null;
    }

    /// <inheritdoc cref="Expirer.ListRenewable"/>
    internal void ListRenewable(ReadOnlySpan<byte> name, ulong fromClock, List<byte[]> names)
    {
        var place = Find(name, out var partition);
        partition.Expirer.ListRenewable(place, fromClock, _nowMs, names);
    }

    private static ulong PinsIn(KeyRegion? region, int range) => region?.PinsIn(range) ?? ulong.MaxValue;

    private RangeSet RangesWhere(Func<Partition, bool> holds)
    {
        var ranges = RangeSet.None;
        for (var range = 0; range < Partitions; range++)
            ranges = holds(_partitions[range]) ? ranges.With(RangeSet.Of(range)) : ranges;
        return ranges;
    }

    private KeyMembers MembersOf(ReadOnlySpan<byte> key)
    {
        _recent.Use(key);
        var partition = PartitionOf(_recent.Slot);
        return partition.MembersOf(partition.Keys.Find(key, _recent.Hash));
    }

    private KeyMembers MembersOfOwner(ReadOnlySpan<byte> member) =>
        MembersOf(StorageKey.Parse(member).Owner.In(ref _owner));

    private MemberHeader HeaderOf(in MemberSet set, ReadOnlySpan<byte> member)
    {
        var place = new EntryPlace { Key = set.Key, Type = set.Type };
        PartitionOf(Slot.Of(Record.Key(set.Key))).Large.Find(set.Large, member, ref place);
        return place.Exists ? place.Header : default;
    }
}
