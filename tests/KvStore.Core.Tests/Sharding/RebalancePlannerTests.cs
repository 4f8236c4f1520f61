using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Sharding;
using KvStore.Core.Slots;

namespace KvStore.Core.Tests.Sharding;

public sealed class RebalancePlannerTests
{
    [Fact]
    public void Adding_a_group_moves_ranges_only_to_it_and_leaves_the_groups_even()
    {
        var groups = SlotMap.Initial.Groups;
        for (var count = 2; count <= 40; count++)
        {
            var added = new GroupSlots($"n{count}", RangeSet.None, RangeSet.None);
            var planned = RebalancePlanner.Balance(groups.Append(added));
            RebalancePlanner.Moves(planned).ShouldAllBe(move => move.To.Name == added.Name);
            planned.Aggregate(RangeSet.None, static (all, g) => all.With(g.Target.Unpinned)).ShouldBe(RangeSet.All);
            planned.Sum(static g => g.Target.Unpinned.Count).ShouldBe(RangeSet.Ranges);
            (planned.Max(static g => g.Target.Unpinned.Count) - planned.Min(static g => g.Target.Unpinned.Count))
                .ShouldBeInRange(0, 1);
            groups = [.. planned.Select(static g => g with { Owned = g.Target })];
        }
    }

    [Fact]
    public void A_plan_that_would_exceed_a_receivers_memory_limit_is_refused()
    {
        var groups = RebalancePlanner.Balance([.. SlotMap.Initial.Groups, new("g2", RangeSet.None, RangeSet.None)]);
        var donor = new NodeHeartbeat(new(1), 1, "", "a", "g1") { MemoryBytes = 1_000 };
        var receiver = new NodeHeartbeat(new(2), 1, "", "b", "g2") { MemoryBytes = 100, MemoryLimitBytes = 600 };
        RebalancePlanner.RefusalByMemory(groups, [donor, receiver]).ShouldBeNull();
        RebalancePlanner.RefusalByMemory(groups, [donor, receiver with { MemoryLimitBytes = 599 }])
            .ShouldBe("group g2 would need about 600 bytes, and kv.limits.memory or the ceiling is 599 on b");
    }

    [Fact]
    public void Cold_values_count_in_a_plan_unless_the_receiver_keeps_them_on_disk_too()
    {
        var groups = RebalancePlanner.Balance([.. SlotMap.Initial.Groups, new("g2", RangeSet.None, RangeSet.None)]);
        var donor = new NodeHeartbeat(new(1), 1, "", "a", "g1") { Keys = 10, MemoryBytes = 1_000, ColdBytes = 9_000 };
        var receiver = new NodeHeartbeat(new(2), 1, "", "b", "g2") { MemoryLimitBytes = 600 };
        RebalancePlanner.RefusalByMemory(groups, [donor, receiver])!.ShouldContain("about 5000 bytes");
        RebalancePlanner.RefusalByMemory(groups, [donor, receiver with { HasColdTier = true }]).ShouldBeNull();
    }
}
