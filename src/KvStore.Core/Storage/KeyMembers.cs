using KvStore.Core.Memory;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <summary>
/// The members and the expiry entry under one key. Concurrent writes can give a key members of several types. Clients
/// then see the highest <see cref="KeyType"/> that has a live member, which depends on the entries alone.
/// </summary>
/// <param name="key">The record of the key. If it is null or not a collection's, there are no members.</param>
/// <param name="incarnations">Resolves the versions of records.</param>
internal readonly unsafe struct KeyMembers(Record* key, IncarnationIds incarnations)
{
    // Members that were written with a deadline, as by RESTORE, got it together, so a sample is enough.
    private const int ExpirySamples = 64;

    /// <summary>The set of the highest type; null if there is none.</summary>
    public MemberSet* First => key != null && key->IsCollection ? Record.Head(key)->Sets : null;

    /// <summary>The record of the expiry entry; null if there is none.</summary>
    public Record* Expiry => key != null && key->IsCollection ? Record.Head(key)->Expiry : null;

    public bool IsEmpty => First == null && Expiry == null;

    /// <summary>The key's expiry entry; the default if it has none.</summary>
    public ExpiryRule Rule => Expiry is var expiry && expiry != null
        ? ExpiryRule.Read(Record.Version(expiry, incarnations), Record.ExpiresAtMs(expiry), Record.Value(expiry))
        : default;

    /// <summary>The highest set whose members have a value, expired or not; null if there is none.</summary>
    public MemberSet* WithValues
    {
        get
        {
            var set = First;
            while (set != null && !set->HasValues)
                set = set->Next;
            return set;
        }
    }

    /// <summary>Whether a member was found to have expired.</summary>
    public bool HasLapsed
    {
        get
        {
            var set = First;
            while (set != null && set->Lapsed == 0 && !(set->IsRetired && set->Live > 0))
                set = set->Next;
            return set != null;
        }
    }

    /// <summary>A lower bound of the clocks of the members with a value; 0 if there are none.</summary>
    public ulong OldestClock
    {
        get
        {
            var oldest = ulong.MaxValue;
            for (var set = First; set != null; set = set->Next)
                oldest = set->HasValues ? Math.Min(oldest, set->Bounds.OldestClock) : oldest;
            return oldest == ulong.MaxValue ? 0 : oldest;
        }
    }

    /// <summary>The latest version of any member, tombstones included. The expiry entry is no member.</summary>
    public VersionStamp NewestVersion()
    {
        var newest = VersionStamp.None;
        for (var set = First; set != null; set = set->Next)
            newest = set->Newest > newest ? set->Newest : newest;
        return newest;
    }

    /// <summary>The set that takes new members of a type; null if there is none.</summary>
    public MemberSet* OfType(KeyType type)
    {
        var set = First;
        while (set != null && (set->Type != type || set->IsRetired))
            set = set->Next;
        return set;
    }

    /// <summary>The entry of the key or a member as clients see it: with the deadline that the rule gives it.</summary>
    public EntryView View(Record* record, scoped in ExpiryRule rule)
    {
        var entry = Record.View(record, incarnations);
        return new(entry.Version, entry.Kind, rule.DeadlineOf(entry.Version, entry.ExpiresAtMs), entry.Value);
    }

    /// <summary>The set that clients see; null if no member has a value that has not expired.</summary>
    public MemberSet* VisibleAt(long nowMs)
    {
        var set = First;
        while (set != null && !HasLiveMember(set, nowMs))
            set = set->Next;
        return set;
    }

    /// <summary>The type that clients see; <see cref="KeyType.None"/> if there is no live member.</summary>
    public KeyType TypeAt(long nowMs) => VisibleAt(nowMs) is var set && set != null ? set->Type : KeyType.None;

    /// <summary>False if it is certain, without a walk, that no member with a value in a set has expired.</summary>
    public bool MayHaveExpired(MemberSet* set, long nowMs) =>
        (set->Expiring > 0 || Expiry != null) && set->MayHaveExpired(Rule, nowMs);

    /// <summary>
    /// Whether the expiry entry applies to nothing, and can apply to no member that is written later. Members that it
    /// does not govern must not keep it: another replica may have collected it before they arrived.
    /// </summary>
    /// <param name="nowMs">Unix milliseconds.</param>
    public bool IsSpent(long nowMs)
    {
        var rule = Rule;
        if ((rule.IsOfCollection && rule.DeadlineMs > nowMs) || !(key->IsBare || key->Kind == EntryKind.Deleted))
            return false;
        for (var set = First; set != null; set = set->Next)
        {
            // Tombstones of expired values depend on the entry until they are collected.
            if (set->Lapsed > 0 || (set->Live > 0 && (set->IsRetired || GovernsAny(set, rule))))
                return false;
        }
        return true;
    }

    /// <summary>
    /// When the last member of a set expires, in Unix milliseconds; 0 for never, or if the set is null.
    /// </summary>
    public long ExpiresAtMs(MemberSet* set)
    {
        if (set == null || (set->Expiring == 0 && Expiry == null))
            return 0;
        var rule = Rule;
        if (set->SharedDeadline(rule) is { } sharedMs)
            return sharedMs;
        var latest = 0L;
        for (var walk = MemberWalk.FromLast(set->Values, ExpirySamples); walk.MoveNext();)
        {
            var deadlineMs = View(walk.Current, rule).ExpiresAtMs;
            if (deadlineMs == 0)
                return 0;
            latest = Math.Max(latest, deadlineMs);
        }
        return latest;
    }

    /// <summary>Whether a member of a set has a value that has not expired.</summary>
    public bool HasLiveMember(MemberSet* set, long nowMs)
    {
        if (!set->HasValues || !MayHaveExpired(set, nowMs))
            return set->HasValues;
        var rule = Rule;
        if (set->HasExpiredWhole(rule, nowMs))
            return false;
        for (var walk = MemberWalk.FromLast(set->Values); walk.MoveNext();)
        {
            if (View(walk.Current, rule).IsLive(nowMs))
                return true;
        }
        return false;
    }

    // A walk that finds none makes the bounds exact, so that it is not repeated.
    private bool GovernsAny(MemberSet* set, in ExpiryRule rule)
    {
        if (!rule.Governs(new(set->Bounds.OldestClock, IncarnationId.None)))
            return false;
        // The oldest members come first by arrival, and last in a list that is pushed at its head.
        var members = set->Arrivals.Count > 0 ? set->Arrivals : set->Sorted;
        if (rule.Governs(Record.Version((Record*)members[members.Count - 1], incarnations)))
            return true;
        var bounds = MemberBounds.Empty;
        for (var walk = new MemberWalk(members, 0, members.Count, step: 1); walk.MoveNext();)
        {
            if (rule.Governs(Record.Version(walk.Current, incarnations)))
                return true;
            bounds.Include(walk.Current);
        }
        set->Bounds = bounds;
        return false;
    }
}
