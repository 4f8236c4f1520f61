using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Scenarios;

/// <summary>Nodes on Akka.NET's stock transport.</summary>
[Trait("Category", "Slow")]
public sealed class DotNettyTests
{
    [Fact]
    public async Task Two_nodes_on_DotNetty_form_a_cluster_and_replicate()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(2, "--set", "kv.cluster.transport=dotnetty");
        foreach (var node in cluster.Nodes)
        {
            await node.WaitUntilWritableAsync();
            (await node.AskAsync($"SET {node.Name} yes")).ShouldBe("OK");
            // Only KvStore's own transport has these counters.
            (await node.InfoAsync()).Keys.ShouldNotContain("remoting_messages_in");
        }
        await cluster.WaitUntilIdenticalAsync(keys: 2);
    }
}
