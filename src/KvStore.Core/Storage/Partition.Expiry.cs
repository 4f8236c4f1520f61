using System.Buffers.Binary;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <content>
/// Deadlines. A string or member has the one it was written with, unless its key's <see cref="ExpiryRule"/> overrides
/// that. An expired value becomes a tombstone, and is marked as missing if a renewal arrives afterwards, or if
/// the clock was wrong.
/// </content>
internal sealed unsafe partial class Partition
{
    /// <summary>How many of the entries are expiry entries.</summary>
    public int Rules { get; private set; }

    /// <summary>How many of the tombstones are of kind <see cref="EntryKind.Missing"/>.</summary>
    public int Missing { get; private set; }

    /// <summary>How many tombstones were ever marked as missing.</summary>
    public long Missed { get; private set; }

    /// <summary>No value has expired with a later deadline, unless it is marked as missing.</summary>
    public long LatestExpiredMs { get; private set; }

    /// <summary>The rule of the key that a record belongs to; the default if there is none.</summary>
    public ExpiryRule RuleOf(Record* record) =>
        Rules == 0 || record->Form == RecordForm.Plain ? default : MembersOf(KeyOf(record)).Rule;

    /// <summary>The entry of a string or member as clients see it: with its effective deadline.</summary>
    public EntryView Effective(Record* record)
    {
        const long longAgoMs = 1;
        var entry = MembersOf(null).View(record, RuleOf(record));
        return IsRetired(record) ? new(entry.Version, entry.Kind, longAgoMs, entry.Value) : entry;
    }

    /// <summary>Whether a record is a string or member that clients see.</summary>
    public bool IsLive(Record* record, long nowMs) =>
        IsEntry(record) && !record->IsExpiry && Effective(record).IsLive(nowMs);

    /// <summary>Whether a record, or one of its members, is the tombstone of an expired value.</summary>
    public bool HasLapsed(Record* record) => record->IsLapsed || MembersOf(record).HasLapsed;

    /// <summary>As <see cref="HasLapsed"/>, and no value is left.</summary>
    public bool HasOnlyLapsed(Record* record) =>
        HasLapsed(record) && MembersOf(record).WithValues == null
        && (record->IsBare || record->Kind != EntryKind.Value);

    /// <summary>Whether the key of an expiry entry has a string or members, expired or not.</summary>
    public bool HasValues(Record* expiry) =>
        OwnerOf(expiry) is var key
        && (MembersOf(key).WithValues != null || (!key->IsBare && key->Kind == EntryKind.Value));

    /// <summary>
    /// Turns what has expired in one bucket, of versions up to a clock, into tombstones of the same version; the next
    /// bucket, 0 at the end.
    /// </summary>
    public ulong Expire(ulong cursor, long nowMs, ulong upToClock, ref int expired)
    {
        var link = BucketAt(cursor);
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
                LatestExpiredMs = Math.Max(LatestExpiredMs, DeadlineOf(record));
                SetKind(record, EntryKind.Expired);
                continue;
            }
            ExpireRecord(record, nowMs, upToClock);
            expired++;
        }
        return After(cursor);
    }

    /// <summary>
    /// Marks as missing what has expired in one bucket although its deadline is after a time; the next bucket, 0 at the
    /// end.
    /// </summary>
    public ulong MarkEarly(ulong cursor, long nowMs, IReadOnlyList<ExpiryBound> final)
    {
        if (cursor == 0)
            LatestExpiredMs = Math.Min(LatestExpiredMs, nowMs);
        var link = BucketAt(cursor);
        while (link != 0)
        {
            var record = RecordAt(link);
            link = record->Next;
            if (!IsEntry(record) || (record->Kind != EntryKind.Expired && !IsRetired(record))
                || DeadlineOf(record) <= nowMs || IsFinal(record, final))
                continue;
            if (IsRetired(record))
                record = Lapse(record);
            SetKind(record, EntryKind.Missing);
        }
        return After(cursor);
    }

    /// <summary>Turns a value that has expired into a tombstone of the same version.</summary>
    public void ExpireRecord(Record* record, long nowMs, ulong upToClock = ulong.MaxValue)
    {
        if (record->Form == RecordForm.Member && SetOf(record)->Newest.Clock <= upToClock)
            TryRetire(SetOf(record), nowMs);
        var isRetired = IsRetired(record);
        record = Lapse(record);
        // The key may have been renewed since its set was retired.
        if (isRetired)
        {
            Review(record, RuleOf(record), nowMs);
            return;
        }
        LatestExpiredMs = Math.Max(LatestExpiredMs, DeadlineOf(record));
        Observer?.OnExpired(NameOf(record));
    }

    /// <summary>
    /// Turns expired members into tombstones of the same version, and returns how many. A large set that has expired as
    /// a whole is only retired. The bounds of the other sets become exact.
    /// </summary>
    public int ExpireMembers(Record* key, long nowMs)
    {
        var members = MembersOf(key);
        var (rule, expired) = (members.Rule, 0);
        for (var set = members.First; set != null; set = set->Next)
        {
            if (!set->HasValues || !set->MayHaveExpired(rule, nowMs) || TryRetire(set, nowMs))
                continue;
            var bounds = MemberBounds.Empty;
            for (var rank = set->Live - 1; rank >= 0; rank--)
            {
                var member = (Record*)set->Values[rank];
                if (members.View(member, rule).IsLive(nowMs))
                {
                    bounds.Include(member);
                    continue;
                }
                ExpireRecord(member, nowMs);
                expired++;
            }
            TallyKey(key, -1);
            set->Bounds = bounds;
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
            if (record->IsLapsed)
                Review(record, RuleOf(record), nowMs);
            return;
        }
        var key = KeyOf(record);
        var rule = MembersOf(key).Rule;
        if (key->IsLapsed)
            Review(key, rule, nowMs);
        if (Record.Head(key)->LapsedAreFinal)
            return;
        var areFinal = true;
        for (var set = MembersOf(key).First; set != null; set = set->Next)
        {
            if (set->Missing == 0 && set->NewestValueClock < rule.FromClock)
                continue;
            for (var walk = MemberWalk.FromLast(set->Tombstones); set->Lapsed > 0 && walk.MoveNext();)
            {
                if (!walk.Current->IsLapsed)
                    continue;
                Review(walk.Current, rule, nowMs);
                areFinal &= walk.Current->Clock < rule.FromClock;
            }
        }
        Record.Head(key)->LapsedAreFinal = areFinal;
    }

    /// <summary>Reviews every key, after a flush that may have dropped expiry entries but not their members.</summary>
    public void ReviewAll(long nowMs)
    {
        foreach (Record* record in AllRecords())
        {
            if (record->IsCollection)
                Review(record, nowMs);
        }
    }

    /// <summary>The newest clock among a key's expired members, and whether one of them is missing.</summary>
    public (ulong Clock, bool HasMissing) LapsedMembers(Record* key)
    {
        var (clock, hasMissing) = (0UL, false);
        for (var set = MembersOf(key).First; set != null; set = set->Next)
        {
            hasMissing |= set->Missing > 0;
            if (set->IsRetired)
            {
                clock = Math.Max(clock, set->NewestValueClock);
                hasMissing |= set->Live > 0 && set->NewestValueClock >= MembersOf(key).Rule.FromClock;
                continue;
            }
            for (var walk = MemberWalk.FromLast(set->Tombstones); set->Lapsed > 0 && walk.MoveNext();)
                clock = walk.Current->IsLapsed ? Math.Max(clock, walk.Current->Clock) : clock;
        }
        return (clock, hasMissing);
    }

    /// <summary>Whether a record is a value that only waits to become a tombstone.</summary>
    public bool IsRetired(Record* record) =>
        record->Form == RecordForm.Member && record->Kind == EntryKind.Value && SetOf(record)->IsRetired;

    private long DeadlineOf(Record* record) => MembersOf(null).View(record, RuleOf(record)).ExpiresAtMs;

    private Record* Lapse(Record* record)
    {
        var entry = Record.View(record, _incarnations);
        Span<byte> valueHash = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(valueHash, ContentHash.OfValue(entry.Value));
        return Rewrite(record, HashOf(record), new(entry.Version, EntryKind.Expired, entry.ExpiresAtMs, valueHash));
    }

    private bool TryRetire(MemberSet* set, long nowMs)
    {
        if (set->IsRetired || set->Live <= MembersPerStep || !set->HasExpiredWhole(MembersOf(set->Key).Rule, nowMs))
            return false;
        TallyKey(set->Key, -1);
        set->IsRetired = true;
        TallyKey(set->Key, +1);
        LatestExpiredMs = Math.Max(LatestExpiredMs, nowMs);
        Observer?.OnExpired(Record.Key(set->Key));
        return true;
    }

    private void Review(Record* lapsed, in ExpiryRule rule, long nowMs)
    {
        var deadlineMs = MembersOf(null).View(lapsed, rule).ExpiresAtMs;
        // Without a rule, a deadline in the future means that some clock is wrong. MarkEarly decides which.
        var wasMissing = lapsed->Kind == EntryKind.Missing;
        var isMissing = deadlineMs == 0 || ((rule.Exists || wasMissing) && deadlineMs > nowMs);
        if (!isMissing)
            LatestExpiredMs = Math.Max(LatestExpiredMs, deadlineMs);
        if (isMissing != wasMissing)
            SetKind(lapsed, isMissing ? EntryKind.Missing : EntryKind.Expired);
    }

    private void SetKind(Record* record, EntryKind kind)
    {
        var key = NameOf(record);
        var entry = Record.View(record, _incarnations);
        record = Replace(record, Hash(key), Slot.Of(key), new(entry.Version, kind, entry.ExpiresAtMs, entry.Value));
        if (kind == EntryKind.Expired)
        {
            Observer?.OnExpired(NameOf(record));
            return;
        }
        Missed++;
        Observer?.OnMissing(NameOf(record));
    }

    /// <summary>Whether a record's deadline has passed, by entries up to a clock.</summary>
    private bool IsDue(Record* record, long nowMs, ulong upToClock)
    {
        if ((!record->HasExpiry && record->Form == RecordForm.Plain) || record->IsExpiry || !IsEntry(record))
            return false;
        var rule = RuleOf(record);
        return IsRetired(record) || (Math.Max(record->Clock, rule.Version.Clock) <= upToClock
            && MembersOf(null).View(record, rule).ExpiresAtMs is not 0 and var deadlineMs
            && deadlineMs <= nowMs);
    }

    private bool IsFinal(Record* record, IReadOnlyList<ExpiryBound> final)
    {
        var expiry = new ExpiryBound(DeadlineOf(record), Math.Max(record->Clock, RuleOf(record).Version.Clock));
        return final.Any(bound => bound.Covers(expiry));
    }

    private void NoteIfSpent(Record* key, long nowMs)
    {
        if (Record.Head(key)->Expiry == null)
            return;
        // The check may tighten bounds that the counts depend on.
        TallyKey(key, -1);
        Record.Head(key)->IsSpent = MembersOf(key).IsSpent(nowMs);
        TallyKey(key, +1);
    }

    /// <summary>
    /// Counts a spent expiry entry as a tombstone. Returns whether the key has a value or members.
    /// </summary>
    private bool TallyHead(Record* key, int by, ref bool isExpiring)
    {
        var head = Record.Head(key);
        var set = MembersOf(key).WithValues;
        if (head->IsSpent)
            Tombstones += by;
        if (set != null)
            isExpiring = set->Expiring > 0;
        // Members stamped after the deadline are a new collection, which the entry does not govern.
        var isOutlived = set != null && head->DeadlineMs != 0
            && new VersionStamp(set->Bounds.OldestClock, IncarnationId.None).UnixMs >= head->DeadlineMs;
        if (head->Expiry != null && !head->IsSpent && !isOutlived)
            isExpiring = head->DeadlineMs != 0;
        return set != null || (!key->IsBare && key->Kind == EntryKind.Value);
    }

    private Record* KeyOf(Record* record) => record->IsMember ? OwnerOf(record) : record;
}
