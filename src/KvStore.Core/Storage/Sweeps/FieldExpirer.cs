using KvStore.Core.Storage.Pages;
using KvStore.Core.Storage.Sets;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage.Sweeps;

// A field of a hash may have a deadline entry: a hidden member with the field's name, no value, and a version of its
// own. The entry governs the field only if it is the newer of the two, so HSET removes a deadline without writing the
// entry. HPERSIST deletes the entry. A field expires, goes missing and is collected like any value (Expirer).
//
// * A small hash packs its entries in its record, with a lower bound of their deadlines. A large one indexes more than
//   16 entries by time. So a read needs no walk to see that no field is due.
// * While more than 1,024 fields are due, a command waits and expires that many in each turn (DueFields), and so does a
//   slot move. The sweep works by pages, and FLUSHDB drops the hash as it is.
// * An entry is collected after its field. One that governs nothing stays until its own deadline, that of the key's
//   expiry entry, or a deletion.
// * Snapshots and sync sessions show the entry before its field. Backups and slot moves assign new versions, so they
//   carry both in one record (ExpiringField).
// * A round of consensus commits a tombstone for each expired field that a command names, or leaves out of a count, a
//   list or a copy. Before a hash command that counts or lists, it does so for 1,024 fields in a round.

/// <summary>
/// Joins the fields of a partition's hashes with their deadline entries (<see cref="KeyTypes.FieldDeadline"/>). Such an
/// entry governs its field if it is the newer of the two. It expires after that field, so the unexpired
/// entries lead to every field that is due. In a packed hash, a write to either may move the record of both.
/// </summary>
internal sealed unsafe class FieldExpirer(Partition partition)
{
    /// <summary>The deadline entries of a key; null if it has none, or they are packed.</summary>
    public static LargeSet* DeadlinesOf(Record* key) =>
        key != null && key->HasHead && Record.Head(key)->Sets is var set && set != null
        && set->Type == KeyTypes.FieldDeadline
            ? set
            : null;

    /// <summary>Whether a key, which may be null, has deadline entries or their tombstones.</summary>
    public static bool HasDeadlines(Record* key) =>
        key != null && (Record.HasPackedDeadlines(key) || DeadlinesOf(key) != null);

    /// <summary>A lower bound of the deadlines of a key's unexpired entries; 0 if it has no entries.</summary>
    public static long EarliestMs(Record* key) =>
        !HasDeadlines(key) ? 0
        : key->IsPacked ? Record.Deadlines(key)->EarliestMs
        : DeadlinesOf(key)->Sums.Bounds.EarliestOwnMs;

    /// <summary>Whether an unexpired entry of a key is due.</summary>
    public static bool IsAnyDue(Record* key, long nowMs)
    {
        if (!HasDeadlines(key) || EarliestMs(key) > nowMs)
            return false;
        if (DeadlinesOf(key) is var set && set != null)
            return set->Sums.Tally.Live > 0 && TryFindDue(set, nowMs, out _);
        var packed = Record.Deadlines(key);
        var walk = new MemberWalk(Record.DeadlineEntries(key), 0, packed->Header.Live, step: 1);
        return MoveToDue(ref walk, nowMs, ref packed->EarliestMs);
    }

    /// <summary>Whether a large set, which may be null, has more due entries than one step should expire.</summary>
    public static bool AreManyDue(LargeSet* set, long nowMs) =>
        set != null && set->Scores.Live > LargeSets.MembersPerStep
        && IsDueAt(set, LargeSets.MembersPerStep, nowMs, out _);

    /// <summary>The entry that governs a field, or the field that an entry governs. Tombstones count.</summary>
    public EntryPlace PartnerOf(EntryPlace place)
    {
        var isField = place.Type == KeyType.Hash;
        if (!place.Exists || !(isField || place.Type == KeyTypes.FieldDeadline) || !HasDeadlines(place.Key))
            return default;
        var (codec, mark) = (partition.Codec, partition.Codec.Scratch.Mark);
        var other = place.Own with { Type = isField ? KeyTypes.FieldDeadline : KeyType.Hash };
        partition.Members.Find(ref other, codec.NameOf(place.Members, place.Members.Start + place.Offset));
        codec.Scratch.Release(mark);
        return other.Exists && (other.Version(codec) > place.Version(codec)) == isField ? other : default;
    }

    /// <summary>The deadline and clock of a deadline entry, or of the one that governs a field; 0 for none.</summary>
    public ExpiryBound ExpiryOf(EntryPlace place) =>
        (place.Type == KeyTypes.FieldDeadline ? place : PartnerOf(place)) is { Exists: true } entry
            ? new(entry.Header.ExpiresAtMs, entry.Header.Clock)
            : default;

    /// <summary>Whether that deadline has been reached.</summary>
    public bool HasPassed(EntryPlace place, long nowMs) => ExpiryOf(place).TimeMs is not 0 and var ms && ms <= nowMs;

    /// <summary>Whether this is a deadline entry without which its field would seem to have no deadline.</summary>
    public bool IsNeeded(EntryPlace place) =>
        place.Type == KeyTypes.FieldDeadline
        && PartnerOf(place) is { Exists: true, Header.Kind: not EntryKind.Deleted };

    /// <summary>Expires up to so many due entries of a key, in O(log n) each, and returns how many.</summary>
    public int ExpireDue(EntryPlace key, long nowMs, int limit)
    {
        if (key.Key->IsPacked)
            return ExpirePacked(key.FirstDeadline, nowMs, limit);
        var set = DeadlinesOf(key.Key);
        var (expired, mark) = (0, partition.Codec.Scratch.Mark);
        while (expired < limit && TryFindDue(set, nowMs, out var first))
        {
            var entry = key.Own with { Type = KeyTypes.FieldDeadline };
            partition.Large.Find(set, partition.Codec.NameOf(first.Page, first.Current), ref entry);
            partition.Codec.Scratch.Release(mark);
            // Only if memory is corrupt. The scrub then derives the index again.
            if (entry is not { Exists: true, Header.Kind: EntryKind.Value })
                break;
            Expire(ref entry, nowMs, ulong.MaxValue);
            expired++;
        }
        return expired;
    }

    /// <summary>Expires a deadline entry that is due, after the field that it governs.</summary>
    public void Expire(ref EntryPlace entry, long nowMs, ulong upToClock)
    {
        // No renewal of the key brings such a field back, so the next one need not walk the hash.
        var areFinal = entry.Key->HasHead && HasPassed(entry, nowMs)
            && (Record.Head(entry.Key)->LapsedAreFinal || !partition.MembersOf(entry.Key).HasLapsed);
        if (PartnerOf(entry) is { Exists: true, Header.Kind: EntryKind.Value } field)
        {
            partition.Expirer.Expire(ref field, nowMs, upToClock);
            entry.Key = field.Key;
        }
        partition.Expirer.Lapse(ref entry);
        if (entry.Key->HasHead)
            Record.Head(entry.Key)->LapsedAreFinal = areFinal;
    }

    /// <summary>Call after writing a field or a deadline entry, whose partner may have expired before.</summary>
    public void Review(EntryPlace written, long nowMs)
    {
        if (PartnerOf(written) is not { Exists: true, Header.Kind: >= EntryKind.Expired } other)
            return;
        if (other.Type == KeyType.Hash)
        {
            if (other.Key->HasHead)
                Record.Head(other.Key)->LapsedAreFinal = false;
            partition.Expirer.ReviewLapsed(ref other, nowMs);
        }
        else if (written.Header.Kind == EntryKind.Value)
        {
            // It shrinks, so even a full page can stay packed.
            var entry = Unexpired(other.Read(partition.Codec));
            partition.Write(ref other, partition.NameOf(other), entry, new(WasPacked: true));
        }
    }

    /// <summary>A deadline entry as it was written. It has no value, so its tombstone lacks nothing.</summary>
    public static EntryView Unexpired(scoped in EntryView entry) =>
        new(entry.Version, EntryKind.Value, entry.ExpiresAtMs, []);

    private static bool TryFindDue(LargeSet* set, long nowMs, out MemberWalk walk)
    {
        if (set->Scores.Live > 0)
            return IsDueAt(set, rank: 0, nowMs, out walk);
        walk = new(null, &set->Names, 0, set->Names.Live, step: 1);
        return MoveToDue(ref walk, nowMs, ref set->Sums.Bounds.EarliestOwnMs);
    }

    private static bool MoveToDue(ref MemberWalk walk, long nowMs, ref long boundMs)
    {
        var earliestMs = long.MaxValue;
        while (walk.MoveNext())
        {
            earliestMs = Math.Min(earliestMs, walk.Header.ExpiresAtMs);
            if (earliestMs <= nowMs)
                return true;
        }
        // Renewals leave the bound behind, and each command would search again.
        boundMs = earliestMs;
        return false;
    }

    private static bool IsDueAt(LargeSet* set, int rank, long nowMs, out MemberWalk walk)
    {
        walk = new(null, &set->Scores, rank, 1, step: 1);
        return walk.MoveNext() && (long)MemberCodec.ScoreOf(walk.Header) <= nowMs;
    }

    private int ExpirePacked(EntryPlace entry, long nowMs, int limit)
    {
        var expired = 0;
        for (; expired < limit && entry.IsInPage; entry.Skip())
        {
            if (entry.Header is not { Kind: EntryKind.Value } header || header.ExpiresAtMs > nowMs)
                continue;
            Expire(ref entry, nowMs, ulong.MaxValue);
            expired++;
        }
        return expired;
    }
}
