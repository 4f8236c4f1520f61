namespace KvStore.MultiNode.Tests;

/// <summary>A node that the resolver downs keeps its store and comes back by itself.</summary>
[Trait("Category", "Gate")]
public sealed class RejoinSpecs : StoreSpec
{
    [Fact]
    public async Task A_partition_that_outlasts_the_resolver_leaves_all_with_the_same_data_on_disk()
    {
        var nodes = await StartStoresAsync(3, KeepMajority, isDurable: true);
        (await nodes[2].Client.TalkAsync("SET before cut\nSET deleted:there x\nSET deleted:here x\n"))
            .ShouldBe("OK\nOK\nOK\n");
        await AwaitIdenticalAsync(nodes, keys: 3);

        var (here, there) = (nodes[1..], nodes[..1]);
        Partition(here, there);
        await AwaitClusterAsync(here);
        await AwaitExcludedAsync(there);
        await AwaitAloneAsync(there[0]);
        for (var i = 0; i < 500; i++)
        {
            (await there[0].Client.TalkAsync($"SET minority:{i} x\nSET both:{i} minority\n")).ShouldBe("OK\nOK\n");
            (await here[i % 2].Client.TalkAsync($"SET majority:{i} x\nSET both:{i} majority\n")).ShouldBe("OK\nOK\n");
        }
        (await there[0].Client.TalkAsync("DEL deleted:there\nGET before\n")).ShouldBe("1\ncut\n");
        (await here[0].Client.TalkAsync("DEL deleted:here\nGET before\n")).ShouldBe("1\ncut\n");

        Heal(here, there);
        await AwaitClusterAsync(nodes);
        await AwaitIdenticalAsync(nodes, keys: 1501);
        foreach (var client in nodes.Select(static node => node.Client))
        {
            (await client.TalkAsync("GET deleted:there\nGET deleted:here\n")).ShouldBe("(nil)\n(nil)\n");
            (await client.TalkAsync("GET minority:499\nGET majority:499\nEXISTS both:499\n")).ShouldBe("x\nx\n1\n");
            // What came over the wire is on every disk too: it went to the log before it was acknowledged.
            (await client.TalkAsync("INFO persistence\n")).ShouldContain("log_failed_writes:0");
        }
        await VerifyAsync(nodes[0].GatewayPort, nodes: 3);
    }

    [Fact]
    public async Task The_minority_serves_on_rejoins_when_the_partition_ends_and_all_are_identical()
    {
        var nodes = await StartStoresAsync(3, KeepMajority);
        // The first seed is the one that is cut off: it must not found a cluster of its own.
        var (here, there) = (nodes[1..], nodes[..1]);
        var downed = there[0].Cluster.SelfUniqueAddress;
        var removals = await SubscribeAsync<ClusterEvent.MemberRemoved>(here[0]);
        var arrivals = await SubscribeAsync<ClusterEvent.MemberUp>(here[0]);

        Partition(here, there);
        (await removals.ExpectMsgAsync<ClusterEvent.MemberRemoved>()).Member.UniqueAddress.ShouldBe(downed);
        await AwaitExcludedAsync(there);
        await AwaitAloneAsync(there[0]);
        (await there[0].Client.TalkAsync("SET minority served\n")).ShouldBe("OK\n");
        (await here[0].Client.TalkAsync("SET majority served\n")).ShouldBe("OK\n");

        Heal(here, there);
        var returned = (await arrivals.ExpectMsgAsync<ClusterEvent.MemberUp>()).Member.UniqueAddress;
        returned.Address.ShouldBe(downed.Address);
        returned.ShouldNotBe(downed);
        await AwaitClusterAsync(nodes);
        await AwaitIdenticalAsync(nodes, keys: 2);
    }
}
