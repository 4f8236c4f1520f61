namespace KvStore.Node.Tests;

/// <summary>The real time, which a test can stop, or block for whoever reads it. Timers keep firing.</summary>
internal sealed class HeldClock : TimeProvider
{
    private volatile bool _isBlocked;
    private volatile Tuple<long, DateTimeOffset>? _stoppedAt;

    public void Stop() => _stoppedAt = new(base.GetTimestamp(), base.GetUtcNow());

    public void Resume() => _stoppedAt = null;

    public void Block(bool isBlocked) => _isBlocked = isBlocked;

    public override long GetTimestamp() => _stoppedAt?.Item1 ?? base.GetTimestamp();

    public override DateTimeOffset GetUtcNow()
    {
        SpinWait.SpinUntil(() => !_isBlocked);
        return _stoppedAt?.Item2 ?? base.GetUtcNow();
    }
}
