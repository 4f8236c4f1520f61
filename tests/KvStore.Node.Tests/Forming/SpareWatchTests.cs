using KvStore.Core.Replication.Messages;
using KvStore.Node.Forming;
using static KvStore.Node.Tests.Forming.Heartbeats;

namespace KvStore.Node.Tests.Forming;

public sealed class SpareWatchTests
{
    private const long Settled = SpareWatch.NewcomerMs;

    private static readonly NodeHeartbeat Self = Of(4);
    private static readonly NodeHeartbeat[] TwoOfG1 = [Of(1, "g1", registered: 2), Of(2, "g1", registered: 2)];

    private readonly SpareWatch _watch = new(factor: 3);

    [Fact]
    public void A_new_member_waits_before_it_takes_a_place()
    {
        Observe(1000, TwoOfG1).ShouldBeNull();
        Observe(999 + Settled, TwoOfG1).ShouldBeNull();
        Observe(1000 + Settled, TwoOfG1).ShouldBe("g1");
    }

    [Fact]
    public void The_place_of_a_spare_that_is_restarting_is_not_taken()
    {
        Observe(0, [.. TwoOfG1, Of(3)]).ShouldBeNull();
        Observe(Settled, [.. TwoOfG1, Of(3)]).ShouldBeNull();
        Observe(Settled + 1, TwoOfG1).ShouldBeNull();
        Observe(Settled + 2, [.. TwoOfG1, Of(3, "g1"), Of(5), Of(6)]).ShouldBe("g2");
    }

    [Fact]
    public void The_place_of_a_spare_that_stays_away_is_taken()
    {
        Observe(0, [.. TwoOfG1, Of(3)]).ShouldBeNull();
        Observe(SpareWatch.AbsenceMs - 1, TwoOfG1).ShouldBeNull();
        Observe(SpareWatch.AbsenceMs, TwoOfG1).ShouldBe("g1");
    }

    [Fact]
    public void A_spare_that_is_left_alone_does_not_found_the_first_group()
    {
        Observe(0, FullGroup("g1", 1)).ShouldBeNull();
        Observe(Settled, []).ShouldBeNull();
    }

    private string? Observe(long nowMs, NodeHeartbeat[] others)
    {
        NodeHeartbeat[] heartbeats = [.. others, Self];
        return _watch.Observe(
            Self, SlotMap.Initial, heartbeats, heartbeats.ToDictionary(static c => c.Member, static c => c.Group),
            nowMs);
    }
}
