namespace KvStore.MultiNode.Tests;

/// <summary>How members come and go, each story once, on real sockets.</summary>
public sealed class MembershipSpecs : ClusterSpec
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(5)]
    public async Task Nodes_that_start_with_the_same_seeds_form_one_cluster_with_one_leader(int count)
    {
        var nodes = await StartClusterAsync(count);
        await AwaitAssertAsync(() =>
            nodes.Select(static n => n.Cluster.State.Leader).Distinct().ShouldHaveSingleItem().ShouldNotBeNull());
    }

    [Fact]
    public async Task Nodes_wait_for_a_first_seed_that_comes_late()
    {
        var seeds = ReserveAddresses(3);
        SpecNode[] early = [await StartNodeAsync(seeds[1], seeds), await StartNodeAsync(seeds[2], seeds)];
        var events = await SubscribeAsync<ClusterEvent.IMemberEvent>(early[0]);
        // Longer than seed-node-timeout, after which a first seed would found a cluster.
        await events.ExpectNoMsgAsync(TimeSpan.FromSeconds(1.5));

        var late = await StartNodeAsync(seeds[0], seeds);
        await AwaitClusterAsync([late, .. early]);
    }

    [Fact]
    public async Task A_node_that_leaves_is_removed_from_all_views_and_stops()
    {
        var nodes = await StartClusterAsync(3);
        var events = await SubscribeAsync<ClusterEvent.MemberRemoved>(nodes[0]);

        nodes[1].Cluster.Leave(nodes[1].Address);
        (await events.ExpectMsgAsync<ClusterEvent.MemberRemoved>()).Member.Address.ShouldBe(nodes[1].Address);
        await AwaitClusterAsync(nodes[0], nodes[2]);
        await nodes[1].Terminated.WaitAsync(SpecNode.Patience);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    [Trait("Category", "Gate")]
    public async Task A_node_that_crashes_is_unreachable_and_its_next_incarnation_takes_its_place(int index)
    {
        var nodes = await StartClusterAsync(3);
        var (victim, crashed) = (nodes[index], nodes[index].Cluster.SelfUniqueAddress);
        SpecNode[] survivors = [.. nodes.Where(node => node != victim)];
        var removals = await SubscribeAsync<ClusterEvent.MemberRemoved>(survivors[0]);

        await CrashAsync(victim);
        await AwaitReachableAsync(survivors);
        survivors.ShouldAllBe(static node => node.Cluster.State.Members.Count == 3);

        var returned = await StartNodeAsync(victim.Proxy, survivors.Select(static node => node.Proxy));
        (await removals.ExpectMsgAsync<ClusterEvent.MemberRemoved>()).Member.UniqueAddress.ShouldBe(crashed);
        await AwaitClusterAsync([.. survivors, returned]);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_rolling_restart_leaves_the_cluster_whole()
    {
        var nodes = await StartClusterAsync(3);
        for (var i = 0; i < nodes.Length; i++)
        {
            var old = nodes[i];
            SpecNode[] others = [.. nodes.Where(node => node != old)];
            old.Cluster.Leave(old.Address);
            await AwaitClusterAsync(others);
            await old.Terminated.WaitAsync(SpecNode.Patience);

            nodes[i] = await StartNodeAsync(old.Proxy, others.Select(static node => node.Proxy));
            await AwaitClusterAsync(nodes);
        }
    }
}
