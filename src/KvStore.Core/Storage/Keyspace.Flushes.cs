using System.Runtime.CompilerServices;
using KvStore.Core.Memory;
using KvStore.Core.Storage.Sweeps;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

// A flush is one mutation, which raises a flush version (FlushVersions). It usually covers nearly all entries, so the
// keyspace does not visit them: it copies the few survivors, frees the whole arena, and writes the copies back. The
// survivors are the entries of other databases, and newer writes that overtook the flush. If they are many, a sweep
// removes the covered entries instead. That stalls the node, so a client's FLUSHDB then deletes key by key (FlushWalk).

/// <content>Removes all entries up to a version, in one database or in all.</content>
public sealed unsafe partial class Keyspace
{
    /// <summary>Copying this many entries of other databases takes about ten milliseconds.</summary>
    public const int MaxSparedEntries = 10_000;

    /// <summary>A peer's flush copies its survivors only if they are at most one in this many entries.</summary>
    private const int EntriesPerSurvivor = 4;

    // Every write compares its version with this.
    private VersionStamp _newestFlush;

    /// <summary>The versions up to which entries are absent, and none comes back.</summary>
    public FlushVersions Flushes
    {
        get;
        private set => (field, _newestFlush) = (value, value.Newest);
    } = FlushVersions.None;

    /// <summary>Raises a flush version, drops the entries that it covers, and returns how many.</summary>
    public long Flush(FlushBound flush) =>
        Flushes.Covers(flush) ? 0 : Flush(flush, TryCopySurvivors(flush, Count / EntriesPerSurvivor));

    /// <summary>
    /// Forgets everything, the flush versions included, for a replica that discards its state and joins anew.
    /// </summary>
    public void Clear()
    {
        Documents.Watcher = null;
        Documents.OnLosingAll();
        Changes.Report(ChangeKind.Discarded);
        DropAll();
        Flushes = FlushVersions.None;
        _newest = VersionStamp.None;
    }

    /// <summary>Applies a client's flush. Returns false, and does nothing, if too many entries would survive.</summary>
    internal bool TryFlush(FlushBound flush)
    {
        // A sweep of so few entries is quick too, but cannot be undone.
        if (UndoLog is null && Count <= MaxSparedEntries)
        {
            Flush(flush);
            return true;
        }
        if (TryCopySurvivors(flush, MaxSparedEntries) is not { } survivors)
            return false;
        Flush(flush, survivors);
        return true;
    }

    /// <summary>Lets entries below some flushes in again. Those that were removed do not come back.</summary>
    internal void ForgetFlushes(Func<VersionStamp, bool> matches) => Flushes = Flushes.Without(matches);

    /// <summary>Undoes a flush, and every write since.</summary>
    internal void PutBack(Flushed contents)
    {
        Documents.OnLosingAll();
        _arena.Dispose();
        (_arena, Flushes) = (contents.Arena, contents.Flushes);
        contents.Partitions.CopyTo(_partitions, 0);
        foreach (var (slot, since) in contents.Suspects)
            _suspects[slot] = since;
        ListSuspects();
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool IsFlushed(ReadOnlySpan<byte> name, VersionStamp version) =>
        version <= _newestFlush && version <= Flushes.Of(name);

    private long Flush(FlushBound flush, SavedEntries? survivors)
    {
        var (count, before) = (Count, Flushes);
        Documents.OnLosingAll();
        Flushes = before.With(flush);
        Changes.ReportFlush(flush);
        if (survivors is null)
        {
            Sweep(flush);
            return count - Count;
        }
        if (UndoLog is { } log)
            HandOver(log, before);
        DropAll();
        survivors.WriteTo(this, _nowMs);
        return count - Count;
    }

    private void Sweep(FlushBound flush)
    {
        CorruptStateException.ThrowUnless(UndoLog is null, "A flush that may be undone has too many survivors.");
        var sweep = new FlushSweep(flush, _nowMs);
        Run(cursor: 0, int.MaxValue, ref sweep);
        Reclaim(int.MaxValue);
    }

    // The log keeps the old contents whole, so the flush needs no before-images.
    private void HandOver(IUndoLog log, FlushVersions before)
    {
        Partition[] old = [.. _partitions];
        log.OnFlushed(new Flushed(_arena, old, before, [.. _suspects]));
        _arena = new Arena();
        CreatePartitions();
        for (var i = 0; i < Partitions; i++)
            _partitions[i].Succeed(old[i]);
    }

    private void DropAll()
    {
        foreach (var partition in _partitions)
            partition.Clear();
        _arena.Reset();
        _suspects.Clear();
        _suspectSlots = [];
    }

    /// <summary>Null if they are too many, or copies would lose state.</summary>
    private SavedEntries? TryCopySurvivors(FlushBound flush, long maxEntries)
    {
        if (flush.Database is null && _newest <= flush.Version)
            return new();
        // A copy of a corrupt record would get a matching digest.
        if (_suspects.Count > 0)
            return null;
        if (flush.Database is { } only && Sum(p => p.Counts.Keys - p.Counts.Databases[only].Keys) > maxEntries)
            return null;
        var survivors = new FlushSurvivors(flush, maxEntries);
        return Array.TrueForAll(_partitions, survivors.TryAdd) ? survivors.Saved : null;
    }

    /// <summary>All that a keyspace had before a flush.</summary>
    internal sealed record Flushed(
        Arena Arena, Partition[] Partitions, FlushVersions Flushes, KeyValuePair<int, VersionStamp>[] Suspects);
}
