namespace KvStore.MultiNode.Tests;

/// <summary>A member that does not know that it was admitted keeps the gossip of the others from converging.</summary>
[Trait("Category", "Gate")]
public sealed class LostWelcomeSpecs : StoreSpec
{
    [Fact]
    public async Task A_node_whose_only_seed_dies_before_welcoming_it_joins_through_another_member()
    {
        var nodes = await StartStoresAsync(3);
        (await nodes[1].Client.TalkAsync("SET key value\n")).ShouldBe("OK\n");
        var arrivals = await SubscribeAsync<ClusterEvent.MemberUp>(nodes[1]);
        var (seed, address) = (nodes[0], ReserveAddresses(1)[0]);
        address.Block(seed.Proxy);
        var joiner = await StartStoreAsync("joiner", address, seeds: []);

        joiner.Cluster.Join(seed.Address);
        (await arrivals.ExpectMsgAsync<ClusterEvent.MemberUp>()).Member.Address.ShouldBe(joiner.Address);
        await seed.AbortAsync();
        nodes[1].Cluster.Down(seed.Address);

        SpecNode[] alive = [nodes[1], nodes[2], joiner];
        await AwaitClusterAsync(alive);
        await AwaitIdenticalAsync(alive, keys: 1);
    }
}
