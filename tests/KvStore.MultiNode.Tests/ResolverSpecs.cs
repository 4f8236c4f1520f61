namespace KvStore.MultiNode.Tests;

/// <summary>
/// What a lasting partition does where a split-brain resolver decides. Without one these stories do not end.
/// </summary>
[Trait("Category", "Gate")]
public sealed class ResolverSpecs : ClusterSpec
{
    [Theory]
    [InlineData(2, 1)]
    [InlineData(3, 2)]
    public async Task The_majority_goes_on_alone_and_the_minority_is_not_a_cluster_of_its_own(
        int majority, int minority)
    {
        var nodes = await StartClusterAsync(majority + minority, KeepMajority);
        var (here, there) = (nodes[..majority], nodes[majority..]);
        Partition(here, there);
        await AwaitClusterAsync(here);
        await AwaitExcludedAsync(there);
    }

    [Fact]
    public async Task A_crashed_node_is_removed_without_anybodys_help()
    {
        var nodes = await StartClusterAsync(3, KeepMajority);
        var events = await SubscribeAsync<ClusterEvent.MemberRemoved>(nodes[0]);

        await CrashAsync(nodes[2]);
        (await events.ExpectMsgAsync<ClusterEvent.MemberRemoved>()).Member.Address.ShouldBe(nodes[2].Address);
        await AwaitClusterAsync(nodes[..2]);
    }

    [Fact]
    public async Task A_partition_that_ends_soon_removes_nobody()
    {
        var nodes = await StartClusterAsync(3, KeepMajority + "akka.cluster.split-brain-resolver.stable-after = 60s");
        var members = nodes.Select(static node => node.Cluster.SelfUniqueAddress).ToList();
        var (here, there) = (nodes[..2], nodes[2..]);
        Partition(here, there);
        await AwaitReachableAsync(here);
        Heal(here, there);
        await AwaitClusterAsync(nodes);
        nodes.Select(static node => node.Cluster.SelfUniqueAddress).ShouldBe(members);
    }
}
