using KvStore.Core.Log;
using KvStore.Core.Replication;
using KvStore.Node.Disk;

namespace KvStore.Node.Log;

/// <summary>Decides when a snapshot is due: when the log has grown long, or urgently when the disk fills up.</summary>
/// <param name="disk">Asked for its free space.</param>
/// <param name="settings">The log size that calls for a snapshot.</param>
/// <param name="replica">The size of its data estimates the size of a snapshot.</param>
/// <param name="log">The open log.</param>
/// <param name="recoveredLogBytes">The size of the log that recovery replayed.</param>
internal sealed class SnapshotSchedule(
    IDisk disk, DurabilitySettings settings, Replica replica, LogWriter log, long recoveredLogBytes)
{
    /// <summary>How often free space is checked. The log may grow by some megabytes in between.</summary>
    private const long SpaceIntervalMs = 50;

    /// <summary>The longest backoff after failures, as a power of two of the interval: 1.6 seconds.</summary>
    private const int MaxBackoffShift = 5;

    /// <summary>
    /// With room for fewer snapshots than this, one is taken even if the log is short: the log keeps growing during a
    /// snapshot, and frees nothing until it is complete.
    /// </summary>
    private const int SnapshotsOfRoom = 4;

    /// <summary>A shorter log is not worth a snapshot, however little room there is.</summary>
    private const long MinLogBytes = 1024 * 1024;

    /// <summary>A burst of writes may outrun a snapshot by this many times <c>kv.log.snapshot-after</c>.</summary>
    private const int BurstLogs = 4;

    // The writer's byte count when the last snapshot began, and when the last published one began.
    private long _bytesAtBegin = -recoveredLogBytes;
    private long _bytesCovered = -recoveredLogBytes;
    private long _nextSpaceCheckMs;
    private long _restUntilMs;

    /// <summary>Bytes logged since the last snapshot began.</summary>
    public long LogBytes => log.Counters.BytesWritten - _bytesAtBegin;

    /// <summary>True if the log could use up the space that the snapshot needs.</summary>
    public bool IsUrgent { get; private set; }

    /// <summary>Snapshots that have failed in a row.</summary>
    public int Failures { get; private set; }

    /// <summary>Tells the log how much space to leave for the next snapshot.</summary>
    public void ReserveRoom()
    {
        var bytes = replica.Data.StoredBytes;
        // A loading replica takes no snapshot. The margin covers log overhead that shows up late in the free space.
        log.SnapshotBytes = replica.Ready ? bytes + (bytes / 8) + MinLogBytes : 0;
        log.IsLongerThanSnapshot = log.Counters.BytesWritten - _bytesCovered > log.SnapshotBytes;
    }

    /// <summary>Returns whether a snapshot should begin, and updates <see cref="IsUrgent"/>.</summary>
    public bool CheckDue()
    {
        var bytes = replica.Data.StoredBytes;
        var isLong = LogBytes >= Math.Max(settings.SnapshotAfterBytes, log.Counters.LastSnapshotBytes)
            && replica.ElapsedMs >= _restUntilMs;
        if (replica.ElapsedMs < _nextSpaceCheckMs)
            return isLong && Failures == 0;
        // Back off after failures, because the disk may reject a snapshot whatever space it reports.
        _nextSpaceCheckMs = replica.ElapsedMs + (SpaceIntervalMs << Math.Min(Failures * 2, MaxBackoffShift));
        var free = disk.FreeBytes;
        // During the snapshot the log may grow by as much again.
        var maxLogBytes = Math.Max(MinLogBytes, Math.Min(bytes, free - bytes));
        var isOverdue = Failures > 0 || log.IsBlocked || log.AwaitsSnapshot;
        var fits = free >= (log.Counters.LastSnapshotBytes is > 0 and var last ? Math.Min(last, bytes) : bytes);
        IsUrgent = fits && (isOverdue || (free < SnapshotsOfRoom * bytes && LogBytes >= maxLogBytes));
        return isLong || IsUrgent;
    }

    /// <summary>
    /// By how much the log has outrun a snapshot that has written so many bytes. Writers wait for that, which keeps the
    /// log within about twice the data. A log that is shorter than the data, as during a load, slows nobody.
    /// </summary>
    public long LeadOver(long snapshotBytes)
    {
        var excessBytes = log.Counters.BytesWritten - _bytesCovered - replica.Data.StoredBytes;
        var lead = Math.Min(LogBytes, excessBytes) - snapshotBytes;
        return lead / BurstLogs > settings.SnapshotAfterBytes ? lead - (BurstLogs * settings.SnapshotAfterBytes) : 0;
    }

    public void OnBegun() => _bytesAtBegin = log.Counters.BytesWritten;

    public void OnAbandoned() => IsUrgent = false;

    public void OnFailed() => (IsUrgent, Failures) = (false, Failures + 1);

    /// <summary>Waits out the time that a hurried snapshot saved, so that a cache takes no more of them.</summary>
    public void OnPublished(TimeSpan saved)
    {
        _restUntilMs = IsUrgent ? 0 : replica.ElapsedMs + (long)saved.TotalMilliseconds;
        (IsUrgent, Failures, _bytesCovered) = (false, 0, _bytesAtBegin);
    }
}
