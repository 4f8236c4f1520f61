using KvStore.Core.Log;
using KvStore.Core.Replication;
using KvStore.Node.Disk;

namespace KvStore.Node.Log;

/// <summary>Decides when a snapshot is due: when the log has grown long, or urgently when the disk fills up.</summary>
/// <param name="room">Says whether a snapshot fits, and is needed for space.</param>
/// <param name="settings">The log size that calls for a snapshot.</param>
/// <param name="replica">The size of its data estimates the size of a snapshot.</param>
/// <param name="log">The open log.</param>
/// <param name="recoveredLogBytes">The size of the log that recovery replayed.</param>
internal sealed class SnapshotSchedule(
    DiskRoom room, DurabilitySettings settings, Replica replica, LogWriter log, long recoveredLogBytes)
{
    /// <summary>The pause after a failure. It grows with each further one, to 1.6 seconds.</summary>
    private const long BackoffMs = 200;
    private const int MaxBackoffShift = 3;

    /// <summary>A burst of writes may outrun a snapshot by this many times <c>kv.log.snapshot-after</c>.</summary>
    private const int BurstLogs = 4;

    // The writer's byte count when the last snapshot began, and when the last published one began.
    private long _bytesAtBegin = -recoveredLogBytes;
    private long _bytesCovered = -recoveredLogBytes;
    private long _restUntilMs;

    /// <summary>Bytes logged since the last snapshot began.</summary>
    public long LogBytes => log.Counters.BytesWritten - _bytesAtBegin;

    /// <summary>True if the log could use up the space that the snapshot needs.</summary>
    public bool IsUrgent => room.IsTight || Failures > 0;

    /// <inheritdoc cref="DiskRoom.HoldsWriters"/>
    public bool HoldsWriters => room.HoldsWriters;

    /// <summary>True while a load may have to be rolled back. Only a disk without room for both ends that.</summary>
    public bool AwaitsEndOfLoad =>
        replica.Persistence.Rollback is var rollback
        && (rollback.IsRunning || (rollback.NeedsOldFiles && !room.IsTight));

    /// <summary>Snapshots that have failed in a row.</summary>
    public int Failures { get; private set; }

    /// <summary>Returns whether a snapshot should begin.</summary>
    public bool IsDue()
    {
        // The disk may reject a snapshot whatever space it reports.
        if (Failures > 0)
            return room.MayFit && replica.ElapsedMs >= _restUntilMs;
        var isLong = LogBytes >= Math.Max(settings.SnapshotAfterBytes, log.Counters.LastSnapshotBytes)
            && replica.ElapsedMs >= _restUntilMs;
        // A replica that loads a donor's data still has its old files.
        return room.NeedsSnapshot || (isLong && room.Fits && replica.Ready);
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

    public void OnBegun()
    {
        _bytesAtBegin = log.Counters.BytesWritten;
        room.OnBegun();
    }

    public void OnFailed()
    {
        if (Failures > 0)
            room.OnFailedAgain();
        _restUntilMs = replica.ElapsedMs + (BackoffMs << Math.Min(Failures++, MaxBackoffShift));
    }

    /// <summary>Waits out the time that a hurried snapshot saved, so that a cache takes no more of them.</summary>
    public void OnPublished(TimeSpan saved)
    {
        _restUntilMs = IsUrgent ? 0 : replica.ElapsedMs + (long)saved.TotalMilliseconds;
        (Failures, _bytesCovered) = (0, _bytesAtBegin);
        room.OnPublished();
    }
}
