using KvStore.Core.Log;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Health;
using KvStore.Core.Replication.LogItems;
using KvStore.Node.Disk;
using KvStore.Serving.Views.Statistics;

namespace KvStore.Node.Log;

/// <summary>
/// Writes the replica's log items on the store's turn, syncs them in the background as the fsync policy requires, and
/// decides which replies may leave.
/// </summary>
/// <remarks>
/// Progress is counted in items. A batch waits for all items appended when it ran, plus one if changes are still
/// waiting for a flush; one is enough because a flush's items are written together. It waits until they are written,
/// or synced under <see cref="FsyncPolicy.Always"/>. No reply waits for the sync of a committed entry, which a majority
/// has on disk already.
/// </remarks>
internal sealed class WriteAheadLog(IDisk disk, DurabilitySettings settings, Replica replica, TimeProvider time)
{
    /// <summary>How often a failed write is retried.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// How often the log is synced under <see cref="FsyncPolicy.Never"/> while any replica has tombstones, which are
    /// collected only once they are on every disk.
    /// </summary>
    private static readonly TimeSpan CollectionInterval = TimeSpan.FromSeconds(10);

    /// <summary>How long <see cref="FsyncPolicy.Always"/> lets committed entries wait for another sync.</summary>
    private static readonly TimeSpan CommitInterval = TimeSpan.FromMilliseconds(100);

    private readonly List<LogItem> _itemsBeforeOpen = [];

    // Item counts: covered by the sync in flight, reported by SyncDone, and reported by SyncClaimed.
    private long? _syncing;
    private long _synced;
    private long _claimed;

    // Whether peers will rely on the sync in flight at once.
    private bool _isSyncingVote;
    private bool _hasUnsyncedRegistry;

    // The item count at the last item that changed what clients read.
    private long _dataItems;

    // The item count at the last item that is not part of consensus.
    private long _uncommittedItems;

    // The replica waits until a clock reservation, a registry or a protocol version is synced, whatever the policy.
    private bool _isSyncAwaited;
    private long _lastSyncAt;
    private long _lastAttemptAt;

    // No item after the synced ones, and none after those of the sync in flight, has this time or an earlier one.
    private long _syncedUntilMs;
    private long _syncingUntilMs;

    /// <summary>Null until recovery has finished.</summary>
    public LogWriter? Writer { get; private set; }

    /// <summary>Null until recovery has finished.</summary>
    public DiskRoom? Room { get; set; }

    /// <summary>The number of completed syncs.</summary>
    public long Syncs { get; private set; }

    /// <summary>Their total duration.</summary>
    public TimeSpan SyncTime { get; private set; }

    public TimeMarkers Markers { get; } = new(replica, settings.HistoryRetention > TimeSpan.Zero);

    /// <summary>How often the replica has discarded its state.</summary>
    public long Rebuilds { get; private set; }

    /// <summary>The synced log has every item up to this Unix time.</summary>
    public long CompleteUntilMs => Writer!.ItemsSynced == Writer.ItemsAppended ? replica.NowMs - 1 : _syncedUntilMs;

    /// <summary>Writers wait for these bytes as for unsynced ones; see <see cref="Snapshotter.LagBytes"/>.</summary>
    public long SnapshotLagBytes { get; set; }

    public DiskCalls Calls { get; } = new(time);

    /// <summary>Is told how long each takes.</summary>
    public LatencyMonitor? Latency { get; set; }

    /// <inheritdoc cref="IStoreLog.Awaited"/>
    public long Awaited => (Writer?.ItemsAppended ?? 0) + (replica.Persistence.HasUnwritten ? 1 : 0);

    /// <inheritdoc cref="IStoreLog.Answerable"/>
    /// <remarks>Replies during recovery promise nothing, so they do not wait.</remarks>
    public long Answerable => Writer is not { } writer ? long.MaxValue
        : replica.Persistence.HasUnreservedVersions ? -1
        : SyncsAlways && writer.ItemsSynced < _uncommittedItems ? writer.ItemsSynced
        : writer.ItemsWritten;

    /// <inheritdoc cref="IStoreLog.Refusal"/>
    public string? Refusal => Writer?.BlockedBy is { } error
        ? $"MISCONF the log can't be written: {error.TrimEnd('.')}. "
            + $"Writes are refused until there is space in {settings.Folder}."
        : replica.Disks.IsHung
            ? $"MISCONF the disk of {settings.Folder} does not finish a sync. Until it does, use another node."
            : null;

    /// <inheritdoc cref="IStoreLog.IsBlocked"/>
    public bool IsBlocked => Writer is { IsBlocked: true } || replica.Disks.IsHung;

    /// <inheritdoc cref="IStoreLog.AnswersReads"/>
    /// <remarks>
    /// Such a read may show data that a crash would lose. <see cref="FsyncPolicy.Always"/> forbids that, so there all
    /// visible changes must be synced.
    /// </remarks>
    public bool AnswersReads => Writer is { IsBlocked: true }
        && (!SyncsAlways || (!replica.Persistence.HasUnwritten && Writer!.ItemsSynced >= _dataItems));

    /// <summary>Whether the policy is <see cref="FsyncPolicy.Always"/>.</summary>
    public bool SyncsAlways => settings.Fsync == FsyncPolicy.Always;

    /// <inheritdoc cref="IStoreLog.DefersFlush"/>
    /// <remarks>Commands that run during a sync wait for the next one anyway, and share one write before it.</remarks>
    public bool DefersFlush => _syncing is not null && SyncsAlways;

    /// <summary>True if the policy or the replica asks for a sync, and everything so far is written.</summary>
    public bool IsSyncDue =>
        _syncing is null && Writer is { } writer && !HasBuffered && !replica.Persistence.HasUnwritten
        && WantsSync(writer);

    private bool HasBuffered => Writer is null ? _itemsBeforeOpen.Count > 0 : Writer.BufferedBytes > 0;

    private bool MayPublish => !HasBuffered && !replica.Persistence.HasUnreservedVersions;

    /// <summary>Continues the log where recovery found its end.</summary>
    public LogWriter Open(LogTail tail)
    {
        (replica.Persistence.SyncsAlways, replica.Persistence.Boot) = (SyncsAlways, disk.Boot);
        Writer = new LogWriter(
            disk, tail, new LogSettings { SegmentBytes = settings.SegmentBytes, TellsOnlyClaimed = !SyncsAlways })
        {
            Stored = replica.Cold.OnLogged,
        };
        foreach (var item in _itemsBeforeOpen)
            Append(Writer, item);
        _itemsBeforeOpen.Clear();
        return Writer;
    }

    /// <inheritdoc cref="IStoreLog.Write"/>
    public bool Write(IReadOnlyList<LogItem> items)
    {
        if (Writer is not { } writer)
        {
            _itemsBeforeOpen.AddRange(items);
            return _itemsBeforeOpen.Count == 0;
        }
        foreach (var item in items)
        {
            Append(writer, item);
            _isSyncAwaited |= item is ClockReservationItem or RegistryItem or ProtocolItem;
            _hasUnsyncedRegistry |= item is RegistryItem;
        }
        // A deletion that has made the data smaller extends the log's reserve.
        if (writer.IsBlocked && items.Count > 0)
            Room?.Refresh();
        if (writer.IsBlocked && time.GetElapsedTime(_lastAttemptAt) < RetryInterval && !writer.FitsReserve)
            return MayPublish;
        _lastAttemptAt = writer.IsBlocked ? time.GetTimestamp() : 0;
        if (HasBuffered || writer.IsBlocked)
        {
            Calls.Begin(writer.BufferedBytes);
            writer.Write();
            Calls.End();
        }
        var unsyncedBytes = PacesWriters(writer) ? UnsyncedBytes(writer) + writer.BufferedBytes : 0;
        Room?.Update();
        var heldBytes = Room is { HoldsWriters: true } && !writer.IsBlocked ? replica.Window.Log.LimitBytes : 0;
        replica.Window.Log.Report(unsyncedBytes + SnapshotLagBytes + heldBytes);
        return MayPublish;
    }

    /// <summary>Returns the log's state for this tick; null before it is open.</summary>
    public DiskReading? TakeReading()
    {
        var (longestMs, slowTotalMs) = Calls.Take();
        return Writer is not { } writer ? null : new(writer.Counters.Syncs, writer.IsSyncing)
        {
            UnsyncedBytes = UnsyncedBytes(writer),
            BlockedMs = longestMs,
            BlockedTotalMs = slowTotalMs,
            IsFull = writer.IsBlocked || Room?.Refusal is not null,
            IsShort = replica.Capacity.Disk.HasLostRoom,
            HasUnwritten = HasBuffered,
        };
    }

    /// <summary>Has the written items synced, whatever the policy.</summary>
    public void RequestSync() => _isSyncAwaited |= Writer!.ItemsSynced < Writer.ItemsWritten;

    /// <inheritdoc cref="IStoreLog.SyncIfDue"/>
    public void SyncIfDue(bool mayBlock)
    {
        if (!IsSyncDue || Writer is not { } writer)
            return;
        replica.Persistence.SyncStarting();
        _isSyncAwaited = false;
        _lastSyncAt = time.GetTimestamp();
        _syncing = writer.ItemsWritten;
        _syncingUntilMs = replica.NowMs - 1;
        // A voter's epoch, which the registry stores, must not go back unnoticed any more than its votes.
        _isSyncingVote = replica.Quorum.AwaitsSync || replica.Groups.AwaitsSync || _hasUnsyncedRegistry;
        _hasUnsyncedRegistry = false;
        writer.Owner = new(replica.Status.ReplicaId, replica.Persistence.LastEntry);
        if (_isSyncingVote)
            writer.RequestMark();
        Calls.Begin();
        if (!SyncsAlways)
            writer.WriteClaim();
        writer.BeginSync(isAwaited: SyncsAlways && mayBlock);
        Calls.End();
        CompleteSync(writer);
    }

    /// <summary>Reports sync progress to the replica after the writer or a snapshot has handled a completion.</summary>
    /// <exception cref="DiskFailedException">A sync has failed.</exception>
    public void CheckSync()
    {
        var writer = Writer!;
        if (writer.Failure is { } failure)
        {
            throw new DiskFailedException(
                $"Syncing the log in {settings.Folder} failed: {failure.Message.TrimEnd('.')}. "
                + "Unsynced writes may be lost, so no further writes are acknowledged.",
                failure);
        }
        CompleteSync(writer);
    }

    /// <summary>Writes the remaining changes and the clean-shutdown marker, and syncs them.</summary>
    public void StopCleanly()
    {
        // A failed log is neither marked nor synced again: the next recovery finds out what it contains.
        if (Writer is not { Failure: null } writer)
            return;
        replica.Persistence.StopCleanly();
        replica.Flush();
        Write(replica.Outbox.Items);
        if (writer.WriteCleanStop())
            writer.SyncLast();
    }

    private static long UnsyncedBytes(LogWriter writer) => writer.Written.Offset - writer.Synced.Offset;

    // A change of segment and a clock reservation make all writers wait for a sync, so it must be short. A faulty disk
    // refuses writes or hands them back instead.
    private bool PacesWriters(LogWriter writer) =>
        (settings.Fsync != FsyncPolicy.Never || writer.IsSyncing) && !writer.IsBlocked && !replica.Disks.IsAvoided;

    private void Append(LogWriter writer, LogItem item)
    {
        _syncedUntilMs = CompleteUntilMs;
        Markers.Append(writer, item);
        if (item is RebuildItem)
            Rebuilds++;
        if (item is MutationsItem or EntriesItem or FlushVersionItem or RebuildItem or TruncationItem)
            _dataItems = writer.ItemsAppended;
        if (item is not TailItem && (item as MutationsItem)?.Message.Origin != replica.Quorum.Sequencer.Origin)
            _uncommittedItems = writer.ItemsAppended;
    }

    private bool WantsSync(LogWriter writer)
    {
        if (_claimed == writer.ItemsWritten)
            return false;
        if (settings.Fsync != FsyncPolicy.Never && UnsyncedBytes(writer) >= replica.Window.Log.LimitBytes / 2)
            return true;
        if (replica.Removals.AwaitsSync)
            return true;
        return _isSyncAwaited || replica.Quorum.AwaitsSync || replica.Groups.AwaitsSync || settings.Fsync switch
        {
            FsyncPolicy.Always => _claimed < _uncommittedItems || time.GetElapsedTime(_lastSyncAt) >= CommitInterval,
            FsyncPolicy.Interval => time.GetElapsedTime(_lastSyncAt) >= settings.FsyncInterval,
            // Only the claim of the last sync is missing. Under Never, no write may cause a sync.
            _ when _synced == writer.ItemsWritten => time.GetElapsedTime(_lastSyncAt) >= settings.FsyncInterval,
            _ => time.GetElapsedTime(_lastSyncAt) >= CollectionInterval && replica.Persistence.CollectionAwaitsSync,
        };
    }

    private void CompleteSync(LogWriter writer)
    {
        ReportClaimed(writer);
        if (_syncing is not { } items)
            return;
        if ((_isSyncingVote ? writer.ItemsMarked : writer.ItemsSynced) < items)
        {
            // The writer was busy with a sync of its own.
            writer.BeginSync();
            return;
        }
        (_syncing, _synced) = (null, items);
        Syncs++;
        _syncedUntilMs = _syncingUntilMs;
        var took = time.GetElapsedTime(_lastSyncAt);
        SyncTime += took;
        Latency?.Record(LatencyMonitor.Fsync, took.TotalMilliseconds);
        replica.Persistence.SyncDone();
        if (_isSyncingVote)
            replica.Persistence.SyncRecorded();
        ReportClaimed(writer);
    }

    // Statuses report a sync only once a claim of it is on disk; otherwise recovery could mistake damage to synced
    // data for a torn tail. Under Always, recovery never assumes that, so the sync itself is enough.
    private void ReportClaimed(LogWriter writer)
    {
        if (_claimed == _synced || (SyncsAlways ? writer.ItemsSynced : writer.ItemsClaimed) < _synced)
            return;
        _claimed = _synced;
        replica.Persistence.SyncClaimed(isMarked: !SyncsAlways);
    }
}
