using KvStore.EndToEnd.Tests.Partitions;
using KvStore.EndToEnd.Tests.Processes;
using Xunit.Abstractions;

namespace KvStore.EndToEnd.Tests.Leader;

/// <summary>A node loses its network while clients increment a counter through all three nodes.</summary>
[Trait("Category", "Slow")]
public sealed class CutOffNodeTests(ITestOutputHelper output)
{
    [NetworkFact]
    public Task A_leader_that_is_cut_off_keeps_serving_and_does_not_take_the_role_back() => RunAsync(cutsLeader: true);

    [NetworkFact]
    public Task A_follower_that_is_cut_off_leads_itself_and_then_follows_again() => RunAsync(cutsLeader: false);

    private static string NameOf(RoutedNode node) => $"n{node.Host}";

    private static async Task<RoutedNode> UntilOneLeaderAsync(IReadOnlyList<RoutedNode> nodes)
    {
        RoutedNode? leader = null;
        await Eventually.AreTrueAsync(
            async () =>
            {
                var names = await Task.WhenAll(nodes.Select(static node => node.AskAsync("KVCLUSTER LEADER")));
                leader = nodes.FirstOrDefault(node => Array.TrueForAll(names, name => name == NameOf(node)));
                return leader is not null;
            },
            () => $"the nodes do not agree on a leader:\n{Logs(nodes)}");
        return leader!;
    }

    private static string Logs(IEnumerable<RoutedNode> nodes) => string.Join("\n\n", nodes.Select(n => n.Output));

    private async Task RunAsync(bool cutsLeader)
    {
        await using var cluster = new RoutedCluster();
        await cluster.StartAsync(stableAfter: "10m");
        var first = await UntilOneLeaderAsync(cluster.Nodes);
        var cut = cutsLeader ? first : cluster.Nodes.First(node => node != first);
        var load = new CounterLoad(output, () => Logs(cluster.Nodes));
        foreach (var node in cluster.Nodes)
            await load.AddAsync(NameOf(node), node.ConnectAsync);
        await load.UntilProgressAsync();

        cluster.Network.Cut(cut.Host);
        var majorityLeader = await UntilOneLeaderAsync([.. cluster.Nodes.Where(node => node != cut)]);
        await cut.UntilInfoAsync($"leader:{NameOf(cut)}", "is_leader:1");
        await load.UntilProgressAsync();
        cluster.Network.Heal(cut.Host);
        var last = await UntilOneLeaderAsync(cluster.Nodes);
        await load.FinishAsync();

        last.Host.ShouldBe(majorityLeader.Host);
        if (!cutsLeader)
            last.Host.ShouldBe(first.Host);
        // The two sides counted separately, so the counter's value cannot be checked.
        CounterLoad.ShouldHaveLostAtMostOneReply(load.Clients);
        await cluster.UntilIdenticalAsync(keys: 1);
    }
}
