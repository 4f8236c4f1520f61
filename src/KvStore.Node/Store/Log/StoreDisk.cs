using KvStore.Core.Log;
using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Node.Disk;
using KvStore.Node.Store.Reporting;

namespace KvStore.Node.Store.Log;

/// <summary>
/// The store's side of the disk: writes the log on the store's turn, has it synced off that turn as the policy says,
/// and knows which replies that allows. By aspect: this file writes and syncs; Recovery begins; Snapshot shortens the
/// log.
/// </summary>
/// <remarks>
/// The items of the log are counted. A batch waits until as many are written as there were when it had been executed,
/// and one more where something is still to become an item: what a flush appends is written together. Under
/// <see cref="FsyncPolicy.Always"/> it waits until so many are synced.
/// </remarks>
internal sealed partial class StoreDisk : IStoreLog
{
    /// <summary>How often a log that can't be written is tried again.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// Under <see cref="FsyncPolicy.Never"/>, how often a log is synced for the sake of deletions, which are collected
    /// only when they are on all disks.
    /// </summary>
    private static readonly TimeSpan CollectionInterval = TimeSpan.FromSeconds(10);

    private readonly IDisk _disk;
    private readonly DurabilitySettings _settings;
    private readonly Replica _replica;
    private readonly OperatorLog _operatorLog;
    private readonly Action<double> _progress;
    private readonly TimeProvider _time;
    private readonly IActorRef _store;
    private readonly SetAsideBackups _setAside;
    private readonly List<LogItem> _early = [];
    private LogWriter? _writer;
    private long? _syncing;

    // Of how many items the replica knows that they are synced, and of how many the others may.
    private long _synced;
    private long _told;

    // How many items there were with the last one that changed what is read.
    private long _dataItems;

    // The replica goes on when a clock reservation or a registry is synced, whatever the policy.
    private bool _isSyncAwaited;
    private long _lastSync;
    private long _lastAttempt;
    private long _syncs;
    private TimeSpan _syncTime;

    private StoreDisk(
        IDisk disk,
        DurabilitySettings settings,
        Replica replica,
        OperatorLog operatorLog,
        TimeProvider time,
        IActorRef store,
        Action<double> progress)
    {
        _disk = disk;
        _settings = settings;
        _replica = replica;
        _operatorLog = operatorLog;
        _time = time;
        _store = store;
        _progress = progress;
        _setAside = new SetAsideBackups(disk, settings.Folder, replica, operatorLog.SetAside, store);
        _replica.Persistence.IsRecovering = true;
        _disk.Completed = done => _store.Tell(new DiskCompleted(done), ActorRefs.NoSender);
    }

    /// <inheritdoc/>
    public long Awaited => (_writer?.ItemsAppended ?? 0) + (_replica.Persistence.HasUnwritten ? 1 : 0);

    /// <inheritdoc/>
    /// <remarks>While the folder is being read nothing is promised.</remarks>
    public long Answerable => _writer is not { } writer ? long.MaxValue
        : _replica.Persistence.HasUnreservedVersions ? -1
        : _settings.Fsync == FsyncPolicy.Always ? writer.ItemsSynced : writer.ItemsWritten;

    /// <inheritdoc/>
    public string? Refusal => _writer?.BlockedBy is { } error
        ? $"MISCONF the log can't be written: {error.TrimEnd('.')}. "
            + $"Writes are refused until there is space in {_settings.Folder}."
        : null;

    /// <inheritdoc/>
    public bool IsBlocked => _writer is { IsBlocked: true };

    /// <inheritdoc/>
    /// <remarks>
    /// What is read may then be lost with the process, which <see cref="FsyncPolicy.Always"/> rules out: there only
    /// what a read does not show may wait.
    /// </remarks>
    public bool AnswersReads => IsBlocked
        && (_settings.Fsync != FsyncPolicy.Always
            || (!_replica.Persistence.HasUnwritten && _writer!.ItemsSynced >= _dataItems));

    /// <inheritdoc/>
    public bool AnswersOnItsTurn => _settings.Fsync == FsyncPolicy.Always;

    /// <inheritdoc/>
    /// <remarks>
    /// Under <see cref="FsyncPolicy.Always"/> what is executed during a sync waits for the next one in any case, and
    /// goes into one write before it.
    /// </remarks>
    public bool DefersFlush => _syncing is not null && _settings.Fsync == FsyncPolicy.Always;

    /// <inheritdoc/>
    /// <remarks>
    /// It is due when the policy asks for it, or the replica waits for it, and everything so far is written.
    /// </remarks>
    public bool IsSyncDue =>
        _syncing is null && _writer is { } writer && !IsBehind && !_replica.Persistence.HasUnwritten
            && WantsSync(writer);

    private bool IsBehind => _writer is null ? _early.Count > 0 : _writer.BufferedBytes > 0;

    private bool MayPublish => !IsBehind && !_replica.Persistence.HasUnreservedVersions;

    /// <summary>
    /// The log of a node on its disk, which tells how much of the folder has been read, from 0 to 1; that of a node
    /// without a disk where there is none.
    /// </summary>
    public static IStoreLog Open(
        IDisk? disk,
        DurabilitySettings? settings,
        Replica replica,
        OperatorLog operatorLog,
        TimeProvider time,
        IActorRef store,
        Action<double> progress) =>
        disk is null ? new NoLog()
            : new StoreDisk(disk, settings ?? new DurabilitySettings(), replica, operatorLog, time, store, progress);

    /// <inheritdoc/>
    public bool Write(IReadOnlyList<LogItem> items)
    {
        if (_writer is not { } writer)
        {
            _early.AddRange(items);
            return _early.Count == 0;
        }
        foreach (var item in items)
        {
            Append(writer, item);
            _isSyncAwaited |= item is ClockReservationItem or RegistryItem;
        }
        if (writer.IsBlocked && _time.GetElapsedTime(_lastAttempt) < RetryInterval)
            return MayPublish;
        _lastAttempt = writer.IsBlocked ? _time.GetTimestamp() : 0;
        if (IsBehind || writer.IsBlocked)
            writer.Write();
        return MayPublish;
    }

    /// <inheritdoc/>
    public void SyncIfDue(bool mayBlock)
    {
        if (!IsSyncDue || _writer is not { } writer)
            return;
        _replica.Persistence.SyncStarting();
        _isSyncAwaited = false;
        _lastSync = _time.GetTimestamp();
        _syncing = writer.ItemsWritten;
        if (_settings.Fsync != FsyncPolicy.Always)
            writer.WriteClaim();
        writer.BeginSync(isAwaited: _settings.Fsync == FsyncPolicy.Always && mayBlock);
        CompleteSync(writer);
    }

    /// <inheritdoc/>
    public void Tick() => _setAside.Tick();

    /// <inheritdoc/>
    public bool MayReceive(PeerMessage message) => message is ReplicaStatus || (_writer is { IsFull: false });

    /// <inheritdoc/>
    public bool Receive(object message)
    {
        switch (message)
        {
            case DiskCompleted completed:
                OnDone(completed.Done);
                return true;
            case RecoverStep:
                OnRecoverStep();
                return true;
            case SnapshotStep:
                OnSnapshotStep();
                return true;
            case SetAsideStep:
                _setAside.Step();
                return true;
            default:
                return false;
        }
    }

    /// <inheritdoc/>
    public void Stop(bool isInOrder)
    {
        // A log that failed is not marked, and not synced again: what it holds is found out at the next start.
        if (isInOrder && _writer is { Failure: null } writer)
        {
            _replica.Flush();
            Write(_replica.Outbox.Items);
            if (writer.WriteCleanStop())
                writer.SyncLast();
        }
        _disk.Completed = static _ => { };
        _disk.Close();
    }

    private void Append(LogWriter writer, LogItem item)
    {
        writer.Append(item);
        if (item is MutationsItem or EntriesItem or FlushVersionItem or RebuildItem)
            _dataItems = writer.ItemsAppended;
    }

    private bool WantsSync(LogWriter writer)
    {
        if (_told == writer.ItemsWritten)
            return false;
        return _isSyncAwaited || _replica.Quorum.AwaitsSync || _settings.Fsync switch
        {
            FsyncPolicy.Always => true,
            FsyncPolicy.Interval => _time.GetElapsedTime(_lastSync) >= _settings.FsyncInterval,
            // Only a claim, and only where no write is about to bring it: no write is to cost a sync.
            _ when _synced == writer.ItemsWritten => _time.GetElapsedTime(_lastSync) >= _settings.FsyncInterval,
            _ => _replica.Data.Tombstones > 0 && _time.GetElapsedTime(_lastSync) >= CollectionInterval,
        };
    }

    private void OnDone(DiskDone done)
    {
        if (_setAside.OnDone(done) || _writer is not { } writer || (!writer.OnDone(done) && !OnSnapshotDone(done)))
            return;
        if (writer.Failure is { } failure)
        {
            throw new DiskFailedException(
                $"Syncing the log in {_settings.Folder} failed: {failure.Message.TrimEnd('.')}. "
                + "Unsynced writes may be lost, so no further writes are acknowledged.",
                failure);
        }
        CompleteSync(writer);
    }

    private void CompleteSync(LogWriter writer)
    {
        TellClaimed(writer);
        if (_syncing is not { } items)
            return;
        if (writer.ItemsSynced < items)
        {
            // The writer was in the middle of a sync of its own.
            writer.BeginSync();
            return;
        }
        (_syncing, _synced) = (null, items);
        _syncs++;
        _syncTime += _time.GetElapsedTime(_lastSync);
        _replica.Persistence.SyncDone();
        TellClaimed(writer);
    }

    // What others are told of as synced, a start must know of, or it could take damage of it for what a power cut has
    // left. Under Always a reply tells it in any case, and no start takes it for that.
    private void TellClaimed(LogWriter writer)
    {
        if (_told == _synced
            || (_settings.Fsync == FsyncPolicy.Always ? writer.ItemsSynced : writer.ItemsClaimed) < _synced)
            return;
        _told = _synced;
        _replica.Persistence.SyncClaimed();
    }
}
