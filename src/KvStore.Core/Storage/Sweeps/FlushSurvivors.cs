using KvStore.Core.Slots;
using KvStore.Core.Storage.Sets;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage.Sweeps;

/// <summary>Copies the entries that a flush does not cover, while they are few.</summary>
internal sealed unsafe class FlushSurvivors(FlushBound flush, long maxEntries) : IEntryJudge
{
    /// <summary>Bounds the memory of the copies.</summary>
    private const long MaxBytes = 64 << 20;

    private readonly List<nint> _candidates = [];

    // The entries of the current key up to this version are covered.
    private VersionStamp _covered;
    private bool _areTooMany;

    public SavedEntries Saved { get; } = new();

    /// <summary>Copies those of a partition. False if they are too many, or copies would lose state.</summary>
    public bool TryAdd(Partition partition)
    {
        Span<ulong> wanted = stackalloc ulong[flush.Database is null ? 1 : DatabaseCells.Count / BucketTable.Stripes];
        wanted.Fill(partition.StripesFrom(flush.Version.Clock));
        if (flush.Database is { } only)
            partition.Keys.Databases.MarkOthers(only, wanted);
        _candidates.Clear();
        if (wanted.ContainsAnyExcept(0UL))
            partition.Keys.Buckets.ForEach(NoteIfCandidate, wanted);
        return _candidates.TrueForAll(record => TrySave(partition, (Record*)record));
    }

    public bool MayStay(ReadOnlySpan<byte> key, in EntryView entry)
    {
        if (entry.Version <= _covered)
            return false;
        _areTooMany |= Saved.Count >= maxEntries || Saved.Bytes + entry.Stored.Raw.Length > MaxBytes;
        return !_areTooMany;
    }

    private void NoteIfCandidate(nint address)
    {
        var record = (Record*)address;
        var mayBeNewer = record->Clock >= flush.Version.Clock || record->Form != RecordForm.Plain;
        if (mayBeNewer || !flush.AppliesTo(Record.Key(record)))
            _candidates.Add(address);
    }

    private bool TrySave(Partition partition, Record* record)
    {
        var isSpared = !flush.AppliesTo(Record.Key(record));
        _covered = isSpared ? VersionStamp.None : flush.Version;
        var key = partition.MembersOf(record);
        if (!isSpared && !MayHaveNewerEntry(key))
            return true;
        for (var set = key.First; set.Exists; set = set.Next)
        {
            if (set.IsRetired && set.Sums.Newest > _covered)
                return false;
            // Otherwise the walk over its members would find that out.
            if (isSpared && set.Count > maxEntries)
                return false;
        }
        var judge = this;
        Saved.Add(partition, record, ref judge);
        return !_areTooMany;
    }

    private bool MayHaveNewerEntry(in KeyMembers key) =>
        key.Key->Clock >= _covered.Clock || key.NewestVersion() > _covered || key.Rule.Version > _covered;
}
