using System.Buffers.Binary;
using KvStore.Core.Storage.Sets;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage.Sweeps;

// Expiry needs no messages. A deadline is an absolute time, which each replica compares with its own time (NodeClock).
// An expired value becomes a tombstone with the same version and hash, so no digest changes. A value goes through these
// states:
//
// 1. Live. Its deadline is the one that it was written with, unless its key's expiry entry overrides that.
// 2. Expired. A read converts the value before it answers, and a sweep converts the others. The log records the time up
//    to which values have expired, so setting the clock back cannot revive one (KeyExpiry).
// 3. Missing, if a renewal from another replica arrives late. The mark changes the digest, and starts sync sessions
//    that fetch the value, which is then live again.
// 4. Final, once no renewal can arrive (FinalExpiry). Only then is the tombstone collected, because sync sessions
//    refuse absent entries below the watermark.
//
// For example, a key expires at 10:00. A client renews it on n1 just before that, but n2 receives the renewal just
// after. n2 has freed the value by then, so it fetches it from n1. The alternative, to keep values until no renewal can
// be in flight, would fill the memory whenever a replica is away.
//
// The expiry entry (ExpiryRule) follows these rules:
//
// * It applies to everything older under its key, and to newer members that were stamped before its deadline. A member
//   that was stamped later starts a new collection.
// * For a collection, it has two bounds that leave out the members of an earlier, expired collection.
// * A replica clears the deadline when it removes a collection's last member, or finds the collection empty when it
//   adds one.
// * DEL, HDEL and a flush also cover what has expired, so that a late renewal cannot revive it.
// * It is collected after the last entry that it applies to.
//
// The "expired" event does not wait until the expiry is final, but only for the weaker RenewalHorizon. FieldExpirer has
// the deadlines of a hash's fields, and ClientWrites.Eviction.cs has eviction.

/// <summary>
/// The deadlines of a partition. A string or member has the one it was written with, unless its key's
/// <see cref="ExpiryRule"/> overrides that. An expired value becomes a tombstone, and is marked as missing if a renewal
/// arrives afterwards, or if the clock was wrong. Each change keeps its place valid.
/// </summary>
internal sealed unsafe class Expirer(Partition partition)
{
    public ChangeFeed? Changes { get; set; }

    /// <summary>Is offered each value before it is dropped.</summary>
    public KeptValues? Kept { get; set; }

    /// <summary>How many tombstones were ever marked as missing.</summary>
    public long Missed { get; private set; }

    /// <summary>How many keys have ever lost their last value to a deadline of the key.</summary>
    public long ExpiredKeys { get; private set; }

    /// <summary>How many fields of hashes have ever expired by their own deadlines.</summary>
    public long ExpiredFields { get; private set; }

    /// <summary>No value has expired with a later deadline, unless it is marked as missing.</summary>
    public long LatestExpiredMs { get; set; }

    /// <summary>Whether an entry is a value that only waits to become a tombstone.</summary>
    public static bool IsRetired(EntryPlace place) =>
        place.Page != null && place.Set->IsRetired && place.Header.Kind == EntryKind.Value;

    public static EntryKind KindOf(EntryPlace place) => place.IsMember ? place.Header.Kind : place.Whole->Kind;

    /// <summary>Goes on counting where another has ended.</summary>
    public void Succeed(Expirer other) =>
        (Missed, ExpiredKeys, ExpiredFields) = (other.Missed, other.ExpiredKeys, other.ExpiredFields);

    /// <summary>The entry of a string or member as clients see it: with its effective deadline.</summary>
    public EntryView Effective(EntryPlace place)
    {
        const long longAgoMs = 1;
        var entry = place.Read(partition.Codec);
        if (!place.Key->HasHead)
            return entry;
        var deadlineMs = IsRetired(place) ? longAgoMs : RuleOf(place).DeadlineOf(entry.Version, entry.ExpiresAtMs);
        return entry.WithDeadline(deadlineMs);
    }

    /// <summary>The deadline of a string or member, and the newest clock of the entries that decide it.</summary>
    public ExpiryBound ExpiryOf(EntryPlace place)
    {
        var (rule, version) = (RuleOf(place), place.Version(partition.Codec));
        var ownMs = place.Type == KeyTypes.FieldDeadline ? 0
            : place.IsMember ? place.Header.ExpiresAtMs : Record.ExpiresAtMs(place.Key);
        var ofKey = new ExpiryBound(rule.DeadlineOf(version, ownMs), Math.Max(version.Clock, rule.Version.Clock));
        var ofField = place.IsMember ? partition.Fields.ExpiryOf(place) : default;
        return ofField.TimeMs != 0 && (ofKey.TimeMs == 0 || ofField.TimeMs <= ofKey.TimeMs) ? ofField : ofKey;
    }

    /// <summary>Whether the deadline of a string or member is within a bound.</summary>
    public bool IsDue(EntryPlace place, ExpiryBound bound) =>
        IsRetired(place) || (ExpiryOf(place) is { TimeMs: not 0 } expiry && bound.Covers(expiry));

    /// <summary>Turns a value that has expired into a tombstone of the same version.</summary>
    public void Expire(ref EntryPlace place, long nowMs, ulong upToClock = ulong.MaxValue)
    {
        if (place.Type == KeyTypes.FieldDeadline)
        {
            partition.Fields.Expire(ref place, nowMs, upToClock);
            return;
        }
        if (place.Page != null && place.Set->Sums.Newest.Clock <= upToClock)
            TryRetire(place.Set, nowMs);
        var (isRetired, keys) = (IsRetired(place), partition.Counts.Keys);
        Lapse(ref place);
        // The key may have been renewed since its set was retired.
        if (isRetired)
        {
            ReviewLapsed(ref place, nowMs);
            return;
        }
        if (place.Type == KeyType.Hash && partition.Fields.HasPassed(place, nowMs))
            ExpiredFields++;
        else
            ExpiredKeys += keys - partition.Counts.Keys;
        LatestExpiredMs = Math.Max(LatestExpiredMs, ExpiryOf(place).TimeMs);
        Report(ChangeKind.Expired, place);
    }

    /// <summary>
    /// Turns expired members into tombstones of the same version, and returns how many. A large set that has expired as
    /// a whole is only retired. The bounds of the other sets become exact.
    /// </summary>
    public int ExpireMembers(EntryPlace key, long nowMs)
    {
        var (rule, expired) = (RuleOf(key), 0);
        for (var set = partition.MembersOf(key.Key).First; set.Exists; set = set.Next)
        {
            if (!set.HasValues || !set.Sums.MayHaveExpired(rule, nowMs) || TryRetire(set.Large, nowMs))
                continue;
            for (var members = new PlaceWalk(key, set); members.MoveNext();)
            {
                if (members.Place.Header.Kind != EntryKind.Value || !IsDue(members.Place, new(nowMs, ulong.MaxValue)))
                    continue;
                Expire(ref members.Place, nowMs);
                expired++;
            }
            if (set.Large == null)
                break;
            partition.TallyKey(key.Key, -1);
            set.Tighten();
            partition.TallyKey(key.Key, +1);
        }
        return expired;
    }

    /// <summary>Decides which expired values of a key are missing, after its rule may have changed.</summary>
    public void ReviewKey(EntryPlace key, long nowMs)
    {
        key = key.Own;
        if (key.Exists && key.Key->IsLapsed)
            ReviewLapsed(ref key, nowMs);
        ReviewRetired(key, nowMs);
        if (key.Key->HasHead && Record.Head(key.Key)->LapsedAreFinal)
            return;
        var (fromClock, areFinal) = (RuleOf(key).FromClock, true);
        for (var set = partition.MembersOf(key.Key).First; set.Exists; set = set.Next)
        {
            if (set.Lapsed == 0 || (set.Missing == 0 && set.Sums.NewestValueClock < fromClock))
                continue;
            for (var members = new PlaceWalk(key, set, isOfTombstones: true); members.MoveNext();)
            {
                if (members.Place.Header is not { Kind: >= EntryKind.Expired } lapsed)
                    continue;
                ReviewLapsed(ref members.Place, nowMs);
                areFinal &= lapsed.Clock < fromClock || partition.Fields.HasPassed(members.Place, nowMs);
                key = members.Place.Own;
            }
        }
        if (key.Key->HasHead)
            Record.Head(key.Key)->LapsedAreFinal = areFinal;
    }

    /// <summary>Decides whether one expired value is missing.</summary>
    public void ReviewLapsed(ref EntryPlace place, long nowMs)
    {
        var deadlineMs = ExpiryOf(place).TimeMs;
        // Without a rule, a deadline in the future means that some clock is wrong. EarlySweep decides which.
        var wasMissing = KindOf(place) == EntryKind.Missing;
        var isMissing = deadlineMs == 0 || ((RuleOf(place).Exists || wasMissing) && deadlineMs > nowMs);
        isMissing |= deadlineMs > nowMs && partition.Fields.PartnerOf(place).Exists;
        if (!isMissing)
            LatestExpiredMs = Math.Max(LatestExpiredMs, deadlineMs);
        if (isMissing != wasMissing)
            SetKind(ref place, isMissing ? EntryKind.Missing : EntryKind.Expired);
    }

    /// <summary>
    /// The newest clock among a key's expired members, and whether one of them is missing. The clock may leave out
    /// those below the bounds of the expiry entry.
    /// </summary>
    public (ulong Clock, bool HasMissing) LapsedMembers(EntryPlace key, long nowMs)
    {
        var (clock, hasMissing) = (0UL, false);
        for (var set = partition.MembersOf(key.Key).First; set.Exists; set = set.Next)
        {
            if (set.Type == KeyTypes.FieldDeadline)
                continue;
            hasMissing |= set.Missing > 0;
            if (set.IsRetired)
            {
                clock = Math.Max(clock, set.Sums.NewestValueClock);
                hasMissing |= set.Live > 0 && set.Sums.NewestValueClock >= RuleOf(key).FromClock;
                continue;
            }
            if (set.Lapsed == 0 || (key.Key->HasHead && Record.Head(key.Key)->LapsedAreFinal))
                continue;
            for (var members = new PlaceWalk(key, set, isOfTombstones: true); members.MoveNext();)
            {
                // A field that has expired by itself says nothing about older fields that are still in flight.
                if (members.Place.Header.Kind >= EntryKind.Expired && !partition.Fields.HasPassed(members.Place, nowMs))
                    clock = Math.Max(clock, members.Place.Header.Clock);
            }
        }
        return (clock, hasMissing);
    }

    /// <summary>Adds the names of the expired values that a renewal of a key or field may bring back.</summary>
    public void ListRenewable(EntryPlace place, ulong fromClock, long nowMs, List<byte[]> names)
    {
        if (place.Exists && KindOf(place) >= EntryKind.Expired && place.Version(partition.Codec).Clock >= fromClock)
            names.Add(partition.NameOf(place).ToArray());
        if (place.Key == null || place.IsMember || (place.Key->HasHead && Record.Head(place.Key)->LapsedAreFinal))
            return;
        for (var set = partition.MembersOf(place.Key).First; set.Exists; set = set.Next)
        {
            if (set.Lapsed == 0 || set.Sums.NewestValueClock < fromClock)
                continue;
            for (var walk = new PlaceWalk(place, set, isOfTombstones: true); walk.MoveNext();)
            {
                if (walk.Place.Header is { Kind: >= EntryKind.Expired } lapsed && lapsed.Clock >= fromClock
                    && !partition.Fields.HasPassed(walk.Place, nowMs))
                    names.Add(partition.NameOf(walk.Place).ToArray());
            }
        }
    }

    /// <summary>Replaces a value with its hash, and tells nobody.</summary>
    public void Lapse(ref EntryPlace place)
    {
        var mark = partition.Codec.Scratch.Mark;
        var entry = place.Read(partition.Codec);
        Span<byte> valueHash = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(valueHash, entry.Stored.Hash);
        if (Kept is { IsWatching: true })
            Kept.Offer(partition.NameOf(place), entry);
        partition.Documents.OnExpiring(partition, place);
        partition.Codec.Scratch.Release(mark);
        Rewrite(ref place, new(entry.Version, EntryKind.Expired, entry.ExpiresAtMs, valueHash));
    }

    /// <summary>Marks the tombstone of an expired value as missing, or no longer.</summary>
    public void SetKind(ref EntryPlace place, EntryKind kind)
    {
        var entry = place.Read(partition.Codec);
        Span<byte> valueHash = stackalloc byte[sizeof(ulong)];
        entry.Value.CopyTo(valueHash);
        Rewrite(ref place, new(entry.Version, kind, entry.ExpiresAtMs, valueHash));
        Missed += kind == EntryKind.Missing ? 1 : 0;
        Report(kind == EntryKind.Missing ? ChangeKind.Missing : ChangeKind.Expired, place);
    }

    private void Report(ChangeKind kind, EntryPlace place)
    {
        if (Changes is { HasListeners: true })
            Changes.Report(kind, place.Version(partition.Codec), partition.NameOf(place));
    }

    // The values of a retired set that was renewed would not count as missing until the sweep has reached them.
    private void ReviewRetired(EntryPlace key, long nowMs)
    {
        for (var set = partition.MembersOf(key.Key).First; set.Exists; set = set.Next)
        {
            if (!set.IsRetired || set.Live == 0 || RuleOf(key) is not { Exists: true } rule
                || rule.HasPassed(nowMs) || set.Sums.HasExpiredWhole(rule, nowMs))
                continue;
            for (var members = new PlaceWalk(key, set); members.MoveNext();)
            {
                if (members.Place.Header.Kind == EntryKind.Value)
                    Expire(ref members.Place, nowMs);
            }
        }
    }

    private void Rewrite(ref EntryPlace place, scoped in EntryView entry) =>
        partition.Write(ref place, partition.NameOf(place), entry);

    private ExpiryRule RuleOf(EntryPlace place) => partition.MembersOf(place.Key).Rule;

    private bool TryRetire(LargeSet* set, long nowMs)
    {
        if (set == null || set->IsRetired || set->Sums.Tally.Live <= LargeSets.MembersPerStep
            || !set->Sums.HasExpiredWhole(partition.MembersOf(set->Key).Rule, nowMs))
            return false;
        partition.TallyKey(set->Key, -1);
        set->IsRetired = true;
        ExpiredKeys++;
        partition.TallyKey(set->Key, +1);
        LatestExpiredMs = Math.Max(LatestExpiredMs, nowMs);
        Changes?.Report(ChangeKind.Expired, name: Record.Key(set->Key));
        return true;
    }
}
