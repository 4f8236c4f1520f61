using KvStore.Core.Replication.Leader;

namespace KvStore.Node.Log;

/// <summary>Times the calls of the disk that block the store's thread. They do not nest.</summary>
internal sealed class DiskCalls(TimeProvider time)
{
    private const long NoCall = long.MaxValue;

    // When the current call should be done. Written on the store's turn, and read by any thread.
    private long _dueAt = NoCall;
    private long _longestMs;

    /// <summary>By how much the current call is overdue; 0 if there is none.</summary>
    public long OverdueMs => Volatile.Read(ref _dueAt) is not NoCall and var dueAt
        ? Math.Max((long)time.GetElapsedTime(dueAt).TotalMilliseconds, 0)
        : 0;

    public void Begin(long bytes = 0) => Volatile.Write(
        ref _dueAt, time.GetTimestamp() + (bytes / DiskReading.BytesPerMs * (time.TimestampFrequency / 1000)));

    public void End()
    {
        _longestMs = Math.Max(_longestMs, OverdueMs);
        Volatile.Write(ref _dueAt, NoCall);
    }

    /// <summary>Returns the most that a call was overdue since this was last asked.</summary>
    public long TakeLongestMs() => Interlocked.Exchange(ref _longestMs, 0);
}
