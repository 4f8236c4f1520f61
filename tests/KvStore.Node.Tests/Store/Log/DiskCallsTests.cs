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
        (calls.OverdueMs, calls.Take().LongestMs, calls.Take().LongestMs).ShouldBe((0, overdueMs, 0));
    }

    [Fact]
    public void Slow_calls_add_up_and_quick_ones_do_not()
    {
        var clock = new ManualClock();
        var calls = new DiskCalls(clock);
        foreach (var (ms, wasSlow) in new[] { (400, false), (400, false), (700, true), (600, true) })
        {
            calls.Begin();
            clock.Ms += ms;
            calls.End();
            calls.WasSlow.ShouldBe(wasSlow);
        }

        (calls.Take(), calls.WasSlow).ShouldBe(((700, 1_300), false));
    }

    private sealed class ManualClock : TimeProvider
    {
        public long Ms { get; set; }

        public override long TimestampFrequency => 1_000;

        public override long GetTimestamp() => Ms;
    }
}
