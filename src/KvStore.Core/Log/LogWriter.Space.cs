namespace KvStore.Core.Log;

/// <content>
/// Space. Only a snapshot makes the log shorter, so no segment takes the space of the next one. Without a next segment
/// the log is on its reserve: the rest of the current segment, which may also grow. The reserve is for deletions, which
/// make the snapshot smaller until it fits.
/// </content>
public sealed partial class LogWriter
{
    /// <summary>A segment, or the reserve, takes one part in so many of the space that it may use.</summary>
    private const int SpaceShare = 4;

    /// <summary>This part of the smallest segment, 64 KiB, is enough for a flush or the snapshot after it.</summary>
    private const int MarginPart = 16;

    /// <summary>Even a file that has only its header takes this much.</summary>
    private const int FileBlockBytes = 4096;

    private readonly Dictionary<long, long> _sealedBytes = [];

    // On the reserve: the length that the current segment may reach, and the largest snapshot that was expected.
    private long _reserveEnd;
    private long _mostSnapshotBytes;

    /// <summary>About how many bytes the next snapshot takes, or what is left of one in progress.</summary>
    public long SnapshotBytes { get; set; }

    /// <summary>
    /// Space that only the smallest segments may take. A load may write into the space of the next snapshot, but must
    /// not allocate it ahead, since a snapshot cannot use the empty part of a segment.
    /// </summary>
    public long SparedBytes { get; set; }

    /// <summary>Space that the disk reports as free, and has refused to give.</summary>
    public long WithheldBytes { get; set; }

    /// <summary>Why the log has no next segment and is on its reserve; null otherwise.</summary>
    public string? Shortage { get; private set; }

    /// <summary>The size of the segments before the current one. A snapshot frees it.</summary>
    public long SealedBytes => _sealedBytes.Values.Sum();

    /// <summary>The size of all segments, with their unused parts, and of the marker.</summary>
    public long FileBytes => SealedBytes + CurrentBytes + (_spare is null ? 0 : _spareSize) + _marker.FileBytes;

    /// <summary>The bytes that are allocated and not yet written.</summary>
    public long UnusedBytes => Math.Max(_size - Written.Offset, 0) + (_spare is null ? 0 : _spareSize);

    /// <summary>True while files are being created, sealed or deleted, so the free space is about to change.</summary>
    public bool IsChangingFiles => _creation is not null || _trim is not null || _deletions.Count > 0 || IsPastSize;

    /// <summary>True if it is blocked, but a flush and the snapshot after it would still fit.</summary>
    public bool HasRoomForFlush => IsBlocked && _current is not null && _disk.FreeBytes >= MarginBytes / 2;

    /// <summary>True if items wait, and the last of the reserve has room for them.</summary>
    public bool FitsReserve =>
        Shortage is not null && _writeError is null && BufferedBytes > 0 && ReserveLeftBytes >= 0;

    /// <summary>True while a snapshot is in progress: the log takes nothing that it still needs.</summary>
    internal bool HasSnapshot { get; set; }

    private long SmallestBytes => Math.Min(_settings.FirstSegmentBytes, _settings.SegmentBytes);

    private long MarginBytes => SmallestBytes / MarginPart;

    private long CurrentBytes => _current is null ? 0 : Math.Max(_size, Written.Offset);

    private long ReserveLeftBytes =>
        Shortage is null ? long.MaxValue : _reserveEnd - Written.Offset - BufferedBytes - LogRecord.HeadBytes;

    private bool IsReserveSpent => Shortage is not null && ReserveLeftBytes < MarginBytes;

    /// <summary>Creates a missing next segment if there is space now, or else updates the reserve.</summary>
    public void RetrySegment()
    {
        if ((_createError ?? Shortage) is not null && _creation is null && Failure is null)
            CreateSegment(_created, _before);
    }

    /// <summary>Returns 0 for a file that cannot be opened, which only makes the disk look smaller.</summary>
    internal static long LengthOf(IDisk disk, string name)
    {
        try
        {
            using var file = disk.Open(name);
            return file.Length;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return 0;
        }
    }

    private bool TrySizeSegment(out long sizeBytes)
    {
        var free = Math.Max(0, _disk.FreeBytes - WithheldBytes);
        // What has waited for the disk goes into the current segment at once, whatever the size of that.
        var waitingBytes = Math.Clamp(Written.Offset + BufferedBytes - _size, 0, BufferedBytes);
        var room = free - SnapshotBytes - (SnapshotBytes > 0 ? waitingBytes : 0);
        sizeBytes = Math.Clamp(Math.Min(room, free - SparedBytes) / SpaceShare, SmallestBytes, _nextSize);
        (_createError, Shortage) = (null, null);
        if (room >= SmallestBytes + MarginBytes)
        {
            _mostSnapshotBytes = 0;
            return true;
        }
        if (_current is not null)
        {
            UseReserve(free);
            return false;
        }
        // A start needs a new segment before it can free the unused end of the old one, or log a deletion.
        sizeBytes = LogHeader.Size;
        _createError = free < FileBlockBytes ? $"{free} bytes are free" : null;
        return _createError is null;
    }

    // Writes that do not shrink the data, such as those of peers, leave most of the space for the snapshot.
    private void UseReserve(long free)
    {
        _mostSnapshotBytes = Math.Max(_mostSnapshotBytes, SnapshotBytes);
        var spaceBytes = free + CurrentBytes - _size;
        var growthBytes = HasSnapshot
            ? spaceBytes - SnapshotBytes
            : (spaceBytes / SpaceShare) + _mostSnapshotBytes - SnapshotBytes;
        _reserveEnd = _size + Math.Max(0, Math.Min(growthBytes, spaceBytes - MarginBytes));
        Shortage = $"{free} bytes are free, and the next snapshot needs {SnapshotBytes}";
    }
}
