using KvStore.Core.Flow;
using KvStore.Serving.Pipeline;

namespace KvStore.Node.Gateway;

/// <summary>
/// Counts the bytes that were read from one client and are not executed yet, and decides whether to read more. The
/// transport's reader adds them, and the connection's actor does the rest.
/// </summary>
internal sealed class ReadAhead(MemoryBudget budget)
{
    /// <summary>A connection may always have this much, which the budget does not count.</summary>
    public const int LightBytes = 64 * 1024;

    /// <summary>Enough for a client that reads its replies. One read must not reach it.</summary>
    private const int UsualBytes = ReadSize.MaxBytes + (256 * 1024);

    private readonly Claim _overdraft = new(budget.Input);
    private long _heldBytes;
    private long _stuckLimitBytes;
    private volatile bool _isPaused;
    private volatile bool _mayOverdraw;

    public long HeldBytes => Volatile.Read(ref _heldBytes);

    public bool HasRoom => !_isPaused && (HeldBytes < LightBytes || HasRoomBeyond(HeldBytes));

    /// <summary>True if it has more than a client that reads its replies would need, and may have no more.</summary>
    public bool IsExhausted => HeldBytes >= UsualBytes && !HasRoom;

    /// <summary>A full fence, so that either the reader sees the change or the actor sees that it waits.</summary>
    public void Pause(bool isPaused) => Interlocked.Exchange(ref _isPaused, isPaused);

    /// <summary>The client reads nothing, perhaps because it sends its whole pipeline first.</summary>
    public void OnStuck(bool isLoggedIn)
    {
        Volatile.Write(ref _stuckLimitBytes, isLoggedIn ? Math.Max(UsualBytes, budget.PipelineBytes) : UsualBytes);
        if (isLoggedIn && HeldBytes >= UsualBytes && budget.Input.TryOverdraw(_overdraft))
            _mayOverdraw = true;
    }

    public void OnSent() => Volatile.Write(ref _stuckLimitBytes, 0);

    /// <summary>Shortens a large read while the budget is short.</summary>
    public int Bound(int readBytes) => readBytes > LightBytes && budget.Input.IsFull ? LightBytes : readBytes;

    public void Add(long bytes)
    {
        var after = Interlocked.Add(ref _heldBytes, bytes);
        var counted = Math.Max(after, LightBytes) - Math.Max(after - bytes, LightBytes);
        if (counted != 0)
            budget.Input.Add(counted);
        if (bytes < 0 && after < UsualBytes && _mayOverdraw)
        {
            _mayOverdraw = false;
            _overdraft.Release();
        }
    }

    /// <summary>Gives everything back, including a read that is still in flight.</summary>
    public void Close() => Add(long.MinValue / 2);

    private bool HasRoomBeyond(long heldBytes)
    {
        var isNeeded = heldBytes < Volatile.Read(ref _stuckLimitBytes);
        return heldBytes < UsualBytes
            ? isNeeded || !budget.Input.IsFull
            : isNeeded && (_mayOverdraw || !budget.Input.IsFull);
    }
}
