using System.Runtime.InteropServices;
using KvStore.Core.Memory;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <summary>
/// The members of one collection, of any type: an intrusive circular list whose head is in the record of the key.
/// Tombstones come first, then the members with a value in the order in which they got it. So reads never pass the
/// tombstones, which stay until every replica has the deletion.
/// </summary>
/// <param name="key">
/// The record of the key. If it is null or not a collection's, the ring is empty and read-only.
/// </param>
/// <param name="incarnations">Resolves the versions of records.</param>
internal readonly unsafe struct MemberRing(Record* key, IncarnationIds incarnations)
{
    // Members that were written with a deadline, as by RESTORE, got it together, so a sample is enough.
    private const int ExpirySamples = 64;

    /// <summary>The first member, which is a tombstone if there is any; null for an empty ring.</summary>
    public Record* First => Head.First;

    /// <summary>The member that got its value last, if any has one; null for an empty ring.</summary>
    public Record* Last => First == null ? null : Previous(First);

    /// <summary>How many members have a value, including expired ones that have not been found yet.</summary>
    public int Live => Head.Live;

    /// <summary>The key's expiry entry; the default if it has none.</summary>
    public ExpiryRule Rule => Head.Expiry is var expiry && expiry != null
        ? ExpiryRule.Read(Record.Version(expiry, incarnations), Record.ExpiresAtMs(expiry), Record.Value(expiry))
        : default;

    /// <summary>The type that the members with a value name; <see cref="KeyType.None"/> if there are none.</summary>
    public KeyType Type => Live == 0 ? KeyType.None : StorageKey.Parse(Record.Key(Last)).Collection;

    public RingHead Head => key != null && key->IsCollection ? Record.Head(key) : default;

    public static Record* Next(Record* member) => Record.Links(member).Next;

    /// <summary>The first tombstone if any member has expired; otherwise null.</summary>
    public Record* FirstIfLapsed => Head.Lapsed > 0 ? First : null;

    /// <summary>The tombstone after this one; null if it is the last.</summary>
    public Record* NextTombstone(Record* member) =>
        Next(member) is var next && next != First && next->Kind != EntryKind.Value ? next : null;

    public static Record* Previous(Record* member) => Record.Links(member).Previous;

    /// <summary>How a record counts in the head of its ring; not at all unless it is a member.</summary>
    public static MemberState StateOf(Record* record) =>
        record->Form != RecordForm.Member ? default
        : record->Kind == EntryKind.Value ? new(IsLive: true, record->HasExpiry, IsLapsed: false)
        : new(IsLive: false, IsExpiring: false, record->IsLapsed);

    /// <summary>The entry of the key or a member as clients see it: with the deadline that the rule gives it.</summary>
    public EntryView View(Record* record, scoped in ExpiryRule rule)
    {
        var entry = Record.View(record, incarnations);
        return new(entry.Version, entry.Kind, rule.DeadlineOf(entry.Version, entry.ExpiresAtMs), entry.Value);
    }

    /// <summary>False if it is certain, without a walk, that no member with a value has expired.</summary>
    public bool MayHaveExpired(long nowMs)
    {
        var (head, rule) = (Head, Rule);
        return head.Expiring > 0
            || head.OldestClock < rule.FromClock
            || (rule.HasPassed(nowMs) && rule.Governs(new(head.OldestClock, IncarnationId.None)));
    }

    public void Add(Record* member)
    {
        var head = Head;
        if (member->IsExpiry)
        {
            head.Expiry = member;
            head.DeadlineMs = Record.ExpiresAtMs(member);
            head.IsSpent = false;
        }
        else
        {
            Link(member, ref head);
            NoteClock(member, ref head);
        }
        Count(ref head, StateOf(member), +1);
        Record.SetHead(key, head);
    }

    public void Remove(Record* member)
    {
        var head = Head;
        if (member->IsExpiry)
            head = head with { Expiry = null, DeadlineMs = 0, IsSpent = false, LapsedAreFinal = false };
        else
            Unlink(member, ref head);
        Count(ref head, StateOf(member), -1);
        Record.SetHead(key, head);
    }

    public void SetLapsedAreFinal(bool areFinal) => Record.SetHead(key, Head with { LapsedAreFinal = areFinal });

    /// <summary>A member has gained or lost its value or its expiry.</summary>
    public void OnChanged(Record* member, MemberState before)
    {
        var head = Head;
        var state = StateOf(member);
        Count(ref head, before, -1);
        NoteClock(member, ref head);
        Count(ref head, state, +1);
        if (state.IsLive != before.IsLive)
        {
            Unlink(member, ref head);
            Link(member, ref head);
        }
        Record.SetHead(key, head);
    }

    /// <summary>A member was copied to another address, together with its links.</summary>
    public void OnMoved(Record* from, Record* to)
    {
        var links = Record.Links(to);
        if (links.Next == from)
        {
            Join(to, to);
        }
        else
        {
            Join(links.Previous, to);
            Join(to, links.Next);
        }
        if (First == from)
            Record.SetHead(key, Head with { First = to });
    }

    /// <summary>As <see cref="Type"/>, but <see cref="KeyType.None"/> if all members have expired.</summary>
    public KeyType TypeAt(long nowMs) => HasLiveMember(nowMs) ? Type : KeyType.None;

    /// <summary>Whether a member has a value that has not expired.</summary>
    public bool HasLiveMember(long nowMs)
    {
        var head = Head;
        if (head.Live == 0 || (head.Expiring < head.Live && head.Expiry == null))
            return head.Live > 0;
        var rule = Rule;
        var member = Last;
        for (var left = head.Live; left > 0; left--, member = Previous(member))
        {
            if (View(member, rule).IsLive(nowMs))
                return true;
        }
        return false;
    }

    /// <summary>
    /// Whether the expiry entry applies to nothing, and can apply to no member that is written later. Members that it
    /// does not govern must not keep it: another replica may have collected it before they arrived.
    /// </summary>
    /// <param name="nowMs">Unix milliseconds.</param>
    /// <param name="oldestClock">If so, the exact <see cref="RingHead.OldestClock"/>.</param>
    public bool IsSpent(long nowMs, out ulong oldestClock)
    {
        var rule = Rule;
        oldestClock = ulong.MaxValue;
        if ((rule.IsOfCollection && rule.DeadlineMs > nowMs) || !(key->IsBare || key->Kind == EntryKind.Deleted))
            return false;
        // Tombstones come first, and are collected soon.
        var member = First;
        if (member != null && member->Kind != EntryKind.Value)
            return false;
        for (var left = Live; left > 0; left--, member = Next(member))
        {
            if (rule.Governs(Record.Version(member, incarnations)))
                return false;
            oldestClock = Math.Min(oldestClock, member->Clock);
        }
        return true;
    }

    /// <summary>When the last member expires, in Unix milliseconds; 0 for never.</summary>
    public long ExpiresAtMs()
    {
        if (Head.Expiring < Live && Head.Expiry == null)
            return 0;
        var rule = Rule;
        var latest = 0L;
        var member = Last;
        for (var left = Math.Min(Live, ExpirySamples); left > 0; left--, member = Previous(member))
        {
            var deadlineMs = View(member, rule).ExpiresAtMs;
            if (deadlineMs == 0)
                return 0;
            latest = Math.Max(latest, deadlineMs);
        }
        return latest;
    }

    /// <summary>The latest version of any member, tombstones included. The expiry entry is no member.</summary>
    public VersionStamp NewestVersion()
    {
        var newest = VersionStamp.None;
        var last = Last;
        for (var member = First; member != null; member = member == last ? null : Next(member))
        {
            if (Record.Version(member, incarnations) is var version && version > newest)
                newest = version;
        }
        return newest;
    }

    /// <summary>Bytes in the members with a value, extrapolated from the newest ones. There must be one.</summary>
    public long EstimateBytes(int samples)
    {
        var sampled = Math.Min(Live, samples);
        var sum = 0L;
        var member = Last;
        for (var left = sampled; left > 0; left--, member = Previous(member))
            sum += Arena.Capacity(member->Size);
        return sum * Live / sampled;
    }

    /// <summary>Visits the live members by name, oldest first. False if it skipped one that has expired.</summary>
    public bool Visit<TVisitor>(long nowMs, ref TVisitor visitor)
        where TVisitor : IEntryVisitor, allows ref struct
    {
        var hasExpired = false;
        var rule = Rule;
        var member = OldestWithValue();
        for (var left = Live; left > 0; left--, member = Next(member))
        {
            var entry = View(member, rule);
            if (entry.IsLive(nowMs))
                visitor.Visit(StorageKey.Parse(Record.Key(member)).Member, entry);
            else
                hasExpired = true;
        }
        return !hasExpired;
    }

    // Walks backwards, because there may be many more tombstones than values.
    private Record* OldestWithValue()
    {
        var member = First;
        if (Live == 0 || member->Kind == EntryKind.Value)
            return member;
        for (var left = Live; left > 0; left--)
            member = Previous(member);
        return member;
    }

    private static void Link(Record* member, ref RingHead head)
    {
        if (head.First == null)
        {
            Join(member, member);
            head.First = member;
            return;
        }
        Join(Previous(head.First), member);
        Join(member, head.First);
        if (member->Kind != EntryKind.Value)
            head.First = member;
    }

    private static void Unlink(Record* member, ref RingHead head)
    {
        var links = Record.Links(member);
        Join(links.Previous, links.Next);
        if (head.First == member)
            head.First = links.Next == member ? null : links.Next;
    }

    private static void Join(Record* before, Record* after)
    {
        Record.SetLinks(before, Record.Links(before) with { Next = after });
        Record.SetLinks(after, Record.Links(after) with { Previous = before });
    }

    // Call it before the member is counted.
    private static void NoteClock(Record* member, ref RingHead head)
    {
        if (member->Kind == EntryKind.Value && (head.Live == 0 || member->Clock < head.OldestClock))
            head.OldestClock = member->Clock;
    }

    private static void Count(ref RingHead head, MemberState member, int by)
    {
        head.LapsedAreFinal &= !(member.IsLapsed && by > 0);
        head.Lapsed += member.IsLapsed ? by : 0;
        head.Live += member.IsLive ? by : 0;
        head.Expiring += member.IsExpiring ? by : 0;
    }
}

/// <summary>Which counts of a <see cref="RingHead"/> include a member.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct MemberState(bool IsLive, bool IsExpiring, bool IsLapsed);
