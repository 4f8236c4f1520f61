namespace KvStore.Commands.Tests.Removals;

/// <summary>The collection of the tombstones that a large removal leaves.</summary>
public sealed class TombstoneSliceTests
{
    [Fact]
    public void A_tick_collects_one_slice_of_tombstones_and_asks_for_turns_for_the_rest()
    {
        using var nodes = new TestNodes();
        var replica = nodes.Leader.Replica;
        var push = "RPUSH k" + string.Concat(Enumerable.Repeat(" x", 15_000));
        nodes.Lines(nodes.Leader, push, push, push, "LTRIM k 0 0");
        for (var ticks = 0; !replica.HasSliceDue; ticks++)
        {
            ticks.ShouldBeLessThan(200);
            nodes.Cluster.Run(100);
        }
        List<long> left = [replica.Data.Tombstones];
        while (replica.HasSliceDue)
        {
            replica.RunSlice();
            left.Add(replica.Data.Tombstones);
        }
        // The tick's sweep collects a slice too. A slice ends with a page, and each page counts as a member.
        left[0].ShouldBeInRange(24_500, 35_500);
        (left[0] - left[1]).ShouldBeInRange(980, 1_128);
        left[^1].ShouldBe(0);
    }
}
