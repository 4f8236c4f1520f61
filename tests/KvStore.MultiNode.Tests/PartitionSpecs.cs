namespace KvStore.MultiNode.Tests;

/// <summary>What a cut network does to membership, and what it must not do.</summary>
[Trait("Category", "Gate")]
public sealed class PartitionSpecs : ClusterSpec
{
    [Theory]
    [InlineData(2, 1)]
    [InlineData(3, 2)]
    public async Task A_partition_makes_the_other_side_unreachable_and_its_end_makes_it_reachable(int left, int right)
    {
        var nodes = await StartClusterAsync(left + right);
        var (here, there) = (nodes[..left], nodes[left..]);
        Partition(here, there);
        await AwaitReachableAsync(here);
        await AwaitReachableAsync(there);
        Heal(here, there);
        await AwaitClusterAsync(nodes);
    }

    [Fact]
    public async Task One_lost_direction_is_enough_to_be_unreachable()
    {
        var nodes = await StartClusterAsync(3);
        var (observer, unheard) = (nodes[0], nodes[2]);
        var events = await SubscribeAsync<ClusterEvent.IReachabilityEvent>(observer);

        observer.Proxy.Block(unheard.Proxy);
        await events.FishForMessageAsync(
            message => message is ClusterEvent.UnreachableMember lost && lost.Member.Address == unheard.Address);
        observer.Proxy.Unblock(unheard.Proxy);
        await events.FishForMessageAsync(
            message => message is ClusterEvent.ReachableMember back && back.Member.Address == unheard.Address);
        await AwaitClusterAsync(nodes);
    }
}
