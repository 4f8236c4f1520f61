using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Partitions;

/// <summary>A node takes writes beyond a partition, while the majority gives their slots to a new group.</summary>
[Trait("Category", "Slow")]
public sealed class MovedWritesTests
{
    [NetworkFact]
    public async Task A_node_without_durability_sets_them_aside_and_a_merge_brings_them_to_the_new_owner()
    {
        await using var cluster = new RoutedCluster();
        await cluster.StartAsync(
            "3s", "--set", "kv.durability=off", "--set", "kv.replication.forget-after=5s",
            "--set", "kv.consistency.without-majority=serve");
        var (majority, alone) = (cluster.Nodes[0], cluster.Nodes[2]);
        await majority.AskAsync("MSET gone v rewritten v\nHSET h old v\nHSET s gone v kept v");
        await cluster.UntilIdenticalAsync(keys: 4);
        cluster.Network.Cut(3);
        await alone.WaitForLineAsync(static line => line.Contains("out of its cluster", StringComparison.Ordinal));
        await Eventually.AreTrueAsync(async () => await alone.AskAsync("DEL h") == "1", () => alone.Output);
        (await alone.AskAsync("DEL gone rewritten\nHSET h new v\nHDEL s gone")).ShouldBe("2\n1\n1");
        await majority.UntilInfoAsync("kvstore_members:2", "replicas_forgotten_by_vote:1");
        await using var other = new RoutedNode(cluster.Network, 1, [
            "node", "--name", "n4", "--group", "g2", "--seed", $"{RoutedNetwork.AddressOf(1)}:4053",
            "--gateway-port", "6101", "--remoting-port", "4054", "--web-port", "0",
            "--set", $"akka.remote.dot-netty.tcp.hostname=\"{RoutedNetwork.AddressOf(1)}\"",
            "--set", "kv.protected-mode=off", "--set", "kv.durability=off",
        ]);
        await Eventually.AreTrueAsync(
            async () => (await majority.AskAsync("KVSHARDS START\nKVSHARDS STATUS"))
                .Contains("g2 | ready | 8192 slots", StringComparison.Ordinal),
            () => majority.Output + other.Output);

        cluster.Network.Heal(3);
        await alone.UntilInfoAsync("set_aside_backups:1", "loading:0");

        await alone.UntilLoggedAsync("need --merge");
        (await majority.AskAsync("HEXISTS h old")).ShouldBe("1");
        await SetAsideRemedy.RunAsync(6100, launcher: cluster.Network.LauncherOf(1));
        (await majority.AskAsync("HEXISTS h old\nHGET h new\nHLEN s\nEXISTS gone rewritten")).ShouldBe("0\nv\n1\n0");
    }
}
