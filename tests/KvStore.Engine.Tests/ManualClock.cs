namespace KvStore.Engine.Tests;

internal sealed class ManualClock : TimeProvider
{
    public long Microseconds { get; set; }

    public override long TimestampFrequency => 1_000_000;

    public override long GetTimestamp() => Microseconds;
}
