using System.Buffers.Binary;
using KvStore.Core.Slots;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <content>
/// Deadlines. A string or member has the one it was written with, unless its key's <see cref="ExpiryRule"/> overrides
/// that. An expired value becomes a tombstone, and is marked as missing if a renewal arrives afterwards.
/// </content>
internal sealed unsafe partial class Partition
{
    /// <summary>How many of the entries are expiry entries.</summary>
    public int Rules { get; private set; }

    /// <summary>How many of the tombstones are of kind <see cref="EntryKind.Missing"/>.</summary>
    public int Missing { get; private set; }

    /// <summary>How many tombstones were ever marked as missing.</summary>
    public long Missed { get; private set; }

    /// <summary>The rule of the key that a record belongs to; the default if there is none.</summary>
    public ExpiryRule RuleOf(Record* record) =>
        Rules == 0 || record->Form == RecordForm.Plain ? default : RingOf(KeyOf(record)).Rule;

    /// <summary>The entry of a string or member as clients see it: with its effective deadline.</summary>
    public EntryView Effective(Record* record) => RingOf(null).View(record, RuleOf(record));

    /// <summary>Whether a record is a string or member that clients see.</summary>
    public bool IsLive(Record* record, long nowMs) =>
        !record->IsBare && !record->IsExpiry && Effective(record).IsLive(nowMs);

    /// <summary>Whether a record, or one of its members, is the tombstone of an expired value.</summary>
    public bool HasLapsed(Record* record) => record->IsLapsed || RingOf(record).Head.Lapsed > 0;

    /// <summary>As <see cref="HasLapsed"/>, and no value is left.</summary>
    public bool HasOnlyLapsed(Record* record) =>
        HasLapsed(record) && RingOf(record).Live == 0 && (record->IsBare || record->Kind != EntryKind.Value);

    /// <summary>Whether the key of an expiry entry has a string or members, expired or not.</summary>
    public bool HasValues(Record* expiry) =>
        OwnerOf(expiry) is var key && (RingOf(key).Live > 0 || (!key->IsBare && key->Kind == EntryKind.Value));

    /// <summary>
    /// Turns what has expired in one bucket, of versions up to a clock, into tombstones of the same version; the next
    /// bucket, 0 at the end.
    /// </summary>
    public ulong Expire(ulong cursor, long nowMs, ulong upToClock, ref int expired)
    {
        var mask = (ulong)_buckets.Length - 1;
        var link = _buckets[cursor & mask];
        while (link != 0)
        {
            var record = RecordAt(link);
            link = record->Next;
            if (record->IsCollection)
                NoteIfSpent(record, nowMs);
            if (record->Kind is EntryKind.Deleted or EntryKind.Expired || !IsDue(record, nowMs, upToClock))
                continue;
            if (record->Kind == EntryKind.Missing)
            {
                SetKind(record, EntryKind.Expired);
                continue;
            }
            ExpireRecord(record);
            expired++;
        }
        return BucketCursor.Next(cursor, mask);
    }

    /// <summary>Turns a value that has expired into a tombstone of the same version.</summary>
    public void ExpireRecord(Record* record)
    {
        var entry = Record.View(record, incarnations);
        Span<byte> valueHash = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(valueHash, ContentHash.OfValue(entry.Value));
        var tombstone = new EntryView(entry.Version, EntryKind.Expired, entry.ExpiresAtMs, valueHash);
        record = Rewrite(record, Hash(Record.Key(record)), tombstone);
        Observer?.OnExpired(Record.Key(record));
    }

    /// <summary>
    /// Turns expired members into tombstones of the same version, and returns how many. It also makes
    /// <see cref="RingHead.OldestClock"/> exact.
    /// </summary>
    public int ExpireMembers(Record* key, long nowMs)
    {
        var ring = RingOf(key);
        var (rule, expired, oldest) = (ring.Rule, 0, ulong.MaxValue);
        var member = ring.Last;
        for (var left = ring.Live; left > 0; left--)
        {
            // Read first, because a tombstone moves to the front of the ring.
            var next = MemberRing.Previous(member);
            if (ring.View(member, rule).IsLive(nowMs))
            {
                oldest = Math.Min(oldest, member->Clock);
            }
            else
            {
                ExpireRecord(member);
                expired++;
            }
            member = next;
        }
        if (ring.Live > 0)
        {
            TallyKey(key, -1);
            Record.SetHead(key, ring.Head with { OldestClock = oldest });
            TallyKey(key, +1);
        }
        return expired;
    }

    /// <summary>
    /// Decides which expired values are missing, after a record was written: all of its key if the rule may have
    /// changed, otherwise only the record itself. No record moves.
    /// </summary>
    public void Review(Record* record, long nowMs)
    {
        if (!record->IsExpiry && !record->IsCollection)
        {
            if (!record->IsLapsed)
                return;
            if (record->IsMember)
                RingOf(OwnerOf(record)).SetLapsedAreFinal(false);
            Review(record, RuleOf(record), nowMs);
            return;
        }
        var key = KeyOf(record);
        var ring = RingOf(key);
        var rule = ring.Rule;
        if (key->IsLapsed)
            Review(key, rule, nowMs);
        if (ring.Head.LapsedAreFinal)
            return;
        var areFinal = true;
        for (var member = ring.FirstIfLapsed; member != null; member = ring.NextTombstone(member))
        {
            if (!member->IsLapsed)
                continue;
            Review(member, rule, nowMs);
            areFinal &= member->Clock < rule.FromClock;
        }
        ring.SetLapsedAreFinal(areFinal);
    }

    /// <summary>Reviews every key, after a flush that may have dropped expiry entries but not their members.</summary>
    public void ReviewAll(long nowMs)
    {
        foreach (var head in _buckets)
        {
            for (var link = head; link != 0; link = RecordAt(link)->Next)
            {
                if (RecordAt(link)->IsCollection)
                    Review(RecordAt(link), nowMs);
            }
        }
    }

    /// <summary>The newest clock among a key's expired members, and whether one of them is missing.</summary>
    public (ulong Clock, bool HasMissing) LapsedMembers(Record* key)
    {
        var (clock, hasMissing) = (0UL, false);
        for (var member = RingOf(key).FirstIfLapsed; member != null; member = RingOf(key).NextTombstone(member))
        {
            if (!member->IsLapsed)
                continue;
            clock = Math.Max(clock, member->Clock);
            hasMissing |= member->Kind == EntryKind.Missing;
        }
        return (clock, hasMissing);
    }

    private void Review(Record* lapsed, in ExpiryRule rule, long nowMs)
    {
        var deadlineMs = RingOf(null).View(lapsed, rule).ExpiresAtMs;
        // Without a rule, a deadline in the future only means that another clock was ahead of this one.
        var isMissing = deadlineMs == 0 || (rule.Exists && deadlineMs > nowMs);
        if (isMissing == (lapsed->Kind == EntryKind.Missing))
            return;
        SetKind(lapsed, isMissing ? EntryKind.Missing : EntryKind.Expired);
        Missed += isMissing ? 1 : 0;
    }

    private void SetKind(Record* record, EntryKind kind)
    {
        var key = Record.Key(record);
        var entry = Record.View(record, incarnations);
        Replace(record, Hash(key), Slot.Of(key), new EntryView(entry.Version, kind, entry.ExpiresAtMs, entry.Value));
    }

    /// <summary>Whether a record's deadline has passed, by entries up to a clock.</summary>
    private bool IsDue(Record* record, long nowMs, ulong upToClock)
    {
        if (record->IsBare || record->IsExpiry || (!record->HasExpiry && record->Form == RecordForm.Plain))
            return false;
        var rule = RuleOf(record);
        return Math.Max(record->Clock, rule.Version.Clock) <= upToClock
            && RingOf(null).View(record, rule).ExpiresAtMs is not 0 and var deadlineMs
            && deadlineMs <= nowMs;
    }

    private void NoteIfSpent(Record* key, long nowMs)
    {
        var head = Record.Head(key);
        if (head.Expiry == null || RingOf(key).IsSpent(nowMs, out var oldestClock) == head.IsSpent)
            return;
        head.IsSpent = !head.IsSpent;
        if (head.IsSpent)
            head.OldestClock = oldestClock;
        TallyKey(key, -1);
        Record.SetHead(key, head);
        TallyKey(key, +1);
    }

    /// <summary>
    /// Counts a spent expiry entry as a tombstone. Returns whether the key has a value or members.
    /// </summary>
    private bool TallyHead(Record* key, int by, ref bool isExpiring)
    {
        var head = Record.Head(key);
        if (head.IsSpent)
            Tombstones += by;
        if (head.Live > 0)
            isExpiring = head.Expiring > 0;
        // Members stamped after the deadline are a new collection, which the entry does not govern.
        var isOutlived = head.Live > 0 && head.DeadlineMs != 0
            && new VersionStamp(head.OldestClock, IncarnationId.None).UnixMs >= head.DeadlineMs;
        if (head.Expiry != null && !head.IsSpent && !isOutlived)
            isExpiring = head.DeadlineMs != 0;
        return head.Live > 0 || (!key->IsBare && key->Kind == EntryKind.Value);
    }

    private Record* KeyOf(Record* record) => record->IsMember ? OwnerOf(record) : record;
}
