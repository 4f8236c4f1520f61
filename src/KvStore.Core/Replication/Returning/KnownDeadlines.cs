using System.Runtime.InteropServices;
using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Returning;

// The majority has no record of why a key is absent. But a key cannot have expired before the deadline that the
// majority knew. So the fate of an absent key or field depends on the deadline that the first unseen renewal replaced:
//
// * If that has passed, or the expired value's tombstone is still there, the key is restored.
// * If it is still to come, or there was none, the key was deleted and stays absent.
// * If it is not on record, the key goes into a set-aside backup, and the other writes are merged.
//
// A renewal overwrites that deadline, and the cutoff is known only at the return. So each replica notes the deadline
// and version that an uncommitted renewal replaces (RenewalHistory). The merge uses the note whose renewal is above the
// cutoff, and whose replaced version is not.
//
// A replay derives the notes from the mutations, and a snapshot stores them (RenewalsItem). A renewal that writes the
// values again notes and logs each copy, so that the copy does not count as a new value. Only its own node knows that,
// and only if all those notes fit. But the copies are always followed by a deadline entry, which no replica notes. So
// a value whose next renewal has no note may be a copy, and is restored like a key that may have expired.
//
// A restored key may have been deleted before its deadline after all. So every replica adds a possible conflict to its
// journal for it (ConflictDetector).

/// <summary>
/// The fate of a value that the majority has received and no longer has. If a field and its key have different fates,
/// the higher one applies.
/// </summary>
internal enum Restoration
{
    /// <summary>It was deleted or evicted.</summary>
    StaysAbsent,

    /// <summary>The deadline that the majority knew is not on record.</summary>
    SetAside,

    /// <summary>It may have expired in spite of a renewal.</summary>
    Restored,
}

/// <summary>The deadlines that the majority knew, of the keys and fields whose renewals it lacks.</summary>
internal sealed class KnownDeadlines
{
    private static readonly Comparer<RenewalNote> ByVersion =
        Comparer<RenewalNote>.Create(static (one, other) => one.Version.CompareTo(other.Version));

    // By name: the first unseen renewal of the latest deadline or value that the majority has seen.
    private readonly Dictionary<ulong, RenewalNote> _first = [];

    // The unseen versions that derive from a seen one by renewals alone.
    private readonly HashSet<(ulong NameHash, VersionStamp Version)> _derived = [];

    // By name: the unseen renewals, in the order of their versions.
    private readonly Dictionary<ulong, List<RenewalNote>> _renewals = [];
    private readonly Cutoffs _cutoffs;

    public KnownDeadlines(RenewalHistory history, Cutoffs cutoffs)
    {
        _cutoffs = cutoffs;
        foreach (var note in history.Notes.Where(n => cutoffs.IsUnseen(n.Version)).OrderBy(static n => n.Version))
        {
            (CollectionsMarshal.GetValueRefOrAddDefault(_renewals, note.NameHash, out _) ??= new(1)).Add(note);
            var isFirst = !cutoffs.IsUnseen(note.Replaced);
            if (isFirst)
                KeepIfLatest(note);
            var derivesFromSeen = isFirst || _derived.Contains((note.NameHash, note.Replaced));
            if (note.DeadlineMs == 0 && derivesFromSeen)
                _derived.Add((note.NameHash, note.Version));
        }
    }

    /// <summary>Whether the majority has never had a value. A renewal's copy of one that it had is not new.</summary>
    public bool IsNew(in HeldWrite write) =>
        _cutoffs.IsUnseen(write.Version) && !_derived.Contains((RenewalHistory.HashOf(write.Name.Span), write.Version));

    /// <summary>Whether a value that counts as new may be a copy, because no note tells how it was renewed.</summary>
    public bool MayBeCopy(in HeldWrite write)
    {
        var name = StorageKey.Parse(write.Name.Span);
        return HasUnnotedRenewal(write.Version, name.Expiry, write.Key)
            || HasUnnotedRenewal(write.Version, name.As(KeyTypes.FieldDeadline), write.Field);
    }

    /// <summary>Whether any value may be held only for a renewal. A changed chunk is a write of its string.</summary>
    public bool HasOnlyRenewedValue(IEnumerable<HeldWrite> writes)
    {
        var isChanged = new Dictionary<byte[], bool>(BytesComparer.Instance);
        foreach (var write in writes.Where(static write => write.Kind == EntryKind.Value))
        {
            var name = StorageKey.Parse(write.Name.Span);
            var isWritten = IsNew(write) && !MayBeCopy(write);
            if (name.Collection == KeyType.Chunks)
            {
                var key = name.Owner.ToArray();
                isChanged[key] = isChanged.GetValueOrDefault(key) || isWritten;
            }
            else if (!isWritten)
            {
                return true;
            }
        }
        return isChanged.ContainsValue(false);
    }

    /// <summary>Judges an absent key or field by the name of its deadline entry and its held deadline.</summary>
    public Restoration Judge(StorageKey entry, Deadline held, long nowMs)
    {
        // The majority knew the held deadline, so it has not expired the value too early.
        if (!_cutoffs.IsUnseen(held.Version))
            return Restoration.StaysAbsent;
        if (!_first.TryGetValue(RenewalHistory.HashOf(entry.ToArray()), out var known))
            return Restoration.SetAside;
        return Deadline.HasPassed(known.DeadlineMs, nowMs) ? Restoration.Restored : Restoration.StaysAbsent;
    }

    // Only a renewal by the value's author counts: that of another node may have crossed a rewrite.
    private bool HasUnnotedRenewal(VersionStamp value, StorageKey entry, Deadline held)
    {
        if (held.Version <= value)
            return false;
        if (!_renewals.TryGetValue(RenewalHistory.HashOf(entry.ToArray()), out var notes))
            return true;
        var found = notes.BinarySearch(new RenewalNote { Version = value }, ByVersion);
        var next = notes.ElementAtOrDefault(found < 0 ? ~found : found + 1);
        return next.Version.Incarnation != value.Incarnation || next.Replaced > value;
    }

    // Several renewals may each have replaced a version that the majority saw. It went by the latest of those versions.
    private void KeepIfLatest(RenewalNote note)
    {
        if (!_first.TryGetValue(note.NameHash, out var other) || note.Replaced > other.Replaced)
            _first[note.NameHash] = note;
    }
}
