namespace KvStore.MultiNode.Tests;

/// <summary>Nodes without seeds. Akka.Discovery's <c>config</c> method gives each a fixed answer.</summary>
[Trait("Category", "Slow")]
public sealed class DiscoverySpecs : StoreSpec
{
    [Fact]
    public async Task Discovered_nodes_form_one_cluster_and_form_it_again_after_all_were_excluded()
    {
        var addresses = ReserveAddresses(4);
        var nodes = await Task.WhenAll(addresses[..3].Select(address => StartAsync(address, addresses[..3])));
        await AwaitClusterAsync(nodes);
        await AwaitAssertAsync(async () => (await nodes[0].Client.TalkAsync("SET key value\n")).ShouldBe("OK\n"));

        // One member in a partial answer is enough.
        nodes = [.. nodes, await StartAsync(addresses[3], addresses[2..3])];
        await AwaitIdenticalAsync(nodes, keys: 1);

        var memberships = nodes.Select(static node => (node.Cluster, node.MemberSystem.WhenTerminated)).ToList();
        foreach (var (cluster, _) in memberships)
            cluster.Down(cluster.SelfAddress);
        await Task.WhenAll(memberships.Select(static m => m.WhenTerminated)).WaitAsync(SpecNode.Patience);

        await AwaitClusterAsync(nodes);
        await AwaitIdenticalAsync(nodes, keys: 1);
    }

    private Task<SpecNode> StartAsync(PeerProxy address, PeerProxy[] answer)
    {
        var endpoints = string.Join(", ", answer.Select(static proxy => $"\"127.0.0.1:{proxy.Port}\""));
        return StartStoreAsync($"n{address.Port}", address, seeds: [], $"""
            kv.discovery.name = nodes
            kv.discovery.founders = 3
            akka.discovery.method = config
            akka.discovery.config.services.nodes.endpoints = [{endpoints}]
            """);
    }
}
