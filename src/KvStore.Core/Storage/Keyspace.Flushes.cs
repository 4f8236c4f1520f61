using KvStore.Core.Memory;
using KvStore.Core.Storage.Pages;
using KvStore.Core.Storage.Sets;
using KvStore.Core.Storage.Sweeps;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <content>Removes all entries up to a version.</content>
public sealed unsafe partial class Keyspace
{
    /// <summary>A flush copies its survivors only if they are at most one in this many entries.</summary>
    private const int EntriesPerSurvivor = 4;

    /// <summary>Bounds the memory of those copies.</summary>
    private const long MaxSurvivorBytes = 64 << 20;

    /// <summary>Raises the flush version and drops what it covers; how many entries.</summary>
    public long RaiseFlushVersion(VersionStamp flushVersion)
    {
        if (flushVersion <= FlushVersion)
            return 0;
        Documents.OnLosingAll();
        var before = FlushVersion;
        FlushVersion = flushVersion;
        Changes.Report(ChangeKind.Flushed, flushVersion);
        if (UndoLog is not null)
            return FlushUndoably(UndoLog, before);
        // The usual FLUSHALL covers everything: millions of records need not be visited to be forgotten.
        if (_newest <= flushVersion)
            return DropAll();
        // A few writes of other nodes overtook it. Writing those again is much cheaper than removing all the others.
        if (TryCopyNewer(flushVersion) is { } survivors)
            return DropAllBut(survivors);
        var (count, flush) = (Count, new FlushSweep(flushVersion, _nowMs));
        Run(cursor: 0, int.MaxValue, ref flush);
        Reclaim(int.MaxValue);
        return count - Count;
    }

    /// <summary>
    /// Forgets everything, the flush version included, for a replica that discards its state and joins anew.
    /// </summary>
    public void Clear()
    {
        Documents.Watcher = null;
        Documents.OnLosingAll();
        Changes.Report(ChangeKind.Discarded);
        DropAll();
        FlushVersion = VersionStamp.None;
        _newest = VersionStamp.None;
    }

    /// <summary>Lets entries of any version in again. Those that the flush has removed do not come back.</summary>
    internal void ForgetFlush() => FlushVersion = VersionStamp.None;

    /// <summary>Undoes a flush, and every write since.</summary>
    internal void PutBack(Flushed contents)
    {
        Documents.OnLosingAll();
        _arena.Dispose();
        (_arena, FlushVersion) = (contents.Arena, contents.FlushVersion);
        contents.Partitions.CopyTo(_partitions, 0);
        foreach (var (slot, since) in contents.Suspects)
            _suspects[slot] = since;
        ListSuspects();
    }

    // Starts again with empty partitions, so that the flush copies nothing.
    private long FlushUndoably(IUndoLog log, VersionStamp before)
    {
        var dropped = Count;
        log.OnFlushed(new Flushed(_arena, [.. _partitions], before, [.. _suspects]));
        _arena = new Arena();
        CreatePartitions();
        DropAll();
        return dropped;
    }

    private long DropAll()
    {
        var dropped = Sum(static p => p.Clear());
        _arena.Reset();
        _suspects.Clear();
        _suspectSlots = [];
        return dropped;
    }

    /// <summary>Copies the entries above a version; null if they are too many, or copies would lose state.</summary>
    private SavedEntries? TryCopyNewer(VersionStamp version)
    {
        // A copy of a corrupt record would get a matching digest.
        if (_suspects.Count > 0)
            return null;
        var (survivors, records) = (new SavedEntries(), new List<nint>());
        var newer = new NewerEntries(version, survivors, Count / EntriesPerSurvivor);
        foreach (var partition in _partitions)
        {
            records.Clear();
            partition.Keys.Buckets.ForEach(
                record =>
                {
                    if (((Record*)record)->Clock >= version.Clock || ((Record*)record)->Form != RecordForm.Plain)
                        records.Add(record);
                },
                partition.StripesFrom(version.Clock));
            foreach (Record* record in records)
            {
                if (!TrySave(partition, record, ref newer, survivors))
                    return null;
            }
        }
        return survivors;
    }

    private static bool TrySave(Partition partition, Record* record, ref NewerEntries newer, SavedEntries survivors)
    {
        var key = partition.MembersOf(record);
        if (record->Clock < newer.Version.Clock && key.NewestVersion() <= newer.Version
            && key.Rule.Version <= newer.Version)
            return true;
        for (var set = key.First; set.Exists; set = set.Next)
        {
            if (set.IsRetired && set.Sums.Newest > newer.Version)
                return false;
        }
        survivors.Add(partition, record, ref newer);
        return !newer.AreTooMany;
    }

    private long DropAllBut(SavedEntries survivors)
    {
        var dropped = DropAll();
        survivors.WriteTo(this, _nowMs);
        return dropped - Count;
    }

    private struct NewerEntries(VersionStamp version, SavedEntries saved, long maxCount) : IEntryJudge
    {
        public readonly VersionStamp Version => version;

        public bool AreTooMany { get; private set; }

        public bool MayStay(ReadOnlySpan<byte> key, in EntryView entry)
        {
            AreTooMany |= entry.Version > version
                && (saved.Count == maxCount || saved.Bytes + entry.Stored.Raw.Length > MaxSurvivorBytes);
            return entry.Version > version && !AreTooMany;
        }
    }

    private readonly struct FlushSweep(VersionStamp upTo, long nowMs) : ISweep
    {
        public bool Needs(Partition partition, WalkPass pass) => pass == WalkPass.Keys;

        public int OnPage(Partition partition, Record* key, Page* page) => 0;

        public int OnKey(Partition partition, Record* key)
        {
            var place = partition.PlaceOf(key);
            // A corrupt key is left to anti-entropy.
            if (partition.Keys.Find(Record.Key(key), place.Hash) != key)
                return 0;
            partition.DropUpTo(ref place, upTo, undoLog: null);
            if ((place = place.Own).Exists && place.Version(partition.Codec) <= upTo)
                partition.Remove(ref place);
            // Its expiry entry may be gone, and its members not.
            if (place.Key != null)
                partition.Expirer.ReviewKey(place, nowMs);
            return 0;
        }
    }

    /// <summary>All that a keyspace had before a flush.</summary>
    internal sealed record Flushed(
        Arena Arena, Partition[] Partitions, VersionStamp FlushVersion, KeyValuePair<int, VersionStamp>[] Suspects);
}
