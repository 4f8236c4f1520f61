namespace KvStore.Core.Replication.Health;

/// <summary>The state of a replica's log at one tick.</summary>
/// <param name="Syncs">The number of completed syncs.</param>
/// <param name="IsSyncing">True while one is in flight.</param>
public sealed record DiskReading(long Syncs, bool IsSyncing)
{
    /// <summary>A call or sync that takes this long is slow: half of what a clock reservation covers.</summary>
    public const long SlowMs = 500;

    /// <summary>The throughput that is expected of any disk. A large write is not slow for taking that long.</summary>
    public const long BytesPerMs = 50_000;

    /// <summary>True if the disk has finished a sync, and a busy owner has not heard of it yet.</summary>
    public bool HasUnreadSync { get; init; }

    /// <summary>The bytes that are written and not synced.</summary>
    public long UnsyncedBytes { get; init; }

    /// <summary>The longest that a call of the disk has blocked the owner since the last reading.</summary>
    public long BlockedMs { get; init; }

    /// <summary>The total of the slow calls among them.</summary>
    public long BlockedTotalMs { get; init; }

    /// <inheritdoc cref="Storage.Cold.ColdCounters.OverdueMs"/>
    public long OverdueReadMs { get; init; }

    /// <summary>True while there is no space for the log.</summary>
    public bool IsFull { get; init; }

    /// <summary>True while the group has more data than this disk has room for.</summary>
    public bool IsShort { get; init; }

    /// <summary>True while items wait to be written.</summary>
    public bool HasUnwritten { get; init; }
}

/// <summary>Times the log's syncs in ticks, so that a long command or a pause is not blamed on the disk.</summary>
internal sealed class DiskTimer(ReplicaContext context)
{
    public const long SlowMs = DiskReading.SlowMs;

    private long _syncs;
    private long? _dueMs;
    private long _blockedMs;
    private long _blockedTotalMs;
    private long _slowRunMs;

    // Remembered, so that of disks which recover together none blames the last.
    private (long TookMs, long UntilMs) _lastSlow;

    /// <summary>When the last sync ended.</summary>
    public long SyncedAtMs { get; private set; }

    /// <summary>How long the last sync took, or the longest write before it.</summary>
    public long LastMs { get; private set; }

    /// <summary>The same for the next sync, so far.</summary>
    public long PendingMs => Math.Max(NowMs - _dueMs ?? 0, _blockedMs);

    /// <inheritdoc cref="DiskReading.OverdueReadMs"/>
    public long OverdueReadMs { get; private set; }

    /// <summary>The longest of the next sync, the last one, and a recent slow sync or read.</summary>
    public long DelayMs => Math.Max(PendingMs, Math.Max(LastMs, NowMs < _lastSlow.UntilMs ? _lastSlow.TookMs : 0));

    /// <summary>The total of the slow syncs and writes since the last quick sync, or an overdue read.</summary>
    public long SlowForMs => Math.Max(SlowSyncsMs, OverdueReadMs);

    /// <summary>True while the next or the last sync is slow, or a read is overdue.</summary>
    public bool IsSlowNow => Math.Max(PendingMs, LastMs) >= SlowMs || OverdueReadMs > 0;

    private long SlowSyncsMs => _slowRunMs + (PendingMs >= SlowMs ? Math.Max(PendingMs, _blockedTotalMs) : 0);

    private long NowMs => context.RunningMs;

    /// <summary>Takes in a tick's reading, and returns true if a sync has ended since the last.</summary>
    public bool Note(DiskReading reading)
    {
        if (reading.HasUnreadSync)
            _dueMs += context.TickMs;
        _blockedMs = Math.Max(_blockedMs, reading.BlockedMs);
        _blockedTotalMs += reading.BlockedTotalMs;
        var hasSynced = reading.Syncs != _syncs;
        if (hasSynced)
            OnSynced(reading.Syncs);
        OverdueReadMs = reading.OverdueReadMs;
        if (OverdueReadMs > 0)
            _lastSlow = (OverdueReadMs, NowMs + context.Times.TimeoutMs);
        if (reading.IsSyncing)
            _dueMs ??= NowMs + (reading.UnsyncedBytes / DiskReading.BytesPerMs);
        return hasSynced;
    }

    private void OnSynced(long syncs)
    {
        LastMs = PendingMs;
        if (LastMs >= SlowMs)
            (_lastSlow, _slowRunMs) = ((LastMs, NowMs + context.Times.TimeoutMs), SlowSyncsMs);
        else
            _slowRunMs = 0;
        (_syncs, SyncedAtMs, _dueMs, _blockedMs, _blockedTotalMs) = (syncs, NowMs, null, 0, 0);
    }
}
