using KvStore.Core.Replication.Health;

namespace KvStore.Commands.Execution;

/// <summary>
/// Bounds the long replies between two polls of the sockets. Fast readers never fill the memory budget, but take all
/// the time. The bound follows the rate at which the node makes and sends them. Used on the store's turn.
/// </summary>
public sealed class ReplyBurst
{
    private const long LeastBytes = 1024 * 1024;

    /// <summary>About 5 ms of copying and sending on an idle machine.</summary>
    private const long MostBytes = 8 * LeastBytes;

    /// <summary>Light clients and peers wait this long for each burst.</summary>
    private const long AllowedMs = 20;

    private long _bytes;
    private long? _beganMs;

    /// <summary>The bytes of one burst.</summary>
    public long LimitBytes { get; private set; } = MostBytes;

    /// <summary>True if long replies must wait for <see cref="End"/>.</summary>
    internal bool IsSpent => _beganMs is not null && Volatile.Read(ref _bytes) >= LimitBytes;

    /// <summary>True once for each burst. Call <see cref="End"/> when the other connections have been served.</summary>
    public bool TryBegin(long nowMs)
    {
        if (_beganMs is not null || Volatile.Read(ref _bytes) == 0)
            return false;
        _beganMs = nowMs;
        return true;
    }

    /// <summary>Lets long replies go on, and sizes the next burst.</summary>
    public void End(long nowMs)
    {
        var (bytes, tookMs) = (Interlocked.Exchange(ref _bytes, 0), nowMs - (_beganMs ?? nowMs));
        var limitBytes = DeliveryRate.NextLimit(LimitBytes, bytes, tookMs, AllowedMs);
        // A small burst is too short to time.
        LimitBytes = Math.Clamp(limitBytes, tookMs <= AllowedMs ? LimitBytes : LeastBytes, MostBytes);
        _beganMs = null;
    }

    /// <summary>Counts a long reply. Any thread.</summary>
    internal void Add(long bytes) => Interlocked.Add(ref _bytes, bytes);
}
