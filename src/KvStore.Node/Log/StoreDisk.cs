using KvStore.Commands.Views;
using KvStore.Core.Log;
using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Node.Disk;
using KvStore.Node.Polling;
using KvStore.Node.Reporting;
using KvStore.Serving.Views;

namespace KvStore.Node.Log;

/// <summary>
/// The store's data folder. It runs <see cref="StartupRecovery"/>, then opens the <see cref="WriteAheadLog"/> and the
/// <see cref="Snapshotter"/>, and routes their messages.
/// </summary>
internal sealed partial class StoreDisk : IStoreLog
{
    private readonly IDisk _disk;
    private readonly DurabilitySettings _settings;
    private readonly Replica _replica;
    private readonly OperatorLog _operatorLog;
    private readonly TimeProvider _time;
    private readonly IActorRef _store;
    private readonly SetAsideBackups _setAside;
    private readonly FolderRepair _repair;
    private readonly ArchiveLink _archive;
    private ITimerScheduler? _timers;
    private bool _isRepairStepQueued;
    private bool _isSnapshotStepQueued;
    private bool _isColdMarkDue;
    private bool _isMarkedAsOriginal;

    // The completed syncs in the store's mailbox. Raised by the disk's thread, and lowered on the store's turn.
    private int _unreadSyncs;

    // The end of the replayed log, while nothing may be written yet.
    private LogTail? _replayed;

    // Null until recovery has finished.
    private Snapshotter? _snapshots;
    private RollbackSteps? _rollback;
    private BackgroundScrub? _scrub;
    private HistoryRetention? _retention;
    private HistoryFiles? _history;

    private StoreDisk(
        IDisk disk,
        DurabilitySettings settings,
        Replica replica,
        OperatorLog operatorLog,
        TimeProvider time,
        IActorRef store,
        Action<double> progress,
        EarlyRecovery? early,
        bool hasContacts,
        ArchiveLink archive)
    {
        _archive = archive;
        (_disk, _settings, _replica, _operatorLog, _time, _store) = (disk, settings, replica, operatorLog, time, store);
        Recovery = new(disk, settings, replica, operatorLog, time, progress, early);
        Log = new(disk, settings, replica, time);
        replica.Cold.TimeBlockingReads(Log.Calls.Begin, Log.Calls.End);
        _setAside = new(disk, settings.Folder, replica, operatorLog.SetAside, store);
        _repair = new(disk, settings, replica, operatorLog.Repair, hasContacts);
        replica.Persistence.IsRecovering = true;
        disk.Completed = done =>
        {
            Interlocked.Add(ref _unreadSyncs, done.Request is SyncFile ? 1 : 0);
            store.Tell(new DiskCompleted(done), ActorRefs.NoSender);
        };
    }

    public StartupRecovery Recovery { get; }

    public WriteAheadLog Log { get; }

    public WatchLog? Watches => _disk is IHistoryDisk ? field ??= new(Log, () => _retention!.Queue) : null;

    public long Awaited => Log.Awaited;

    public long Answerable => Log.Answerable;

    public string? Refusal => Log.Refusal;

    public bool TakesFlush => Log.Writer is { HasRoomForFlush: true } && !_replica.Disks.IsHung;

    public bool IsBlocked => Log.IsBlocked;

    public bool AnswersReads => Log.AnswersReads;

    public bool DefersFlush => Log.DefersFlush;

    public bool IsSyncDue => Log.IsSyncDue;

    public bool IsSnapshotting => _snapshots is { IsBusy: true };

    public long SnapshotsEnded => _snapshots?.Ended ?? 0;

    public string? SnapshotError => _snapshots?.Error;

    public long LastSnapshotMs => _snapshots?.PublishedAtMs ?? 0;

    public PersistenceInfo Info => DiskInfo.Summarize(Log, _snapshots, _scrub, _setAside, _replica.Status.Changes)
        with
        {
            HistoryBytes = _retention?.Bytes ?? 0,
            HistoryEvictions = _retention?.Evictions ?? 0,
            HistorySpan = _retention?.Reach.Span ?? default,
        };

    public IHistoryFiles? History => _history;

    /// <summary>
    /// Returns the log on a disk, or <see cref="NoLog"/> if there is no disk. Recovery reports its progress from 0
    /// to 1.
    /// </summary>
    public static IStoreLog Open(
        IDisk? disk,
        DurabilitySettings? settings,
        Replica replica,
        OperatorLog operatorLog,
        TimeProvider time,
        IActorRef store,
        Action<double> progress,
        EarlyRecovery? early = null,
        bool hasContacts = false,
        ArchiveLink? archive = null) =>
        disk is null ? new NoLog() : new StoreDisk(
            disk, settings ?? new(), replica, operatorLog, time, store, progress, early, hasContacts, archive ?? new());

    public void Start(ITimerScheduler timers)
    {
        _timers = timers;
        Recovery.Start();
        _store.Tell(RecoverStep.Instance, _store);
    }

    public void Stop(bool isInOrder)
    {
        if (isInOrder)
            Log.StopCleanly();
        _repair.Stop();
        _replica.Persistence.Rollback.Cancel();
        _disk.Completed = static _ => { };
        _disk.Close();
    }

    public bool Write(IReadOnlyList<LogItem> items)
    {
        Log.SnapshotLagBytes = _snapshots?.LagBytes ?? 0;
        var isWritten = Log.Write(items);
        _replica.Cold.Settle();
        return isWritten;
    }

    public void SyncIfDue(bool mayBlock) => Log.SyncIfDue(mayBlock);

    public void SnapshotIfDue()
    {
        _snapshots?.BeginIfDue();
        if (_isSnapshotStepQueued || _snapshots is not { IsAwaited: true })
            return;
        _isSnapshotStepQueued = true;
        new Reminder(_store, AwaitedSnapshotStep.Instance).TellAtEndOfRound();
    }

    public void Tick()
    {
        ContinueAfterReplay();
        _repair.Tick(Log, IsSnapshotting);
        if (!_isRepairStepQueued)
            StepRepair();
        _setAside.Tick();
        _rollback?.Tick();
        Log.Writer?.Tick();
        _scrub?.Tick();
        // A full disk has refused it, and may have room now.
        if (_isColdMarkDue && !Log.IsBlocked)
            SetColdMark();
        _retention?.Advance();
        _history?.ListSynced();
        var (hasUnreadSync, readMs) = (Volatile.Read(ref _unreadSyncs) > 0, _replica.Cold.Counters.OverdueMs);
        if (Log.TakeReading() is { } reading)
            _replica.Disks.Observe(reading with { HasUnreadSync = hasUnreadSync, OverdueReadMs = readMs });
    }

    public string? StartSnapshot()
    {
        if (_snapshots is null)
            return "the data folder is still being read";
        if (_snapshots.IsBusy)
            return "a snapshot is already in progress";
        _snapshots.Request();
        return null;
    }

    // A status may be answered with the head of the definitions, and a starting peer then waits for their indexes.
    public bool MayReceive(PeerMessage message) =>
        message is ReplicaStatus or LeaderMove or StillBusy or NodeHeartbeat or DiskReport or ReachReport or Marker
            or IndexRequest
        || Log.Writer is { IsFull: false };

    public void Hear(PeerMessage message) => _repair.Hear(message);

    public void Receive(ILogEvent message)
    {
        switch (message)
        {
            case DiskCompleted { Done: { Request: KeepDamagedFiles } kept }:
                OpenLog(_repair.OnKept(kept.Error));
                PurgeForRepair();
                break;
            case DiskCompleted { Done: { Request: ReadFile } read }:
                _replica.Cold.OnDone(read);
                break;
            case DiskCompleted { Done: { Request: HistoryRequest } done }:
                _retention!.Queue.OnDone(done.Error);
                break;
            case DiskCompleted completed:
                OnDone(completed.Done);
                _history?.ListSynced();
                break;
            case RecoverStep:
                OnRecoverStep();
                break;
            case SnapshotStep or AwaitedSnapshotStep:
                _isSnapshotStepQueued &= message is SnapshotStep;
                StepSnapshot();
                break;
            case RollbackStep:
                _rollback!.Step();
                break;
            case SetAsideStep:
                _setAside.Step();
                break;
        }
    }

    public void AppendInfo(InfoText info, int repliesHeld)
    {
        info.Field("data_folder", _settings.Folder);
        info.Field("log_fsync", _settings.Fsync.ToString().ToLowerInvariant());
        if (Log.Writer is { } writer)
            DiskInfo.AppendLog(info, writer, _snapshots!);
        info.Field("replies_held", repliesHeld);
        DiskInfo.AppendCeiling(info, _replica.Capacity.OfDisk);
        _scrub?.AppendInfo(info);
        info.Field("history_enabled", _history is { Refusal: null } ? 1 : 0);
        info.Field("history_bytes", _retention?.Bytes ?? 0);
        info.Field("history_evictions", _retention?.Evictions ?? 0);
        info.Field("history_span_seconds", _retention?.Reach.Span.Seconds ?? 0);
        info.Field("history_shortened_by", _retention?.Reach.Span.ShortenedBy ?? "");
        info.Field("history_purging", _retention is { IsPurging: true } ? 1 : 0);
        _setAside.AppendInfo(info);
        DiskInfo.AppendRecovery(info, Recovery);
    }

    private void StepSnapshot()
    {
        if (_snapshots is { IsAwaited: true })
            _replica.Window.Log.RenewPatience();
        Log.Calls.Begin();
        _snapshots?.Step();
        Log.Calls.End();
        Log.Room?.Refresh();
    }

    private void OnDone(DiskDone done)
    {
        if (done is { Request: DeleteFile { Name: KeepDamagedFiles.Marker }, Error: null })
            PurgeForRepair();
        Interlocked.Add(ref _unreadSyncs, done.Request is SyncFile ? -1 : 0);
        if (_repair.OnDone(done) || _setAside.OnDone(done) || Log.Writer is not { } writer || _scrub!.OnDone(done))
            return;
        Log.Calls.Begin();
        var isKnown = writer.OnDone(done) || _snapshots!.OnDone(done);
        Log.Calls.End();
        if (!isKnown)
            return;
        Log.CheckSync();
        MarkAsOriginal();
        Log.Room!.Refresh();
    }
}
