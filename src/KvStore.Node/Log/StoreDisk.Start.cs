using KvStore.Core.Log;
using KvStore.Core.Log.Scrubbing;
using KvStore.Node.Disk;
using KvStore.Node.Polling;

namespace KvStore.Node.Log;

/// <content>The start: recovery in steps, any repair, and then the opening of the log and the history.</content>
internal sealed partial class StoreDisk
{
    private void OnRecoverStep()
    {
        if (Recovery.Reader is null)
        {
            StepRepair();
            return;
        }
        if (Recovery.Step() is not { } tail)
        {
            new Reminder(_store, RecoverStep.Instance).TellAtEndOfRound();
            return;
        }
        _replayed = tail;
        ContinueAfterReplay();
    }

    private void ContinueAfterReplay()
    {
        if (_replayed is not { } tail || !_replica.Upgrades.MayOpenLog())
            return;
        _replayed = null;
        if (_repair.Begin(tail, Recovery.Report!))
            StepRepair();
        else
            OpenLog(tail);
    }

    private void StepRepair()
    {
        _isRepairStepQueued = _repair.Step(Log);
        if (_isRepairStepQueued)
            new Reminder(_store, RecoverStep.Instance).TellAtEndOfRound();
    }

    private void OpenLog(LogTail tail)
    {
        var report = Recovery.Report!;
        _operatorLog.Recovered(report, Recovery.Duration, _settings.Folder, _disk is FileDisk { WasUsed: true });
        SetColdMark();
        var writer = Log.Open(tail);
        var file = new SnapshotWriter(_disk, writer, tail, new() { BlockBytes = _settings.BlockBytes })
        {
            Stored = _replica.Cold.OnSnapshotBlock,
        };
        Log.Room = new(_disk, _settings, _replica, writer, file);
        var schedule = new SnapshotSchedule(Log.Room, _settings, _replica, writer, report.LogBytes);
        _snapshots = new(file, schedule, writer, _replica, _operatorLog, _time, _timers!)
        {
            ChunkBytes = _settings.BlockBytes,
            Latency = Log.Latency,
            Calls = Log.Calls,
            Markers = Log.Markers,
        };
        _rollback = new(_disk, _replica, writer, _snapshots, _store);
        var scrubIntervalMs = (long)_settings.ScrubInterval.TotalMilliseconds;
        var scrubber = new Scrubber(_disk, writer, file, scrubIntervalMs);
        _scrub = new(scrubber, _snapshots, _replica, _operatorLog, _archive);
        // A snapshot removes the skipped damage from the folder before anything builds on what is left.
        if (report.AcceptedDamage)
            _snapshots.Request();
        if (_disk is IHistoryDisk disk)
            OpenHistory(disk, writer);
        _replica.Persistence.IsRecovering = false;
    }

    // The first sync covers the item with which the start on a copy has given up its vote.
    private void MarkAsOriginal()
    {
        if (_isMarkedAsOriginal || Log.Syncs == 0)
            return;
        _isMarkedAsOriginal = true;
        (_disk as FileDisk)?.MarkAsOriginal();
    }

    private void SetColdMark() =>
        _isColdMarkDue = _disk is FileDisk disk && !ColdMark.TrySet(disk, isPresent: _replica.Cold.IsOpen);

    private void OpenHistory(IHistoryDisk disk, LogWriter writer)
    {
        var reach = new HistoryReach(disk, _settings.HistoryRetention, _replica, Log.Markers, _operatorLog);
        _retention = new(disk, _settings, _replica, Log, _snapshots!, reach, _archive);
        _history = new(Log, _retention, _replica.Persistence.Folder);
        writer.KeptAtMs = file =>
            Log.Markers.IsActive && !_retention.KeepsNothing && !_scrub!.IsUseless(file) ? _replica.NowMs : null;
        // History was turned off, or the last run ended before its purge did.
        if ((_replica.Persistence.HasTimeMarkers && !Log.Markers.IsActive) || _replica.Persistence.HasDiscardedHistory)
            _retention.BeginPurge();
    }

    // From the damage until the end of the repair, the log lacks writes that clients have seen.
    private void PurgeForRepair()
    {
        if (_settings.HistoryRetention > TimeSpan.Zero)
            _retention?.BeginPurge();
    }
}
