using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Leader;

/// <summary>Client ids and the cluster's settings on real nodes.</summary>
[Trait("Category", "Slow")]
public sealed class AnyNodeTests
{
    [Fact]
    [Trait("Category", "Gate")]
    public async Task Ids_differ_between_nodes_and_a_setting_reaches_new_and_restarted_ones()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(2);
        var ids = await Task.WhenAll(cluster.Nodes.Select(static node => node.AskAsync("CLIENT ID")));
        Math.Abs(long.Parse(ids[0]) - long.Parse(ids[1])).ShouldBeGreaterThan(1_000_000);

        (await cluster.Nodes[1].AskAsync("CONFIG SET maxmemory 100mb notify-keyspace-events Ex")).ShouldBe("OK");
        await cluster.Nodes[1].KillAsync();
        await cluster.RestartAsync(cluster.Nodes[1]);
        await cluster.AddAsync();

        foreach (var node in cluster.Nodes)
        {
            await node.WaitUntilWritableAsync();
            await Eventually.AreTrueAsync(
                async () => await node.TalkAsync("CONFIG GET maxmemory notify-keyspace-events\n") is var values
                    && values.Contains("104857600", StringComparison.Ordinal)
                    && values.Contains("xE", StringComparison.Ordinal),
                () => $"{node.Name} lacks the settings:\n{node.Output}");
        }
    }
}
