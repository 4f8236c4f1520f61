using KvStore.EndToEnd.Tests.Processes;
using Xunit.Abstractions;

namespace KvStore.EndToEnd.Tests.Partitions;

/// <summary>
/// Real packet loss between real nodes, while a client writes to each. No client of a majority sees an error, and no
/// acknowledged write is lost. The output says how long the cluster took to be whole again.
/// </summary>
[Trait("Category", "Slow")]
public sealed class PartitionTests(ITestOutputHelper output)
{
    [NetworkFact]
    public Task A_node_that_was_unreachable_until_its_connections_timed_out_is_reachable_again() => RunAsync(
        stableAfter: "10m",
        cutOff: [3],
        async cluster =>
        {
            cluster.Network.Cut(3);
            await cluster.Nodes[0].UntilInfoAsync("kvstore_members_reachable:2");
            await cluster.Nodes[2].WaitForLineAsync(static l => l.Contains("can't connect", StringComparison.Ordinal));
            cluster.Network.Heal(3);
        });

    [NetworkFact]
    public Task A_node_in_the_minority_rejoins_after_it_was_downed() => DownedAsync(host: 3);

    [NetworkFact]
    [Trait("Category", "Gate")]
    public Task The_first_seed_founds_no_second_cluster_after_it_was_downed() => DownedAsync(host: 1);

    [NetworkFact]
    public Task Both_ends_of_one_cut_link_keep_serving_and_stay_members() => RunAsync(
        stableAfter: "3s",
        cutOff: [],
        async cluster =>
        {
            cluster.Network.CutLink(2, 3);
            await cluster.Nodes[0].UntilInfoAsync("kvstore_members:3", "kvstore_members_reachable:1");
            cluster.Network.HealLink(2, 3);
        });

    [NetworkFact]
    public Task Three_nodes_that_were_all_cut_off_and_downed_form_one_cluster_again() => RunAsync(
        stableAfter: "3s",
        cutOff: [1, 2, 3],
        async cluster =>
        {
            foreach (var node in cluster.Nodes)
                cluster.Network.Cut(node.Host);
            foreach (var node in cluster.Nodes)
                await node.UntilInfoAsync("kvstore_members:0");
            foreach (var node in cluster.Nodes)
                cluster.Network.Heal(node.Host);
        });

    [NetworkFact]
    public async Task Two_downed_nodes_form_a_cluster_while_the_third_stays_away()
    {
        await using var cluster = new RoutedCluster();
        await cluster.StartAsync(stableAfter: "3s");
        var (first, second) = (cluster.Nodes[0], cluster.Nodes[1]);
        foreach (var node in cluster.Nodes)
            cluster.Network.Cut(node.Host);
        foreach (var node in cluster.Nodes)
            await node.WaitForLineAsync(static line => line.Contains("out of its cluster", StringComparison.Ordinal));

        cluster.Network.Heal(1);
        cluster.Network.Heal(2);

        await first.UntilInfoAsync("kvstore_members:2");
        await second.UntilInfoAsync("kvstore_members:2");
    }

    private Task DownedAsync(int host) => RunAsync(
        stableAfter: "3s",
        cutOff: [host],
        async cluster =>
        {
            cluster.Network.Cut(host);
            await cluster.Nodes[1].UntilInfoAsync("kvstore_members:2");
            await cluster.Nodes[host - 1].UntilInfoAsync("kvstore_members:0");
            cluster.Network.Heal(host);
        });

    private async Task RunAsync(string stableAfter, int[] cutOff, Func<RoutedCluster, Task> cutAndHeal)
    {
        await using var cluster = new RoutedCluster();
        await cluster.StartAsync(stableAfter);
        var writers = cluster.Nodes.Select(node => new SteadyWriter(node, cutOff.Contains(node.Host))).ToList();

        await cutAndHeal(cluster);
        output.WriteLine($"whole again after {(await cluster.UntilWholeAsync()).TotalSeconds:F1} s");

        var written = await Task.WhenAll(writers.Select(static writer => writer.StopAsync()));
        written.ShouldAllBe(static count => count > 0);
        await cluster.UntilIdenticalAsync(written.Sum());
    }
}
