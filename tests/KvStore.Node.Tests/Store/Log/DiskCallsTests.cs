using KvStore.Node.Log;

namespace KvStore.Node.Tests.Store.Log;

public sealed class DiskCallsTests
{
    [Theory]
    [InlineData(100, 3_000)]
    [InlineData(100_000_000, 1_000)]
    [InlineData(200_000_000, 0)]
    public void A_write_is_overdue_once_it_takes_longer_than_its_size_explains(long bytes, long overdueMs)
    {
        var clock = new ManualClock();
        var calls = new DiskCalls(clock);
        calls.Begin(bytes);
        clock.Ms += 3_000;
        calls.OverdueMs.ShouldBe(overdueMs);

        calls.End();
        (calls.OverdueMs, calls.TakeLongestMs(), calls.TakeLongestMs()).ShouldBe((0, overdueMs, 0));
    }

    private sealed class ManualClock : TimeProvider
    {
        public long Ms { get; set; }

        public override long TimestampFrequency => 1_000;

        public override long GetTimestamp() => Ms;
    }
}
