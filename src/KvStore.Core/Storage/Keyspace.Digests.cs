using KvStore.Core.Slots;
using KvStore.Core.Storage.Sweeps;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <summary>Says which records of slots that can't be trusted stay.</summary>
public interface IEntryJudge
{
    /// <summary>Called once for each record that its key leads to; the spans are good during the call.</summary>
    bool MayStay(ReadOnlySpan<byte> key, in EntryView entry);
}

/// <content>
/// Digests, by which replicas tell whether, and where, they differ: sums modulo 2^128 of every entry's
/// <see cref="ContentHash.DigestTerm"/>, kept with every change. A tombstone has a term too. Where the records no
/// longer add up to them the slot is suspect: memory has changed a record by itself, and which one, or what it was,
/// nothing here can tell. It stays so until it was compared with another table.
/// </content>
public sealed unsafe partial class Keyspace
{
    private readonly List<int> _mismatched = [];
    private readonly Dictionary<int, VersionStamp> _suspects = [];
    private readonly Scrubber _scrubber = new();
    private int _scrubbed;
    private int[] _suspectSlots = [];

    /// <summary>
    /// Slots whose records were found to be other than they were written: memory has changed by itself.
    /// </summary>
    public long Mismatches { get; private set; }

    /// <summary>The last slot that was found so; -1 for none.</summary>
    public int LastMismatch { get; private set; } = -1;

    /// <summary>The digest of one of the 16384 slots.</summary>
    public UInt128 SlotDigest(int slot) => DigestsOf(PartitionOf(slot))[slot];

    /// <summary>The sum of the digests of a partition's slots.</summary>
    /// <param name="partition">From 0 to 63.</param>
    public UInt128 PartitionDigest(int partition) => DigestsOf(_partitions[partition]).Sum();

    /// <summary>
    /// The sum of all digests, and a term for each flush: equal on two replicas exactly when their contents are.
    /// </summary>
    public UInt128 Digest()
    {
        var sum = ContentHash.DigestTerm([], new EntryView(Flushes.OfAll, EntryKind.Deleted, 0, []));
        foreach (var (version, database) in Flushes.Bounds)
        {
            if (database is { } only)
                sum += ContentHash.DigestTerm([], new EntryView(version, EntryKind.Value, only, []));
        }
        foreach (var partition in _partitions)
            sum += DigestsOf(partition).Sum();
        return sum;
    }

    /// <summary>
    /// Goes on deriving digests from the records, partition after partition; where a slot differs from what was kept,
    /// it is counted in <see cref="Mismatches"/> and suspect, and what was derived is kept from then on, so that peers
    /// see the difference. Exact though the keyspace changes between two calls.
    /// </summary>
    /// <param name="buckets">What to spend; a large value counts as several.</param>
    /// <returns>True when the last partition was completed; the next call begins with the first.</returns>
    public bool Scrub(int buckets)
    {
        while (buckets > 0)
        {
            var hasMore = _scrubber.Step(_partitions[_scrubbed], out var cost);
            buckets -= cost;
            if (!hasMore && CompleteScrub())
                return true;
        }
        return false;
    }

    /// <summary>The suspect slots, from 0 to 16383, in order. Never changed: another list takes its place.</summary>
    public IReadOnlyList<int> SuspectSlots => _suspectSlots;

    /// <summary>True when what is in the slot can't be trusted.</summary>
    public bool IsSuspect(int slot) => _suspects.Count > 0 && _suspects.ContainsKey(slot);

    /// <summary>True when the partition, from 0 to 63, has a suspect slot.</summary>
    public bool HasSuspects(int partition) =>
        Array.Exists(_suspectSlots, s => s >> SlotsPerPartitionShift == partition);

    /// <summary>
    /// True when an entry of a suspect slot that has <paramref name="version"/> came after the slot had become suspect,
    /// and is therefore as it was written.
    /// </summary>
    public bool IsNewerThanSuspicion(int slot, VersionStamp version) =>
        _suspects.TryGetValue(slot, out var newest) && version > newest && version <= _newest;

    /// <summary>True when no entry of this version, or of a newer one, has ever been in the keyspace.</summary>
    public bool IsImpossible(VersionStamp version) => version > _newest;

    /// <summary>
    /// What is in the slot can't be trusted from now on; once suspect, it stays so as of the first time.
    /// </summary>
    public void Suspect(int slot)
    {
        if (_suspects.TryAdd(slot, _newest))
            ListSuspects();
    }

    /// <summary>What is in the slot is what it should be.</summary>
    public void Trust(int slot)
    {
        if (_suspects.Remove(slot))
            ListSuspects();
    }

    /// <summary>Gives a key of a suspect slot an entry that is older than what it seems to have.</summary>
    public void Restore(ReadOnlySpan<byte> key, in EntryView entry)
    {
        var place = Find(key, out _);
        if (!place.Exists || !IsSuspect(place.Slot))
        {
            throw new CorruptStateException(
                $"An entry of slot {place.Slot} was to be set back, and there is none or the slot is sound.");
        }
        var previous = VersionStamp.None;
        Store(ref place, key, entry, ref previous, out _);
    }

    /// <summary>
    /// Removes from some slots of a partition the records that no key leads to, and those that <paramref name="judge"/>
    /// does not let stay. It walks over the whole partition at once: memory does not rot so often that this would be
    /// worth doing in chunks.
    /// </summary>
    /// <returns>How many were removed.</returns>
    public int Sift<TJudge>(int partition, SlotSet slots, ref TJudge judge)
        where TJudge : IEntryJudge, allows ref struct
    {
        ArgumentNullException.ThrowIfNull(slots);
        Documents.OnLosingAll();
        var saved = new SavedEntries();
        var removed = Scrubber.Sift(_partitions[partition], partition, slots, ref judge, saved);
        saved.WriteTo(this, _nowMs);
        if (removed > 0)
            Changes.Report(ChangeKind.Damaged);
        return removed;
    }

    private SlotDigests DigestsOf(Partition partition)
    {
        Documents.SettleAll();
        return partition.Digests;
    }

    private bool CompleteScrub()
    {
        _mismatched.Clear();
        _partitions[_scrubbed].Digests.EndScrub(_mismatched);
        foreach (var slot in _mismatched)
        {
            Mismatches++;
            LastMismatch = (_scrubbed << SlotsPerPartitionShift) | slot;
            Suspect(LastMismatch);
        }
        _scrubbed = (_scrubbed + 1) % Partitions;
        return _scrubbed == 0;
    }

    private void ListSuspects()
    {
        _suspectSlots = [.. _suspects.Keys];
        Array.Sort(_suspectSlots);
    }
}
