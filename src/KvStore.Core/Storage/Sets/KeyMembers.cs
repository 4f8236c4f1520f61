using System.Runtime.InteropServices;
using KvStore.Core.Storage.Pages;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage.Sets;

/// <summary>
/// The members and the expiry entry under one key. Concurrent writes can give a key members of several types. Clients
/// then see the highest <see cref="KeyType"/> that has a live member, which depends on the entries alone.
/// </summary>
/// <param name="key">The record of the key. If it is null, there are no members.</param>
/// <param name="packed">Reads small collections.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly unsafe struct KeyMembers(Record* key, PackedSets packed)
{
    // Members that were written with a deadline, as by RESTORE, got it together, so a sample is enough.
    private const int ExpirySamples = PageView.MaxMembers;

    public Record* Key => key;

    /// <summary>The set of the highest type, if there is any.</summary>
    public MemberSet First =>
        key == null ? default
        : key->IsPacked ? new(key, null, packed, Record.HasPackedDeadlines(key))
        : key->HasHead && Record.Head(key)->Sets is var set && set != null ? new(key, set, packed)
        : default;

    /// <summary>The record of the expiry entry; null if there is none.</summary>
    public Record* Expiry => key != null && key->HasHead ? Record.Head(key)->Expiry : null;

    /// <summary>The key's expiry entry; the default if it has none.</summary>
    public ExpiryRule Rule => Expiry is var expiry && expiry != null ? RuleOf(expiry) : default;

    /// <summary>The highest set whose members have a value, expired or not, if there is any.</summary>
    public MemberSet WithValues
    {
        get
        {
            var set = First;
            while (set.Exists && !set.HasValues)
                set = set.Next;
            return set;
        }
    }

    /// <summary>Whether the key has a string or members with a value, expired or not.</summary>
    public bool HasValues => (!key->IsBare && key->Kind == EntryKind.Value) || WithValues.Exists;

    /// <summary>Whether its string or a member was found to have expired.</summary>
    public bool HasLapsed
    {
        get
        {
            var set = First;
            while (set.Exists && set.Lapsed == 0 && !(set.IsRetired && set.Live > 0))
                set = set.Next;
            return set.Exists || (key != null && key->IsLapsed);
        }
    }

    /// <inheritdoc cref="MemberSet.IsRemnant"/>
    public bool HasRemnant => OfType(KeyType.Stream).IsRemnant;

    /// <summary>A lower bound of the clocks of the members with a value; 0 if there are none.</summary>
    public ulong OldestClock
    {
        get
        {
            var oldest = ulong.MaxValue;
            for (var set = First; set.Exists; set = set.Next)
                oldest = set.HasValues ? Math.Min(oldest, set.Sums.Bounds.OldestClock) : oldest;
            return oldest == ulong.MaxValue ? 0 : oldest;
        }
    }

    /// <summary>The latest version of any member, tombstones included. The expiry entry is no member.</summary>
    public VersionStamp NewestVersion()
    {
        var newest = VersionStamp.None;
        for (var set = First; set.Exists; set = set.Next)
            newest = set.Sums.Newest > newest ? set.Sums.Newest : newest;
        return newest;
    }

    /// <summary>
    /// How many members have a value if the collection is plain, and otherwise 0. It is plain if it is the key's only
    /// set and has this type, and neither the key nor a member has a deadline or has expired.
    /// </summary>
    public int CountIfPlain(KeyType type)
    {
        var head = key != null && key->HasHead ? Record.Head(key) : null;
        if (key == null || (head != null && head->Expiry != null))
            return 0;
        if (key->IsPacked)
        {
            var header = Record.Packed(key);
            return header->Type == type && header->Extended == 0 && !Record.HasPackedDeadlines(key) ? header->Live : 0;
        }
        var set = head != null ? head->Sets : null;
        return set != null && set->Type == type && set->Next == null && !set->IsRetired
            && set->Sums.Tally is { Expiring: 0, Lapsed: 0 }
                ? set->Sums.Tally.Live
                : 0;
    }

    /// <summary>The set that takes new members of a type, if there is any.</summary>
    public MemberSet OfType(KeyType type)
    {
        var set = First;
        while (set.Exists && (set.Type != type || set.IsRetired))
            set = set.Next;
        return set;
    }

    /// <summary>Whether the key has a string that has not expired.</summary>
    public bool HasLiveString(long nowMs) =>
        !key->IsBare && key->Kind == EntryKind.Value
        && IsBefore(nowMs, Rule.DeadlineOf(Record.Version(key, packed.Codec.Incarnations), Record.ExpiresAtMs(key)));

    /// <summary>The set that clients see, if any member has a value that has not expired.</summary>
    public MemberSet VisibleAt(long nowMs)
    {
        if (key != null && !key->HasHead && key->IsPacked
            && *Record.Packed(key) is { Live: > 0, Extended: 0, Type: not KeyType.Stream })
            return new(key, null, packed);
        var set = First;
        while (set.Exists && !HasLiveMember(set, nowMs))
            set = set.Next;
        return set;
    }

    /// <summary>The type that clients see; <see cref="KeyType.None"/> if there is no live member.</summary>
    public KeyType TypeAt(long nowMs) => VisibleAt(nowMs) is { Exists: true } set ? set.Type : KeyType.None;

    /// <summary>
    /// The deadline of the visible collection, if it hides members that were written after that deadline; otherwise 0.
    /// Their writer's clock was ahead of this one, so they are its successor and have lost no conflict.
    /// </summary>
    public long SuccessorDueAtMs(long nowMs)
    {
        if (First is not { Exists: true, Next.Exists: true })
            return 0;
        var visible = VisibleAt(nowMs);
        var deadlineMs = ExpiresAtMs(visible);
        if (deadlineMs <= nowMs)
            return 0;
        for (var set = visible.Next; set.Exists; set = set.Next)
        {
            if (set.HasValues && set.Sums.Newest.UnixMs >= deadlineMs)
                return deadlineMs;
        }
        return 0;
    }

    /// <summary>Whether a string or a member has lost to members of a higher type, or is in a remnant.</summary>
    public bool Hides(EntryPlace place, long nowMs) =>
        ((!place.IsMember || First.Large != place.Set) && TypeAt(nowMs) > place.Type)
        || (place.Type == KeyType.Stream && HasRemnant);

    /// <summary>False if it is certain, without a walk, that no member with a value in a set has expired.</summary>
    public bool MayHaveExpired(in MemberSet set, long nowMs) =>
        (Expiry != null || set.Expiring > 0) && set.Sums.MayHaveExpired(Rule, nowMs);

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
        for (var set = First; set.Exists; set = set.Next)
        {
            // Tombstones of expired values depend on the entry until they are collected.
            if (set.Lapsed > 0 || (set.Live > 0 && (set.IsRetired || GovernsAny(set, rule))))
                return false;
        }
        return true;
    }

    /// <summary>When the last member of a set expires, in Unix milliseconds; 0 for never, or for no set.</summary>
    public long ExpiresAtMs(in MemberSet set)
    {
        if (!set.Exists || (Expiry == null && set.Expiring == 0))
            return 0;
        var rule = Rule;
        if (set.Sums.SharedDeadline(rule) is { } sharedMs)
            return sharedMs;
        var latest = 0L;
        for (var (walk, left) = (set.Values(step: -1), ExpirySamples); left > 0 && walk.MoveNext(); left--)
        {
            var deadlineMs = DeadlineOf(walk.Header, rule);
            if (deadlineMs == 0)
                return 0;
            latest = Math.Max(latest, deadlineMs);
        }
        return latest;
    }

    /// <summary>Whether a member of a set has a value that has not expired.</summary>
    public bool HasLiveMember(in MemberSet set, long nowMs)
    {
        if (!set.HasValues || !MayHaveExpired(set, nowMs))
            return set.HasValues;
        var rule = Rule;
        if (set.Sums.HasExpiredWhole(rule, nowMs))
            return false;
        for (var walk = set.Values(step: -1); walk.MoveNext();)
        {
            if (IsBefore(nowMs, DeadlineOf(walk.Header, rule)))
                return true;
        }
        return false;
    }

    private static bool IsBefore(long nowMs, long deadlineMs) => deadlineMs == 0 || deadlineMs > nowMs;

    private ExpiryRule RuleOf(Record* expiry) =>
        ExpiryRule.Read(
            Record.Version(expiry, packed.Codec.Incarnations), Record.ExpiresAtMs(expiry), Record.Body(expiry));

    private long DeadlineOf(in MemberHeader member, in ExpiryRule rule) =>
        rule.DeadlineOf(packed.Codec.VersionOf(member), member.ExpiresAtMs);

    // A walk that finds none makes the bounds exact, so that it is not repeated.
    private bool GovernsAny(in MemberSet set, in ExpiryRule rule)
    {
        if (!rule.Governs(new(set.Sums.Bounds.OldestClock, IncarnationId.None)))
            return false;
        // The oldest members are last in a list that is pushed at its head.
        for (var (ups, downs) = (set.Values(), set.Values(step: -1)); ups.MoveNext();)
        {
            if (rule.Governs(packed.Codec.VersionOf(ups.Header))
                || (downs.MoveNext() && rule.Governs(packed.Codec.VersionOf(downs.Header))))
                return true;
        }
        set.Tighten();
        return false;
    }
}
