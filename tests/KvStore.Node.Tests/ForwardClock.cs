namespace KvStore.Node.Tests;

/// <summary>The system's clocks, which a test can set forward instead of waiting.</summary>
internal sealed class ForwardClock : TimeProvider
{
    private long _ticks;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public void Forward(TimeSpan by) => Interlocked.Add(ref _ticks, by.Ticks);

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddTicks(Interlocked.Read(ref _ticks));

    public override long GetTimestamp() =>
        (long)(base.GetTimestamp() * (double)TimeSpan.TicksPerSecond / System.TimestampFrequency)
        + Interlocked.Read(ref _ticks);
}
