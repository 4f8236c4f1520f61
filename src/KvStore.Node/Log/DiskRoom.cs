using KvStore.Core.Log;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Entries;
using KvStore.Node.Disk;

namespace KvStore.Node.Log;

// Three rules divide the free space and the node's own files:
// 1. The data stays within a third, or within a quarter if a return to the peers may have to copy it (DiskCeiling).
//    SnapshotSize estimates the data. Tombstones cause no eviction, but writers wait while they exceed the ceiling by
//    an eighth.
// 2. The log leaves the next snapshot its space, and a quarter more. When it reaches that space, a snapshot starts and
//    writers wait. They may log one byte for every four that the snapshot writes. A load and a return wait too.
// 3. No segment is created in that space. The rest of the current segment is then the reserve, which only writes that
//    add no data may use. A node that loads has no reserve: it goes on in that space, with the smallest segments.
//
// A disk is too full if no snapshot fits, even after the evictions that writes have made due. Its node then refuses
// writes that add data. Its reserve may grow by a quarter of the free space, plus what deletions have freed. The last
// 64 KiB are kept for FLUSHALL and its snapshot. A start without room for a segment creates an empty one, and frees the
// unused end of the last.
//
// A disk may give less than it reports, as under a quota. If snapshots keep finding it full, its size is what the files
// took then. That holds until a restart, or until one of the snapshots that are still tried takes more.

/// <summary>
/// Divides the disk into equal parts for the last snapshot, the log and the next snapshot. One is the data's ceiling.
/// When the log reaches the space of the next snapshot, one is taken, and writers wait for it.
/// </summary>
internal sealed class DiskRoom(
    IDisk disk, DurabilitySettings settings, Replica replica, LogWriter log, SnapshotWriter snapshot)
{
    /// <summary>A snapshot has this much beside the entries, such as users and the registry.</summary>
    private const long TrailerBytes = 16 * 1024;

    /// <summary>A snapshot that frees less than this, or than an eighth of its own size, is not worth taking.</summary>
    private const long LeastGainBytes = 1 << 20;

    /// <summary>The disk is measured this often, and whenever the log has taken a 64th of its room.</summary>
    private const long IntervalMs = 50;
    private const long LeastStepBytes = 64 * 1024;

    /// <summary>A file system may free space this late. The ceiling falls only after one to two such times.</summary>
    private const long WindowMs = 5_000;

    /// <summary>Without snapshots, the log may reach this many times the size at which one is due.</summary>
    private const int OverdueLogs = 4;

    private const string DamageRefusal = "MISCONF the log is too long, and no snapshot can be taken while a cold value "
        + "is unreadable. Writes that add data are refused until a peer supplies the value, or you delete its key. "
        + "Run kv doctor.";

    private (long AtMs, long LogBytes) _next;
    private (long Last, long Current, long EndMs) _capacity;
    private long _measuredLogBytes;
    private long _begunLogBytes;

    // The most that was logged between two measurements lately. One large value may take that much again.
    private long _burstBytes;

    // The estimates of the running or last snapshot, and of the published one.
    private long _begunBytes;
    private long _publishedBytes = long.MaxValue;
    private bool _isTooFull;
    private long _freeingUntilMs;

    // The size at which the disk has refused snapshots, and the files beside the running or last one.
    private long _grantedBytes = long.MaxValue;
    private long _besideBytes;

    /// <summary>True if the next snapshot fits in the free space.</summary>
    public bool Fits { get; private set; }

    /// <summary>True if it fits in the space that the disk reports, whatever that has refused before.</summary>
    public bool MayFit { get; private set; }

    /// <summary>True if the log is about to reach the snapshot's space, so a running snapshot should hurry.</summary>
    public bool IsTight { get; private set; }

    /// <summary>True if a snapshot fits, and should be taken for the space that it frees.</summary>
    public bool NeedsSnapshot { get; private set; }

    /// <summary>True while the log has reached that space, and writers wait for a snapshot to go on.</summary>
    public bool HoldsWriters { get; private set; }

    /// <summary>The error for writes that add data, while no snapshot can make room; else null.</summary>
    public string? Refusal { get; private set; }

    private long SizeBytes =>
        Math.Max(_capacity.Last, _capacity.Current) is var bytes and not long.MaxValue
            ? Math.Min(bytes, _grantedBytes)
            : 0;

    private long OwnBytes => log.FileBytes + snapshot.PublishedBytes + (snapshot.IsActive ? snapshot.WrittenBytes : 0);

    private bool IsLogOverdue =>
        (log.FileBytes - log.UnusedBytes) / OverdueLogs > Math.Max(settings.SnapshotAfterBytes, NextSnapshotBytes);

    private long NextSnapshotBytes => replica.Data.Writes.Disk.SnapshotBytes + replica.Returns.HeldBytes;

    /// <summary>Measures the disk if that is due. Call it after each write of the log.</summary>
    public void Update()
    {
        if (replica.ElapsedMs >= _next.AtMs || log.Counters.BytesWritten >= _next.LogBytes)
            Measure();
    }

    /// <summary>Measures at once if the space is short, so that nobody waits for room that is there.</summary>
    public void Refresh()
    {
        if (IsTight || log.Shortage is not null)
            Measure();
    }

    public void OnBegun()
    {
        (_begunBytes, _begunLogBytes) = (NextSnapshotBytes, log.Counters.BytesWritten);
        _besideBytes = log.FileBytes + snapshot.PublishedBytes;
        Measure();
    }

    public void OnPublished()
    {
        (_publishedBytes, _burstBytes, _freeingUntilMs) = (_begunBytes, _burstBytes / 2, replica.ElapsedMs + WindowMs);
        if (_besideBytes + snapshot.PublishedBytes > _grantedBytes)
            _grantedBytes = long.MaxValue;
    }

    /// <summary>Call it from the second failure in a row on. The first may have met space being freed.</summary>
    public void OnFailedAgain()
    {
        var isFull = snapshot.Error is IOException error && HistoryFolder.IsDiskFull(error);
        var reportsRoom = snapshot.FreeBytesAtError is > DiskCeiling.SpareBytes and < long.MaxValue;
        _grantedBytes = isFull && reportsRoom ? OwnBytes + snapshot.WrittenBytes : long.MaxValue;
    }

    private void Measure()
    {
        var (reported, dataBytes) = (disk.FreeBytes, NextSnapshotBytes);
        var free = reported == long.MaxValue ? reported : Math.Clamp(_grantedBytes - OwnBytes, 0, reported);
        log.WithheldBytes = reported - free;
        var leftBytes = TrailerBytes + (snapshot.IsActive ? LeftOfSnapshot(dataBytes) : dataBytes);
        log.SparedBytes = leftBytes + (leftBytes / 16);
        // A replica that is loading serves nobody, and LoadLimit bounds its data.
        log.SnapshotBytes = replica.Ready || snapshot.IsActive ? log.SparedBytes : 0;
        if (log.Shortage is not null)
            log.RetrySegment();
        var isSettled = !log.IsChangingFiles && !snapshot.IsDeleting;
        if (isSettled)
            NoteCapacity(free);
        if (isSettled && !snapshot.IsActive)
            _isTooFull = free < Math.Min(dataBytes, replica.Writes.DiskLevelBytes) + TrailerBytes;

        var roomBytes = LogRoomBytes(free, leftBytes);
        var isShort = log.Shortage is not null || log.IsBlocked;
        (Fits, MayFit) = (free >= leftBytes, reported >= leftBytes);
        IsTight = isShort || roomBytes < dataBytes / 8;
        var wouldFreeSpace = IsWorthSnapshot(dataBytes) || (isShort && log.Segments > 1);
        NeedsSnapshot = IsTight && Fits && wouldFreeSpace && !replica.Returns.IsRepeatingCopy
            && !replica.Cold.BlocksSnapshots;
        var isFreeing = snapshot.IsActive || NeedsSnapshot || !isSettled;
        HoldsWriters = roomBytes < 0 && isFreeing;
        Report(free, leftBytes, isFreeing || replica.ElapsedMs < _freeingUntilMs);
        var stepBytes = Math.Max(LeastStepBytes, Math.Min(roomBytes, replica.Data.Writes.Disk.Bytes) / 64);
        _next = (replica.ElapsedMs + IntervalMs, log.Counters.BytesWritten + stepBytes);
    }

    // What is written during a snapshot may move ahead of its cursor, and then the snapshot copies it again.
    private long LeftOfSnapshot(long dataBytes)
    {
        var movedBytes = Math.Min(log.Counters.BytesWritten - _begunLogBytes, dataBytes);
        return Math.Max(0, Math.Max(dataBytes, _begunBytes) + movedBytes - snapshot.WrittenBytes);
    }

    // Files that are being created or deleted would be missing from both the free space and the folder's size.
    private void NoteCapacity(long free)
    {
        if (replica.ElapsedMs >= _capacity.EndMs)
            _capacity = (_capacity.Current, 0, replica.ElapsedMs + WindowMs);
        // A file system may report used space late, or compress.
        var bytes = free == long.MaxValue ? free : Math.Min(free + OwnBytes, disk.SizeBytes);
        _capacity.Current = Math.Max(_capacity.Current, bytes);
    }

    // The snapshot is charged a quarter too much, and so earns the log one byte for every four that it writes.
    private long LogRoomBytes(long free, long leftBytes)
    {
        _burstBytes = Math.Max(_burstBytes, log.Counters.BytesWritten - _measuredLogBytes);
        _measuredLogBytes = log.Counters.BytesWritten;
        return free == long.MaxValue
            ? free
            : free + log.UnusedBytes - leftBytes - (leftBytes / 4) - Math.Max(DiskCeiling.SpareBytes, _burstBytes);
    }

    // If the estimate was too low for the last snapshot, it is for the next one too.
    private bool IsWorthSnapshot(long dataBytes) =>
        log.SealedBytes + Math.Min(snapshot.PublishedBytes, _publishedBytes) - dataBytes
            >= Math.Max(LeastGainBytes, dataBytes / 8);

    private bool IsStuck()
    {
        var hasShortage = log.Shortage is not null;
        if (snapshot.IsActive || Fits)
            return hasShortage;
        // The eviction policy decides about the last write's excess, without which a snapshot would fit.
        if (!_isTooFull)
            return false;
        return hasShortage || replica.Capacity.Disk.DataBytes > replica.Capacity.Disk.OwnBytes;
    }

    private void Report(long free, long leftBytes, bool isFreeing)
    {
        var isStuck = IsStuck();
        Refusal = isStuck && !isFreeing
            ? $"MISCONF the log can't be written: {log.Shortage ?? "the disk is too full for the next snapshot"}. "
                + $"Writes that add data are refused until there is space in {settings.Folder}. "
                + "Free some, or delete keys."
            : null;
        if (replica.Cold.BlocksSnapshots && (IsLogOverdue || (isStuck && Fits)))
            Refusal = DamageRefusal;
        replica.Writes.ObserveDisk(new(SizeBytes)
        {
            IsTooFull = _isTooFull,
            AwaitsSnapshot = isStuck && isFreeing,
            HoldsWriters = HoldsWriters,
            Refusal = Refusal,
            WriteBytes = free == long.MaxValue ? null : Math.Max(0, free + log.UnusedBytes - leftBytes),
        });
    }
}
