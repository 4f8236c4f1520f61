namespace KvStore.Core.Log;

// Storage. A node persists its keyspace in a write-ahead log with group commit, plus fuzzy snapshots. Segments and
// snapshots share one framing: LogFormat lists the files and the format's versions, LogHeader and LogRecord give the
// layouts, and the payload is a sequence of idempotent items (LogItem).
//
// A write takes three steps:
// 1. The store executes it, and appends its mutations to the log's buffer. Those of a transaction, a script or a
//    command with several writes are one item, so recovery finds all of them or none.
// 2. Everything that was executed during the previous write of the log goes into one write, and under the fsync policy
//    "always" into one fsync. Each record also states the position that was known to be synced when it was written.
// 3. Only then is it published. So a peer has nothing that the origin's log lacks, except after a power cut.
//
// A voter syncs each promise (PromiseItem) and tail (TailItem) before it answers, under every policy. A committed entry
// is logged again as ordinary mutations, followed by its receipts. A snapshot stores the promise and an undecided tail,
// but no receipts.
//
// A version is never reused, even after a power cut or a clock step. Under every policy, no write leaves the node until
// a ClockReservation above its version is durable, and a restart stamps above the reservation that it finds.
//
// Segments start at 1 MB and double up to kv.log.segment. A frequently synced log writes zeros ahead, which makes syncs
// faster on ext4. A log that has lost its end is still a valid log, so the writer creates a SegmentMarker when it
// enters a segment. The marker is durable after the segment and before its first sync, so no crash leaves a log that
// contradicts it. An outdated marker is harmless, because it states only a lower bound. For the same reason, the end of
// each sync is also stored apart from the records: in the segment's header before the sync (VoteMark), and in the
// marker after it (SyncedMark).
//
// Every sync goes through FileSync, because .NET's own calls ignore a failed fsync. After such a failure the node
// stops, and the next start rewrites everything that no record reports as synced before it builds on that.
//
// The other parts are described at their types:
//
//   Snapshotter, SnapshotWriter   take snapshots, after which the older log is deleted
//   DiskRoom                      divides the disk's space
//   Recovery                      reads the folder at a start, and tells a power cut from damage
//   Scrubber                      checks the files in the background
//   FolderRepair                  repairs a damaged folder, with Salvage
//   Disks                         finds a slow disk
//   ColdTier                      keeps long values only in these files
//   HistoryRetention              keeps the replaced files, so that a past moment can be restored

/// <summary>
/// Writes the log: items collect in a buffer, <see cref="Write"/> makes a record of them with one write(2), and a sync
/// goes on meanwhile. A state machine over <see cref="IDisk"/> with one owner, who calls <see cref="OnDone"/> with
/// every completion and looks afterwards at <see cref="Synced"/>, <see cref="CanWrite"/>, <see cref="BlockedBy"/> and
/// <see cref="Failure"/>.
/// </summary>
/// <remarks>
/// The invariant that recovery builds on: a segment is sealed and wholly synced before the next one gets its first
/// record. A start goes on in a new segment, whose header names the end of the old one, after that was synced.
/// </remarks>
public sealed partial class LogWriter : IDisposable
{
    /// <summary>A sync of more takes the disk noticeably longer, and then its own thread has it.</summary>
    private const int ShortSyncBytes = 16 * 1024;

    private readonly IDisk _disk;
    private readonly LogSettings _settings;
    private readonly LogTail _tail;
    private readonly MarkerWriter _marker;
    private IDiskFile? _current;
    private SyncFile? _sync;
    private LogPosition _syncing;
    private long _syncingItems;
    private long _syncingClaim;
    private LogOwner _syncingOwner;
    private bool _isMarkDue;
    private bool _isSyncMarked;

    // What the last record says was synced before it, as a position and in items.
    private LogPosition _claim;
    private long _claimItems;
    private string? _writeError;
    private bool _stopped;

    /// <summary>
    /// Begins to go on behind <paramref name="tail"/>: the writer can write when the new segment is there.
    /// </summary>
    /// <param name="disk">The folder; its completions come to <see cref="OnDone"/>.</param>
    /// <param name="tail">What recovery found; its file becomes the writer's.</param>
    /// <param name="settings">Bounds.</param>
    public LogWriter(IDisk disk, LogTail tail, LogSettings? settings = null)
    {
        ArgumentNullException.ThrowIfNull(disk);
        ArgumentNullException.ThrowIfNull(tail);
        _disk = disk;
        _tail = tail;
        _marker = new MarkerWriter(disk, tail, Delete);
        Owner = tail.Owner;
        _settings = settings ?? new LogSettings();
        _nextSize = SmallestBytes;
        _segments.AddRange(tail.Segments);
        foreach (var number in tail.Segments)
        {
            _sealedBytes[number] =
                number == tail.End.Segment ? tail.End.Offset : LengthOf(disk, LogFormat.SegmentName(number));
        }
        LogRecord.Begin(_buffer);
        Written = Synced = tail.End;
        if (tail.Sealed is not null)
            _unsynced.Enqueue(tail.Sealed);
        if (tail.File is not null)
            _unsynced.Enqueue(tail.File);
        SyncTail();
    }

    /// <summary>Behind the last record that was written: safe from the end of the process.</summary>
    public LogPosition Written { get; private set; }

    /// <summary>Everything before was synced: safe from the loss of power.</summary>
    public LogPosition Synced { get; private set; }

    /// <summary>
    /// How many items were appended since the start. What a reply waits for is this number, taken when its command was
    /// executed: it may leave when <see cref="ItemsWritten"/> or <see cref="ItemsSynced"/> has reached it, whatever
    /// happened to positions in between.
    /// </summary>
    public long ItemsAppended { get; private set; }

    /// <summary>How many of them were written.</summary>
    public long ItemsWritten { get; private set; }

    /// <summary>How many of them were synced.</summary>
    public long ItemsSynced { get; private set; }

    /// <summary>
    /// How many of them a synced record says were synced: a start that finds damage among these can tell it from what
    /// the loss of power leaves of writes that were not synced.
    /// </summary>
    public long ItemsClaimed { get; private set; }

    /// <summary>How many of them a sync after <see cref="RequestMark"/> has covered.</summary>
    public long ItemsMarked { get; private set; }

    /// <summary>The owner's state after the written items, which the marker records after the next sync.</summary>
    public LogOwner Owner { get; set; }

    /// <summary>
    /// False before the first segment is there, for the milliseconds in which segments change, after
    /// <see cref="WriteCleanStop"/> and after a failure: the owner holds its replies; items may still be appended.
    /// </summary>
    public bool CanWrite => _current is not null && !_sealing && !_stopped && Failure is null;

    /// <summary>True while there is no space for the log, not even in its reserve: the owner refuses client writes, and
    /// calls <see cref="Write"/> from time to time, which tries again.</summary>
    public bool IsBlocked => BlockedBy is not null;

    /// <summary>The error that says why there is no space; null while there is.</summary>
    public string? BlockedBy => _writeError ?? _createError ?? (IsReserveSpent ? Shortage : null);

    /// <summary>
    /// A sync that failed. What was not synced before may be lost, whatever a later one said: the owner stops the node.
    /// </summary>
    public Exception? Failure { get; private set; }

    /// <summary>True when so much waits that the owner must take nothing more from peers.</summary>
    public bool IsFull => BufferedBytes >= (IsBlocked
        ? Math.Min(_settings.BlockedBufferBytes, _settings.BufferBytes)
        : _settings.BufferBytes);

    /// <summary>True while a sync is under way, its own ones at a change of segment included.</summary>
    public bool IsSyncing => _sync is not null;

    /// <summary>Counts for metrics.</summary>
    public LogCounters Counters { get; } = new();

    /// <summary>
    /// Writes what waits, if it <see cref="CanWrite"/>: as one record, unless it is more than one should hold. When the
    /// disk refuses, nothing is lost: it is written again, at the same place, by the next call; <see cref="IsBlocked"/>
    /// says so.
    /// </summary>
    /// <returns><see cref="Written"/>: behind everything that was appended so far exactly if
    /// <see cref="BufferedBytes"/> is 0.</returns>
    public LogPosition Write()
    {
        RetrySegment();
        // Peers go on sending while clients are refused.
        if (!CanWrite || ReserveLeftBytes < 0)
            return Written;
        if (BufferedBytes > 0)
            WriteRecords(LogRecordKind.Batch);
        Rotate();
        return Written;
    }

    /// <summary>
    /// Writes what waits, and that the process stops of its own will. Nothing can be written afterwards; the owner
    /// syncs, and stops when <see cref="Synced"/> has reached <see cref="Written"/>.
    /// </summary>
    /// <returns>False, and nothing has changed, when it can't be written now.</returns>
    public bool WriteCleanStop()
    {
        if (!CanWrite || !WriteRecords(LogRecordKind.CleanStop))
            return false;
        _stopped = true;
        return true;
    }

    /// <summary>
    /// Writes a record without items where none says yet that all before <see cref="Synced"/> is synced: with the next
    /// sync <see cref="ItemsClaimed"/> catches up though nothing else is written. Nothing happens where it can't be
    /// written.
    /// </summary>
    /// <returns>Whether a written record claims all that is synced.</returns>
    public bool WriteClaim()
    {
        if (!CanWrite || BufferedBytes > 0 || _claim >= Synced || WriteRecords(LogRecordKind.Batch))
            return _claim >= Synced;
        // No item waits for the record, so no later call would write it: the log counts as one that has space until an
        // item finds none.
        _writeError = null;
        return false;
    }

    /// <summary>
    /// Has the next sync store its own end in the segment's header, so that recovery notices a shorter log.
    /// A power cut during that sync looks the same, so this is only for items that peers will rely on at once.
    /// </summary>
    public void RequestMark() => _isMarkDue = true;

    /// <summary>
    /// Begins to sync what has been written, if anything was since the last one and none is under way.
    /// </summary>
    /// <param name="isAwaited">Whether the owner has nothing to do before it is done.</param>
    public bool BeginSync(bool isAwaited = false)
    {
        if (_current is null || _sync is not null || Failure is not null)
            return false;
        if (Written <= Synced && !_isMarkDue)
            return false;
        var isShort = Written.Segment == Synced.Segment && Written.Offset - Synced.Offset <= ShortSyncBytes;
        Sync(_current, Written, mayBlock: isAwaited && isShort);
        return true;
    }

    /// <summary>
    /// As <see cref="BeginSync"/>, of everything that was written, also while another one is under way: for an owner
    /// that ends, and waits for no completion.
    /// </summary>
    public void SyncLast()
    {
        if (_current is null || Failure is not null)
            return;
        Mark(Written);
        _disk.Submit(new SyncFile(_current));
    }

    /// <summary>Takes a completion; false when it belongs to another writer.</summary>
    public bool OnDone(DiskDone done)
    {
        ArgumentNullException.ThrowIfNull(done);
        if (ReferenceEquals(done.Request, _sync))
            OnSynced(done.Error);
        else if (ReferenceEquals(done.Request, _creation))
            OnCreated(done);
        else if (ReferenceEquals(done.Request, _trim))
            OnTrimmed();
        else
            return _marker.OnDone(done) || OnDeleted(done);
        return true;
    }

    /// <summary>Closes the files. What waits in the buffer is lost.</summary>
    public void Dispose()
    {
        _current?.Dispose();
        _spare?.Dispose();
        _marker.Dispose();
        _tail.File?.Dispose();
        _tail.Sealed?.Dispose();
    }

    private void Sync(IDiskFile file, LogPosition upTo, bool mayBlock = false)
    {
        _marker.WriteIfMissing();
        _syncing = upTo;
        _syncingItems = ItemsWritten;
        _syncingClaim = _claimItems;
        _syncingOwner = Owner;
        _isSyncMarked = _isMarkDue && _current is not null;
        _isMarkDue &= !_isSyncMarked;
        if (_isSyncMarked)
            Mark(upTo);
        else if (_settings.TellsOnlyClaimed && _current is not null)
            Mark(Synced);
        _sync = new SyncFile(file) { MayBlock = mayBlock };
        _disk.Submit(_sync);
    }

    private void Mark(LogPosition end)
    {
        try
        {
            VoteMark.Write(_current!, end.Offset);
        }
        catch (IOException)
        {
            // A file system that copies on write may be full. The log goes on, since it loses only a check.
        }
    }

    private void OnSynced(Exception? error)
    {
        _sync = null;
        if (error is not null)
        {
            Failure = error;
            return;
        }
        Counters.Syncs++;
        if (_current is null)
        {
            SyncTail();
            return;
        }
        Synced = _syncing;
        ItemsSynced = _syncingItems;
        ItemsClaimed = _syncingClaim;
        if (_isSyncMarked)
            ItemsMarked = _syncingItems;
        _marker.Write(new SyncedMark(Synced, _syncingOwner));
        if (_sealing)
            EnterSpare();
        else if (IsPastSize)
            Seal();
    }
}
