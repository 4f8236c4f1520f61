namespace KvStore.Host.Memory;

/// <summary>A node's counters at one moment.</summary>
/// <param name="Operations">Commands and replicated entries since the start.</param>
/// <param name="AllocatedBytes">Managed allocations since the start.</param>
/// <param name="HeldBytes">The size of the data, the backlog and the indexes.</param>
internal readonly record struct Activity(long Operations, long AllocatedBytes, long HeldBytes);

/// <summary>
/// Decides when to return unused memory to the system: once after the start, a load or a deletion, when the node has
/// become quiet. Asked once a second.
/// </summary>
internal sealed class TrimSchedule
{
    /// <summary>Bursts that follow each other more closely use the same memory.</summary>
    private const int QuietSeconds = 3;

    /// <summary>A second with less is quiet. Heartbeats, health checks and monitoring stay well below both.</summary>
    private const long BusyOperations = 100;
    private const long BusyBytes = 1 << 20;

    /// <summary>A smaller load, or a smaller deletion, is not worth stopping all threads for.</summary>
    private const long LoadOperations = 10_000;
    private const long LoadBytes = 16 << 20;
    private const long FreedBytes = 2 << 20;

    private Activity _last;
    private int _quietSeconds;
    private bool _isDue = true;

    // Since the last trim: the work of busy seconds, and the most that was held.
    private long _operations;
    private long _allocatedBytes;
    private long _mostHeldBytes;

    /// <summary>Whether the last seconds were quiet.</summary>
    public bool IsQuiet => _quietSeconds == QuietSeconds;

    public bool IsDue(Activity now)
    {
        var (operations, bytes) = (now.Operations - _last.Operations, now.AllocatedBytes - _last.AllocatedBytes);
        (_last, _mostHeldBytes) = (now, Math.Max(_mostHeldBytes, now.HeldBytes));
        // CONFIG RESETSTAT makes the difference negative, and hides the second's work.
        if (operations is < 0 or >= BusyOperations || bytes >= BusyBytes)
        {
            (_operations, _allocatedBytes) = (_operations + Math.Max(0, operations), _allocatedBytes + bytes);
            _quietSeconds = 0;
            return false;
        }
        _quietSeconds = Math.Min(QuietSeconds, _quietSeconds + 1);
        _isDue |= _operations >= LoadOperations
            || _allocatedBytes >= LoadBytes
            || _mostHeldBytes - now.HeldBytes >= FreedBytes;
        return _isDue && IsQuiet;
    }

    public void OnTrimmed() =>
        (_isDue, _quietSeconds, _operations, _allocatedBytes, _mostHeldBytes) = (false, 0, 0, 0, _last.HeldBytes);
}
