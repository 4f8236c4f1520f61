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
    // Members get their expiry together, so a sample is enough. They differ only after concurrent writes on two nodes.
    private const int ExpirySamples = 64;

    /// <summary>The first member, which is a tombstone if there is any; null for an empty ring.</summary>
    public Record* First => Head.First;

    /// <summary>The member that got its value last, if any has one; null for an empty ring.</summary>
    public Record* Last => First == null ? null : Previous(First);

    /// <summary>How many members have a value, including expired ones that have not been found yet.</summary>
    public int Live => Head.Live;

    /// <summary>How many of those have an expiry.</summary>
    public int Expiring => Head.Expiring;

    /// <summary>The type that the members with a value name; <see cref="KeyType.None"/> if there are none.</summary>
    public KeyType Type => Live == 0 ? KeyType.None : StorageKey.Parse(Record.Key(Last)).Collection;

    private RecordLinks Head => key != null && key->IsCollection ? Record.Links(key) : default;

    public static Record* Next(Record* member) => Record.Links(member).Next;

    public static Record* Previous(Record* member) => Record.Links(member).Previous;

    /// <summary>How a record counts in the head of its ring; not at all unless it is a member with a value.</summary>
    public static (bool IsLive, bool IsExpiring) StateOf(Record* record) =>
        record->IsMember && record->Kind == EntryKind.Value ? (true, record->HasExpiry) : default;

    public void Add(Record* member)
    {
        var head = Head;
        Link(member, ref head);
        Count(ref head, StateOf(member), +1);
        Record.SetLinks(key, head);
    }

    public void Remove(Record* member)
    {
        var head = Head;
        Unlink(member, ref head);
        Count(ref head, StateOf(member), -1);
        Record.SetLinks(key, head);
    }

    /// <summary>A member has gained or lost its value or its expiry.</summary>
    public void OnChanged(Record* member, (bool IsLive, bool IsExpiring) before)
    {
        var head = Head;
        var state = StateOf(member);
        Count(ref head, before, -1);
        Count(ref head, state, +1);
        if (state.IsLive != before.IsLive)
        {
            Unlink(member, ref head);
            Link(member, ref head);
        }
        Record.SetLinks(key, head);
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
            Record.SetLinks(key, Head with { First = to });
    }

    /// <summary>As <see cref="Type"/>, but <see cref="KeyType.None"/> if all members have expired.</summary>
    public KeyType TypeAt(long nowMs) => HasLiveMember(nowMs) ? Type : KeyType.None;

    /// <summary>Whether a member has a value that has not expired.</summary>
    public bool HasLiveMember(long nowMs)
    {
        var head = Head;
        if (head.Expiring < head.Live || head.Live == 0)
            return head.Live > 0;
        var member = Last;
        for (var left = head.Live; left > 0; left--, member = Previous(member))
        {
            if (Record.View(member, incarnations).IsLive(nowMs))
                return true;
        }
        return false;
    }

    /// <summary>When the last member expires, in Unix milliseconds; 0 for never.</summary>
    public long ExpiresAtMs()
    {
        if (Expiring < Live)
            return 0;
        var latest = 0L;
        var member = Last;
        for (var left = Math.Min(Live, ExpirySamples); left > 0; left--, member = Previous(member))
            latest = Math.Max(latest, Record.ExpiresAtMs(member));
        return latest;
    }

    /// <summary>The latest version of any member, tombstones included.</summary>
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
        var member = OldestWithValue();
        for (var left = Live; left > 0; left--, member = Next(member))
        {
            var entry = Record.View(member, incarnations);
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

    private static void Link(Record* member, ref RecordLinks head)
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

    private static void Unlink(Record* member, ref RecordLinks head)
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

    private static void Count(ref RecordLinks head, (bool IsLive, bool IsExpiring) member, int by)
    {
        head.Live += member.IsLive ? by : 0;
        head.Expiring += member.IsExpiring ? by : 0;
    }
}
