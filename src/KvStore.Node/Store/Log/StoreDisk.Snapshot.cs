using KvStore.Core.Log;
using KvStore.Core.Log.Reading;
using KvStore.Core.Replication.LogItems;

namespace KvStore.Node.Store.Log;

/// <content>
/// Snapshots: a chunk of the keyspace every few milliseconds, between batches, until all of it is in a file; then the
/// log before its beginning is deleted.
/// </content>
internal sealed partial class StoreDisk
{
    /// <summary>A chunk takes well under a millisecond, so that no client waits for it.</summary>
    private const int ChunkBytes = 256 * 1024;

    private static readonly TimeSpan ChunkInterval = TimeSpan.FromMilliseconds(10);

    /// <summary>The same where the log would take the space before the snapshot has it.</summary>
    private static readonly TimeSpan UrgentInterval = TimeSpan.FromMilliseconds(1);

    /// <summary>An urgent snapshot writes so many bytes for each of the log, however late its timer is.</summary>
    private const int UrgentPace = 4;

    /// <summary>How often the space on the disk is asked for: a log may take some megabytes meanwhile.</summary>
    private const long SpaceIntervalMs = 50;

    /// <summary>The longest pause behind snapshots that fail, as a power of two of the interval: 1.6 seconds.</summary>
    private const int LongestBackOff = 5;

    /// <summary>
    /// With less room than for so many snapshots one is taken though the log is short: it grows while the snapshot is
    /// taken, and gives nothing back before that is complete.
    /// </summary>
    private const int SnapshotsOfRoom = 4;

    /// <summary>A log that is shorter is not worth a snapshot, however little room there is.</summary>
    private const long LeastGrowth = 1024 * 1024;

    private SnapshotWriter? _snapshots;
    private IReadOnlyList<LogItem>? _claims;
    private ulong _cursor;
    private bool _isFed;
    private bool _isVoid;
    private bool _isWanted;
    private long _snapshotStarted;
    private TimeSpan _lastSnapshotTook;
    private TimeSpan _longestChunk;
    private long _chunks;

    // How much had been logged when the last snapshot began, and when the last one that was published did.
    private long _logBytesBefore;
    private long _logBytesCovered;
    private long _numberAtBegin;
    private long _numberAtSnapshot;
    private long _spaceLooksAtMs;
    private bool _isUrgent;
    private int _failures;

    /// <inheritdoc/>
    public bool IsSnapshotting => _isWanted || _claims is not null;

    /// <inheritdoc/>
    public long SnapshotsEnded { get; private set; }

    /// <inheritdoc/>
    public string? SnapshotError => _snapshots?.Error?.Message;

    /// <inheritdoc/>
    public long LastSnapshotMs { get; private set; }

    private long LogBytes => _writer!.Counters.BytesWritten - _logBytesBefore;

    /// <inheritdoc/>
    public string? StartSnapshot()
    {
        if (_writer is null)
            return "the data folder is still being read";
        if (IsSnapshotting)
            return "a snapshot is already in progress";
        _isWanted = true;
        return null;
    }

    /// <inheritdoc/>
    public void SnapshotIfDue()
    {
        if (_writer is not { } writer)
            return;
        if (_claims is not null)
        {
            if (_isUrgent && _chunks * ChunkBytes < UrgentPace * LogBytes)
                OnSnapshotStep();
            return;
        }
        KeepRoom(writer);
        _isWanted |= _replica.Ready && IsDue(writer);
        // What the claims cover is before the position from which the log is replayed, or waits for the log and is
        // replayed from there if it ever gets in. That costs a start time, and is taken only where the disk is full.
        if (!_isWanted || !writer.CanWrite || _replica.Persistence.HasUnwritten || (IsBehind && !writer.IsBlocked))
            return;
        _isWanted = false;
        _claims = _replica.Persistence.BeginSnapshot();
        (_cursor, _chunks) = (0, 0);
        _isFed = false;
        _longestChunk = TimeSpan.Zero;
        _snapshotStarted = _time.GetTimestamp();
        _numberAtBegin = _replica.Status.LastNumber;
        _logBytesBefore = writer.Counters.BytesWritten;
        _snapshots!.Begin(writer.Written);
        _timers!.StartPeriodicTimer(
            SnapshotStep.Instance, SnapshotStep.Instance, _isUrgent ? UrgentInterval : ChunkInterval);
    }

    // A replica that loads takes no snapshot, so its log waits for none.
    private void KeepRoom(LogWriter writer)
    {
        var bytes = _replica.Data.MemoryBytes;
        // And what the log takes beside its segments, which is noticed late.
        writer.SnapshotBytes = _replica.Ready ? bytes + (bytes / 8) + LeastGrowth : 0;
        writer.IsLongerThanSnapshot = writer.Counters.BytesWritten - _logBytesCovered > writer.SnapshotBytes;
    }

    private bool IsDue(LogWriter writer)
    {
        var bytes = _replica.Data.MemoryBytes;
        var isLong = LogBytes >= Math.Max(_settings.SnapshotAfterBytes, writer.Counters.LastSnapshotBytes);
        if (_replica.ElapsedMs < _spaceLooksAtMs)
            return isLong && _failures == 0;
        // One that has failed is tried again at ever longer intervals, for the disk may refuse it whatever is free.
        _spaceLooksAtMs = _replica.ElapsedMs + (SpaceIntervalMs << Math.Min(_failures * 2, LongestBackOff));
        var free = _disk.FreeBytes;
        // The log may grow as much again while the snapshot is taken as it has grown before.
        var most = Math.Max(LeastGrowth, Math.Min(bytes, free - bytes));
        var isMissed = _failures > 0 || writer.IsBlocked || writer.AwaitsSnapshot;
        _isUrgent = free >= (writer.Counters.LastSnapshotBytes is > 0 and var last ? Math.Min(last, bytes) : bytes)
            && (isMissed || (free < SnapshotsOfRoom * bytes && LogBytes >= most));
        return isLong || _isUrgent;
    }

    private void BeginSnapshots(LogTail tail, RecoveryReport report)
    {
        _snapshots = new SnapshotWriter(_disk, _writer!, tail);
        _logBytesCovered = _logBytesBefore = -report.LogBytes;
    }

    private void OnSnapshotStep()
    {
        if (_claims is null || _isFed)
            return;
        if (_replica.Persistence.IsSnapshotVoid)
        {
            _snapshots!.Abandon();
            _isVoid = true;
            EndSnapshot();
            return;
        }
        if (!_snapshots!.CanAppend)
            return;
        var began = _time.GetTimestamp();
        _snapshots.Append(_replica.Persistence.SnapshotChunk(ref _cursor, ChunkBytes));
        _chunks++;
        var took = _time.GetElapsedTime(began);
        if (took > _longestChunk)
            _longestChunk = took;
        if (_cursor == 0)
        {
            _isFed = true;
            _snapshots.Complete(_claims);
        }
        EndSnapshot();
    }

    private bool OnSnapshotDone(DiskDone done)
    {
        if (_snapshots?.OnDone(done) != true)
            return false;
        EndSnapshot();
        return true;
    }

    private void EndSnapshot()
    {
        if (_claims is null || _snapshots!.IsActive)
            return;
        _claims = null;
        _isUrgent = false;
        _replica.Persistence.EndSnapshot();
        _timers!.Cancel(SnapshotStep.Instance);
        if (_isVoid)
        {
            // A client that waits for this snapshot waits for the next.
            (_isVoid, _isWanted) = (false, true);
            return;
        }
        SnapshotsEnded++;
        _lastSnapshotTook = _time.GetElapsedTime(_snapshotStarted);
        if (_snapshots.Error is { } error)
        {
            if (_failures++ == 0)
                _operatorLog.SnapshotFailed(error.Message);
            return;
        }
        _failures = 0;
        _logBytesCovered = _logBytesBefore;
        LastSnapshotMs = _replica.NowMs;
        _numberAtSnapshot = _numberAtBegin;
        _operatorLog.SnapshotPublished(_writer!.Counters.LastSnapshotBytes, _lastSnapshotTook);
    }
}
