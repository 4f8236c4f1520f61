namespace KvStore.MultiNode.Tests;

/// <summary>Whole stores on a network that fails.</summary>
public sealed class StoreSpecs : StoreSpec
{
    [Fact]
    public async Task Both_sides_of_a_partition_serve_on_and_are_identical_when_it_ends()
    {
        var nodes = await StartStoresAsync(3);
        await nodes[0].Client.TalkAsync("SET before here\n");
        await AwaitIdenticalAsync(nodes, keys: 1);

        var (here, there) = (nodes[..2], nodes[2..]);
        Partition(here, there);
        await AwaitReachableAsync(here);
        await AwaitAloneAsync(there[0]);
        for (var i = 0; i < 200; i++)
        {
            (await here[i % 2].Client.TalkAsync($"SET key:{i} majority\n")).ShouldBe("OK\n");
            (await there[0].Client.TalkAsync($"SET key:{i + 100} minority\n")).ShouldBe("OK\n");
        }
        Heal(here, there);
        await AwaitIdenticalAsync(nodes, keys: 301);
        (await nodes[1].Client.TalkAsync("INFO replication\n")).ShouldContain("diverged:0");
    }

    [Fact]
    public async Task Mutations_that_were_lost_on_the_way_are_backfilled()
    {
        var nodes = await StartStoresAsync(2);
        // The leader's own writes would wait for a majority.
        var roles = Array.Empty<string>();
        await AwaitAssertAsync(async () =>
        {
            roles = await Task.WhenAll(nodes.Select(static node => node.Client.TalkAsync("INFO replication\n")));
            roles.Count(IsOfLeader).ShouldBe(1);
        });
        var (mute, other) = IsOfLeader(roles[0]) ? (nodes[1], nodes[0]) : (nodes[0], nodes[1]);
        other.Proxy.Block(mute.Proxy);
        await mute.Client.TalkAsync(string.Concat(Enumerable.Range(0, 100).Select(static i => $"SET unheard:{i} x\n")));
        await AwaitReachableAsync(other);
        (await other.Client.TalkAsync("DBSIZE\n")).ShouldBe("0\n");

        other.Proxy.Unblock(mute.Proxy);
        await AwaitIdenticalAsync(nodes, keys: 100);

        static bool IsOfLeader(string info) => info.Contains("is_leader:1", StringComparison.Ordinal);
    }
}
