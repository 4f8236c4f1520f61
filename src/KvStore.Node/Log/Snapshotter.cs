using KvStore.Core.Flow;
using KvStore.Core.Log;
using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Persisting;
using KvStore.Core.Storage.Cold;
using KvStore.Node.Reporting;
using KvStore.Serving.Views.Statistics;

namespace KvStore.Node.Log;

// Replaying the log from a snapshot's start makes the fuzzy snapshot exact. The version vector, the clock reservation
// and the registry are captured at the start, and written after the data. No tombstone is collected meanwhile.
//
// A snapshot starts by kv.log.snapshot-after, or when space is short (SnapshotSchedule). It hurries in the second case,
// and also while a cache's tombstones take over 1/64 of its memory limit. While values are cold, it tries to write as
// fast as the log grows. If its reads are too slow for that, and the log is longer than the data, writers wait for it.

/// <summary>
/// Takes snapshots, one chunk of the keyspace every few milliseconds between batches. Publishing a snapshot deletes the
/// log before its beginning.
/// </summary>
internal sealed class Snapshotter(
    SnapshotWriter file,
    SnapshotSchedule schedule,
    LogWriter log,
    Replica replica,
    OperatorLog operatorLog,
    TimeProvider time,
    ITimerScheduler timers) : ISnapshotSpill
{
    /// <summary>A hurried snapshot writes this many bytes for each byte logged, however late its timer is.</summary>
    private const int UrgentPace = 4;

    private static readonly TimeSpan ChunkInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan UrgentChunkInterval = TimeSpan.FromMilliseconds(1);

    private RunningSnapshot? _running;
    private bool _isWanted;

    /// <summary>A chunk takes well under a millisecond, so that no client notices it.</summary>
    public required int ChunkBytes { get; init; }

    /// <inheritdoc cref="IStoreLog.IsSnapshotting"/>
    public bool IsBusy => _isWanted || _running is not null;

    /// <inheritdoc cref="IStoreLog.SnapshotsEnded"/>
    public long Ended { get; private set; }

    /// <inheritdoc cref="IStoreLog.SnapshotError"/>
    public string? Error => file.Error?.Message;

    /// <inheritdoc cref="IStoreLog.LastSnapshotMs"/>
    public long PublishedAtMs { get; private set; }

    /// <summary>The replica's count of changes when the last published snapshot began.</summary>
    public long PublishedChanges { get; private set; }

    /// <inheritdoc cref="SnapshotSchedule.LogBytes"/>
    public long LogBytes => schedule.LogBytes;

    /// <summary>The bytes by which a snapshot that has to read cold values is behind the log.</summary>
    public long LagBytes => _running is { HasAllChunks: false } running && replica.Cold.IsInUse
        ? schedule.LeadOver(Math.Max(running.Chunks * ChunkBytes, file.WrittenBytes))
        : 0;

    /// <summary>True if writers wait for the next chunk, and it can be written at once.</summary>
    public bool IsAwaited => schedule.HoldsWriters && file.CanAppend
        && _running is { HasAllChunks: false, Read: not { IsOver: false } };

    /// <summary>How long the last snapshot took; null before the first.</summary>
    public TimeSpan? LastDuration { get; private set; }

    /// <summary>How long the current snapshot has run; null if there is none.</summary>
    public TimeSpan? RunningFor => _running is null ? null : time.GetElapsedTime(_running.StartedAt);

    /// <summary>The longest pause that a chunk of the current or last snapshot caused.</summary>
    public TimeSpan LongestChunk { get; private set; }

    /// <summary>Times the calls of the disk. The owner has begun one around <see cref="Step"/>.</summary>
    public DiskCalls? Calls { get; init; }

    /// <summary>Dates the end of each snapshot.</summary>
    public TimeMarkers? Markers { get; init; }

    /// <summary>The first segment that the last snapshot of this process needs; 0 without one.</summary>
    public long FirstSegment => file.Published.FirstSegment;

    /// <summary>Is told how long each chunk takes.</summary>
    public LatencyMonitor? Latency { get; init; }

    /// <summary>Asks for a snapshot, which <see cref="BeginIfDue"/> begins as soon as it can.</summary>
    public void Request() => _isWanted = true;

    /// <inheritdoc cref="IStoreLog.SnapshotIfDue"/>
    public void BeginIfDue()
    {
        if (_running is { } running)
        {
            // No tombstone is collected until the snapshot ends.
            var isHurried = schedule.IsUrgent || replica.Status.AreTombstonesPressing;
            // Data that exceeds the memory takes minutes at the usual pace, in which the log would outgrow it.
            var pace = isHurried ? UrgentPace : replica.Cold.IsInUse ? 1 : 0;
            if (running.Chunks * ChunkBytes < pace * schedule.LogBytes)
                Step();
            return;
        }
        // It would fail at a damaged value, perhaps after copying nearly everything.
        _isWanted |= replica.Cold.Damaged == 0 && schedule.IsDue();
        // The claims should cover only written items. On a full disk they may cover buffered ones too: if those reach
        // the log, recovery replays them again, which only costs time.
        var awaitsWrite = replica.Persistence.HasUnwritten || (log.BufferedBytes > 0 && !log.IsBlocked);
        if (!_isWanted || !log.CanWrite || awaitsWrite || schedule.AwaitsEndOfLoad)
            return;
        // Only the damaged snapshot tells the next start which keys are still missing.
        if (replica.Persistence.Pool.LostSlots > 0)
            return;
        if (replica.Persistence.Rollback.NeedsOldFiles)
            operatorLog.Repair.GivingUpOldFiles();
        _isWanted = false;
        _running = new(replica.Persistence.BeginSnapshot(), time.GetTimestamp(), replica.Status.Changes);
        LongestChunk = TimeSpan.Zero;
        file.Begin(log.Written);
        schedule.OnBegun();
        timers.StartPeriodicTimer(
            SnapshotStep.Instance, SnapshotStep.Instance, schedule.IsUrgent ? UrgentChunkInterval : ChunkInterval);
    }

    /// <summary>Writes the next chunk, if the file can take one.</summary>
    public void Step()
    {
        if (_running is not { HasAllChunks: false } running)
            return;
        if (replica.Persistence.IsSnapshotVoid)
        {
            file.Abandon();
            running.IsAbandoned = true;
        }
        else if (file.CanAppend && HasValues(running))
        {
            TryAppendChunk(running);
        }
        else
        {
            return;
        }
        EndIfDone();
    }

    /// <summary>Handles a completed disk request. Returns false if it was not the snapshot's.</summary>
    public bool OnDone(DiskDone done)
    {
        if (!file.OnDone(done))
            return false;
        EndIfDone();
        return true;
    }

    // The disk is not slow for the time that a large value takes to be copied and written.
    public void Append(EntriesItem entries)
    {
        Calls?.Begin(entries.Records.Length);
        file.Append(entries);
        Calls?.End();
    }

    public void AppendLong(in EntryRecord record)
    {
        Calls?.Begin(record.Value.Length);
        try
        {
            if (file.AppendLong(LogItemCodec.EncodeHead(record), record.Value) is var (name, offset))
                replica.Cold.OnSnapshotValue(name, offset, record);
        }
        catch (IOException error)
        {
            file.Abandon(error);
        }
        Calls?.End();
    }

    // It waits once for each chunk, so that clients' reads cannot starve it. A damaged value may come from a peer.
    private bool HasValues(RunningSnapshot running)
    {
        if (running.Read is null || (running.Read.IsOver && replica.Cold.Damaged > 0))
            running.Read = replica.Persistence.FetchSnapshotChunk(running.Cursor, ChunkBytes);
        return running.Read is not { IsOver: false };
    }

    private void TryAppendChunk(RunningSnapshot running)
    {
        running.Read = null;
        try
        {
            AppendChunk(running);
        }
        catch (UnreadableValueException error)
        {
            // Without the value, the next start would show its key as absent.
            file.Abandon(new IOException(error.WithoutKey));
        }
    }

    private void AppendChunk(RunningSnapshot running)
    {
        var began = time.GetTimestamp();
        var cursor = running.Cursor;
        if (replica.Upgrades.Item is { } protocol)
            file.Append(protocol);
        if (replica.Persistence.SnapshotReturns(ChunkBytes, file.Append))
            return;
        Calls?.End();
        Append(replica.Persistence.SnapshotChunk(ref cursor, ChunkBytes, spill: this));
        Calls?.Begin();
        running.Cursor = cursor;
        running.Chunks++;
        var took = time.GetElapsedTime(began);
        Latency?.Record(LatencyMonitor.Snapshot, took.TotalMilliseconds);
        if (took > LongestChunk)
            LongestChunk = took;
        if (running.HasAllChunks)
            file.Complete(running.Claims.Concat([.. replica.Persistence.SnapshotFlushes, .. Markers?.Trailer ?? []]));
    }

    private void EndIfDone()
    {
        if (_running is not { } ended || file.IsActive)
            return;
        _running = null;
        replica.Persistence.EndSnapshot();
        replica.Cold.OnSnapshotEnded(ended.IsAbandoned || file.Error is not null ? null : FirstSegment);
        timers.Cancel(SnapshotStep.Instance);
        if (ended.IsAbandoned)
        {
            // It does not count as ended, so a waiting client waits for the next one.
            _isWanted = true;
            return;
        }
        Ended++;
        LastDuration = time.GetElapsedTime(ended.StartedAt);
        if (file.Error is { } error)
        {
            schedule.OnFailed();
            if (schedule.Failures == 1)
                operatorLog.SnapshotFailed(error.Message);
            return;
        }
        schedule.OnPublished(saved: (ended.Chunks * ChunkInterval) - LastDuration.Value);
        (PublishedAtMs, PublishedChanges) = (replica.NowMs, ended.Changes);
        operatorLog.SnapshotPublished(log.Counters.LastSnapshotBytes, LastDuration.Value);
    }

    private sealed record RunningSnapshot(IReadOnlyList<LogItem> Claims, long StartedAt, long Changes)
    {
        public ulong Cursor { get; set; }

        public long Chunks { get; set; }

        public bool IsAbandoned { get; set; }

        /// <summary>The read of cold values for which the next chunk waits.</summary>
        public Wait? Read { get; set; }

        public bool HasAllChunks => Chunks > 0 && Cursor == 0;
    }
}
