using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Tests.Replication.Context;

/// <summary>What tombstones go by.</summary>
public sealed class WatermarkTests
{
    private readonly PartBench _bench = new();
    private readonly Watermark _watermark;

    public WatermarkTests() => _watermark = new Watermark(_bench.Context);

    [Fact]
    public void Of_two_claims_the_greater_of_each_counts()
    {
        _watermark.Adopt(PartBench.VectorOf(2, 5, 50), 50);
        _watermark.Adopt(PartBench.VectorOf(3, 4, 40), 40);
        _watermark.Adopt(PartBench.VectorOf(2, 3, 60), 45);
        _watermark.Clock.ShouldBe(50UL);
        _watermark.Collected[new(2)].ShouldBe(new OriginMark(5, 60));
        _watermark.Collected[new(3)].ShouldBe(new OriginMark(4, 40));
    }

    [Fact]
    public void Nothing_is_stamped_below_it_even_by_a_clock_that_is_behind()
    {
        var ahead = PartBench.ClockAt(PartBench.StartMs + 30_000);
        _watermark.Adopt(VersionVector.Empty, ahead);
        _bench.Clock.Stamp().Clock.ShouldBeGreaterThan(ahead);
    }

    [Fact]
    public void What_was_deleted_stays_so_when_the_contents_count_no_more()
    {
        _watermark.Adopt(PartBench.VectorOf(2, 5, 50), 50);
        _watermark.ForgetCollected();
        _watermark.Collected.ShouldBe(VersionVector.Empty);
        _watermark.Clock.ShouldBe(50UL);
    }

    [Fact]
    public void A_cleared_one_holds_nothing_back()
    {
        _watermark.Adopt(PartBench.VectorOf(2, 5, 50), 50);
        (_watermark.PersistedClock, _watermark.SnapshotClock) = (50, 50);
        _watermark.Clear();
        _watermark.Collected.ShouldBe(VersionVector.Empty);
        (_watermark.Clock, _watermark.PersistedClock).ShouldBe((0UL, 0UL));
        _watermark.SnapshotClock.ShouldBe(OriginMark.ClosedClock);
    }
}
