using KvStore.Commands.Views;
using KvStore.Core.Log;
using KvStore.Core.Log.Retention;
using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Node.Disk;
using KvStore.Serving.Views;

namespace KvStore.Node.Log;

// History. A node keeps the segments and snapshots that a newer snapshot replaces, as PostgreSQL archives its
// write-ahead log. It moves them into the subfolder "history" (HistoryFolder), which recovery, repair and scrubbing
// never read. MomentBackup restores a past moment from them.
//
// Time markers. Versions cannot date the log, because merges and evictions carry old clocks. So a TimeItem precedes the
// first item of each millisecond, and ends each snapshot (TimeMarkers). A flush begins an item, and gets a later marker
// than the items before it. Only the writes of its transaction or round may precede it in that item. Markers go back
// only if the node's clock does. An idle node writes none. Nor does a node under repair, so that time cannot be
// restored from it.
//
// Pruning deletes whole spans, each a snapshot or the log's beginning with the segments after it, until three limits
// are met:
//
//   age    kv.history.retention since the span's last file was replaced
//   size   kv.history.max-size, by default the greater of Pruning.AutomaticBytes and twice the largest span
//   room   half of the free space, including the kept files, that the next snapshot does not need
//
// The limits do not cover the current snapshot and log, so a quiet node's history may reach back much further
// (HistoryReach). Kept bytes count as free wherever the node plans its space. If a write of FileDisk still finds the
// disk full, all kept files are deleted, and the write is repeated.
//
// A purge deletes the kept files, seals the current segment, and takes a snapshot in the next one. No file is kept
// meanwhile. Deleted values are then gone, but the names of deleted keys and members are in the new snapshot if their
// tombstones were not yet collected. Set-aside backups and damaged-N stay. A node purges:
// * on KVHISTORY PURGE, whose reply follows the deletions. A leader with an archive keeps the files until it has
//   uploaded the new segment, for at most ArchivePatienceMs after the snapshot.
// * at a start with history off that finds time markers.
// * at the beginning and the end of a repair, because the log in between lacks writes.
// * at a rebuild. The snapshot then waits until the replica has loaded, and its peers have its merge.
//
// A finding of the scrubber causes no purge. A damaged snapshot is not kept, but a damaged segment is, for its records
// before the damage.
//
// Reading. HistoryFiles ends the last segment at the synced position, so a crash never takes back what was read.
// KVHISTORY FILES syncs the log first. Its field complete-until is the time up to which the files have every logged
// item, which on an idle node is the present. The files contain all keys and the users' password hashes, so KVHISTORY
// is in @admin, and also needs permission to read all keys. Tools read a running node through NodeHistory, and a
// stopped one through FolderHistory.

/// <summary>Decides when kept files are pruned, and purges them. Used on the store's turn.</summary>
internal sealed class HistoryRetention(
    IHistoryDisk disk, DurabilitySettings settings, Replica replica, WriteAheadLog log, Snapshotter snapshots,
    HistoryReach reach, ArchiveLink archive)
{
    /// <summary>How often the age and the free space are checked, and a failed purge is retried.</summary>
    private const long CheckIntervalMs = 1000;

    /// <summary>A purge waits this long for the archive, which uploads every 4 s, and then leaves it a gap.</summary>
    private const long ArchivePatienceMs = 30_000;

    private readonly LogWriter _writer = log.Writer!;
    private long? _prunedSnapshots;
    private long _rebuilds;
    private bool _isPruning;
    private long? _oldestMs;
    private long _nextCheckMs;

    // The size of the kept files when it was last seen. Only a full disk lowers it without this class.
    private long _seenBytes;

    // During a purge: the last segment that must go, and the clients that wait.
    private long? _purgedSegment;
    private DiskResult<bool>? _purged;
    private long _snapshotsAtPurge;

    // While a purge keeps the files for the archive: when it gives up, which is not set before its snapshot.
    private long? _archiveUntilMs;

    // The last mutation of a rebuild's merge; null until the replica serves.
    private long? _mergedNumber = 0;

    public HistoryQueue Queue { get; } = new(disk);

    public long Bytes => disk.History.Bytes;

    /// <summary>The spans that were pruned for space before their time.</summary>
    public long Evictions { get; private set; }

    public bool IsPurging => _purgedSegment is not null;

    /// <summary>Whether the files that a snapshot replaces are deleted at once.</summary>
    public bool KeepsNothing => IsPurging && _archiveUntilMs is null;

    public HistoryReach Reach => reach;

    private long ArchiveNeeds => replica.Leadership.IsLeading ? archive.NextSegment : long.MaxValue;

    private long SinceMs => replica.NowMs - (long)settings.HistoryRetention.TotalMilliseconds;

    // Half is left for the log's growth and for other programs.
    private long RoomBytes => (disk.FreeBytes - _writer.SnapshotBytes) / 2;

    /// <summary>Removes the kept files, and the log that is written so far.</summary>
    public void BeginPurge()
    {
        (_purgedSegment, _snapshotsAtPurge) = (_writer.Written.Segment, snapshots.Ended);
        (_prunedSnapshots, _archiveUntilMs) = (null, null);
    }

    /// <summary>An operator's purge. It deletes the files only once the archive has them.</summary>
    public DiskResult<bool> Purge()
    {
        var waits = !KeepsNothing && log.Markers.IsActive && ArchiveNeeds != long.MaxValue;
        BeginPurge();
        _archiveUntilMs = waits ? long.MaxValue : null;
        return _purged ??= new();
    }

    /// <summary>Call it at each tick, and before a listing.</summary>
    public void Advance()
    {
        // Until then the folder has the leftovers of the last run.
        if (_writer.Counters.SegmentsBegun == 0)
            return;
        var isCheckDue = replica.ElapsedMs >= _nextCheckMs;
        if (isCheckDue)
            _nextCheckMs = replica.ElapsedMs + CheckIntervalMs;
        // The files before a rebuild have a state that the cluster has discarded.
        if (_rebuilds != log.Rebuilds && log.Markers.IsActive)
        {
            BeginPurge();
            _mergedNumber = null;
        }
        _rebuilds = log.Rebuilds;
        reach.Tick();
        if (_prunedSnapshots != _writer.Counters.Snapshots || Bytes < _seenBytes
            || (isCheckDue && Bytes > 0 && (_oldestMs is null || _oldestMs < SinceMs || Bytes > RoomBytes)))
            Prune();
        _seenBytes = Math.Max(_seenBytes, _isPruning ? 0 : Bytes);
        if (_purgedSegment is { } segment)
            ContinuePurge(segment, isCheckDue);
    }

    private void Prune()
    {
        if (_isPruning)
            return;
        var clears = KeepsNothing || settings.HistoryRetention <= TimeSpan.Zero;
        _prunedSnapshots = _writer.Counters.Snapshots;
        var wasFull = Bytes < _seenBytes;
        if (Bytes == 0 && !wasFull && (_writer.Counters.Snapshots == 0 || !log.Markers.IsActive))
            return;
        var (id, limits) = (replica.Persistence.Folder, new HistoryLimits(SinceMs, settings.HistoryBytes, RoomBytes));
        (PruningResult Result, long? FromMs) done = default;
        (_isPruning, _seenBytes) = (true, 0);
        Queue.Add(clears ? Pruning.Clear : Run, _ => OnPruned());

        void Run(IHistoryFolder folder)
        {
            var result = Pruning.Run(folder, id, limits);
            done = (result, result.OldestBase is { } name ? BaseTime.Of(name, folder.Open) : null);
        }

        void OnPruned()
        {
            var (oldestMs, evicted, isForRoom, _) = done.Result;
            (_isPruning, _oldestMs, Evictions) = (false, oldestMs, Evictions + evicted);
            var limit = isForRoom || wasFull ? HistorySpan.Room : HistorySpan.Size;
            reach.MoveTo(done.FromMs, evicted > 0 || wasFull ? limit : null);
        }
    }

    private void ContinuePurge(long segment, bool mayRetry)
    {
        var clients = _purged;
        if (snapshots.FirstSegment > segment)
        {
            var first = snapshots.FirstSegment;
            if (_archiveUntilMs == long.MaxValue)
                _archiveUntilMs = replica.ElapsedMs + ArchivePatienceMs;
            if (replica.ElapsedMs < _archiveUntilMs && ArchiveNeeds < first)
                return;
            (_purgedSegment, _purged, _archiveUntilMs) = (null, null, null);
            reach.MoveTo(snapshots.PublishedAtMs, limit: null);
            if (clients is not null)
                Queue.Add(folder => Verify(folder, first), error => OnPurged(clients, error));
            return;
        }
        var failure = _writer.BlockedBy ?? (snapshots.Ended > _snapshotsAtPurge ? snapshots.Error : null);
        if (failure is not null && clients is not null)
        {
            (_purged, _archiveUntilMs, _prunedSnapshots) = (null, null, null);
            End(clients, failure);
        }
        if (_writer.Written.Segment <= segment)
            _writer.SealEarly();
        else if (replica.Ready && HasDeliveredMerge() && !snapshots.IsBusy && (failure is null || mayRetry))
            snapshots.Request();
    }

    // A pruning that was queued earlier may have moved the reach back.
    private void OnPurged(DiskResult<bool> clients, Exception? error)
    {
        _seenBytes = 0;
        reach.MoveTo(snapshots.PublishedAtMs, limit: null);
        End(clients, error?.Message);
    }

    // After a crash, the log can send a merge again as one write. A snapshot has only its entries.
    private bool HasDeliveredMerge() => replica.HasDelivered(_mergedNumber ??= replica.Status.LastNumber);

    // The writers ignore a failed deletion.
    private static void Verify(IHistoryFolder folder, long firstSegment)
    {
        Pruning.Clear(folder);
        var names = folder.List().Select(static file => file.Name).Order(StringComparer.Ordinal).ToList();
        var left = names.Find(name => LogFormat.TrySegment(name, out var number) && number < firstSegment)
            ?? names.Where(static name => LogFormat.TrySnapshot(name, out _)).SkipLast(1).FirstOrDefault();
        if (left is not null)
            throw new IOException($"{left} was not deleted");
    }

    private static void End(DiskResult<bool> clients, string? failure)
    {
        if (failure is null)
            clients.Succeed(true);
        else
            clients.Fail(new IOException($"the purge is incomplete: {failure}"));
    }
}
