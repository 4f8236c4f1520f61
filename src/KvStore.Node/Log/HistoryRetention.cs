using KvStore.Commands.Views;
using KvStore.Core.Log;
using KvStore.Core.Log.Retention;
using KvStore.Core.Replication;
using KvStore.Node.Disk;

namespace KvStore.Node.Log;

/// <summary>Decides when kept files are pruned, and purges them. Used on the store's turn.</summary>
internal sealed class HistoryRetention(
    IHistoryDisk disk, DurabilitySettings settings, Replica replica, WriteAheadLog log, Snapshotter snapshots)
{
    /// <summary>How often the age and the free space are checked, and a failed purge is retried.</summary>
    private const long CheckIntervalMs = 1000;

    private readonly LogWriter _writer = log.Writer!;
    private long? _prunedSnapshots;
    private long _rebuilds;
    private bool _isPruning;
    private long? _oldestMs;
    private long _nextCheckMs;

    // During a purge: the last segment that must go, and the clients that wait.
    private long? _purgedSegment;
    private DiskResult<bool>? _purged;
    private long _snapshotsAtPurge;

    // The last mutation of a rebuild's merge; null until the replica serves.
    private long? _mergedNumber = 0;

    public HistoryQueue Queue { get; } = new(disk);

    public long Bytes => disk.History.Bytes;

    /// <summary>The spans that were pruned for space before their time.</summary>
    public long Evictions { get; private set; }

    public bool IsPurging => _purgedSegment is not null;

    private long SinceMs => replica.NowMs - (long)settings.HistoryRetention.TotalMilliseconds;

    // Half is left for the log's growth and for other programs.
    private long RoomBytes => (disk.FreeBytes - _writer.SnapshotBytes) / 2;

    /// <summary>Removes the kept files, and the log that is written so far.</summary>
    public void BeginPurge()
    {
        (_purgedSegment, _snapshotsAtPurge) = (_writer.Written.Segment, snapshots.Ended);
        _prunedSnapshots = null;
    }

    public DiskResult<bool> Purge()
    {
        BeginPurge();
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
        if (_prunedSnapshots != _writer.Counters.Snapshots
            || (isCheckDue && Bytes > 0 && (_oldestMs is null || _oldestMs < SinceMs || Bytes > RoomBytes)))
            Prune();
        if (_purgedSegment is { } segment)
            ContinuePurge(segment, isCheckDue);
    }

    private void Prune()
    {
        if (_isPruning)
            return;
        var clears = IsPurging || settings.HistoryRetention <= TimeSpan.Zero;
        _prunedSnapshots = _writer.Counters.Snapshots;
        if (Bytes == 0 && (_writer.Counters.Snapshots == 0 || !log.Markers.IsActive))
            return;
        var (id, limits) = (replica.Persistence.Folder, new HistoryLimits(SinceMs, settings.HistoryBytes, RoomBytes));
        (long? OldestMs, int Evicted) result = default;
        _isPruning = true;
        Queue.Add(
            clears ? Pruning.Clear : folder => result = Pruning.Run(folder, id, limits),
            _ => (_isPruning, _oldestMs, Evictions) = (false, result.OldestMs, Evictions + result.Evicted));
    }

    private void ContinuePurge(long segment, bool mayRetry)
    {
        var clients = _purged;
        if (snapshots.FirstSegment > segment)
        {
            (_purgedSegment, _purged) = (null, null);
            var first = snapshots.FirstSegment;
            if (clients is not null)
                Queue.Add(folder => Verify(folder, first), error => End(clients, error?.Message));
            return;
        }
        var failure = _writer.BlockedBy ?? (snapshots.Ended > _snapshotsAtPurge ? snapshots.Error : null);
        if (failure is not null && clients is not null)
        {
            _purged = null;
            End(clients, failure);
        }
        if (_writer.Written.Segment <= segment)
            _writer.SealEarly();
        else if (replica.Ready && HasDeliveredMerge() && !snapshots.IsBusy && (failure is null || mayRetry))
            snapshots.Request();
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
