namespace KvStore.Core.Replication.Entries;

/// <summary>
/// The memory of the search indexes. They follow the keys with a delay, so their final size is known only within a
/// margin. Keys are evicted and writes refused by its lower bound. While only its upper bound exceeds the limit,
/// writers go no faster than the indexes.
/// </summary>
public sealed class DerivedMemory
{
    /// <summary>This part of the limit may be in doubt, so that the indexes can work in batches.</summary>
    private const int SlackPart = 64;

    /// <summary>A build may exceed the capacity by this part, so that full data can be indexed again.</summary>
    private const int BuildPart = 8;

    /// <summary>An index below this part of all is built in any case, so that a large one cannot disable it.</summary>
    private const int SmallPart = 16;

    private readonly ReplicaContext _context;
    private long _pendingBytes;
    private long _allowedBytes;
    private long _progressAtMs;

    internal DerivedMemory(ReplicaContext context) => _context = context;

    /// <summary>True if the indexes should start a batch now, because writers may soon have to wait.</summary>
    public bool IsPressing => _context.Settings.MemoryLimitBytes > 0 && _pendingBytes > SlackBytes / 2;

    /// <summary>The size of the modules' caches. They are dropped when the data needs their room.</summary>
    public long CacheBytes { get; set; }

    /// <summary>The memory limit if nothing can be evicted for an index, with exempt tombstones; otherwise 0.</summary>
    internal long FirmLimitBytes { get; set; }

    /// <summary>The measured size.</summary>
    internal long Bytes { get; private set; }

    internal long LeastBytes => Math.Max(0, Bytes - MarginBytes);

    internal long MostBytes => Bytes + MarginBytes;

    /// <summary>True if writers have used up what the last batch allowed them, and the indexes are not stuck.</summary>
    internal bool IsAwaited => _pendingBytes > Math.Max(_allowedBytes, SlackBytes)
        && _context.RunningMs - _progressAtMs < _context.Times.PatienceMs;

    private long SlackBytes => _context.Settings.MemoryLimitBytes / SlackPart;

    // Twice the estimate, which is rough.
    private long MarginBytes => _pendingBytes == 0 ? 0 : 2 * Math.Max(0, _pendingBytes - SlackBytes);

    /// <summary>Counts by about how much a change will grow or shrink an index.</summary>
    public void Expect(long bytes) => _pendingBytes += bytes;

    /// <summary>Records the measured size, and the expected bytes of the changes that it does not include.</summary>
    public void Report(long bytes, long pendingBytes)
    {
        // Writers get half of each batch's progress. They could wait for ever for a backlog that peers keep long.
        if (pendingBytes == 0)
            (_allowedBytes, _progressAtMs) = (0, _context.RunningMs);
        else if (pendingBytes < _pendingBytes)
            (_allowedBytes, _progressAtMs) = ((pendingBytes + _pendingBytes) / 2, _context.RunningMs);
        (Bytes, _pendingBytes) = (bytes, pendingBytes);
    }

    /// <summary>By how much the caches may grow within the limit and half of the free capacity.</summary>
    /// <returns>Negative beyond either.</returns>
    public long RoomForCaches(long keyspaceBytes)
    {
        var (settings, usedBytes) = (_context.Settings, keyspaceBytes + Bytes);
        return Math.Min(
            settings.CapacityBytes == 0 ? long.MaxValue : ((settings.CapacityBytes - usedBytes) / 2) - CacheBytes,
            settings.MemoryLimitBytes == 0 ? long.MaxValue : settings.MemoryLimitBytes - usedBytes - CacheBytes);
    }

    /// <summary>Whether the machine and the limit have room for the build of an index of some size.</summary>
    public bool HasRoomToBuild(long indexBytes, long keyspaceBytes)
    {
        var settings = _context.Settings;
        var capacity = settings.CapacityBytes == 0 ? 0 : Math.Max(settings.CapacityBytes, settings.MemoryLimitBytes);
        return indexBytes < Bytes / SmallPart || (FitsIn(capacity) && FitsIn(FirmLimitBytes));

        bool FitsIn(long bytes) => bytes == 0 || Bytes <= Math.Max(0, bytes - keyspaceBytes) + (bytes / BuildPart);
    }
}
