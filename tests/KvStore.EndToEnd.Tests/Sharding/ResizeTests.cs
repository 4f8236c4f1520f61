using KvStore.Client;
using KvStore.EndToEnd.Tests.Clients;
using StackExchange.Redis;
using Xunit.Abstractions;
using static KvStore.EndToEnd.Tests.Sharding.MoveKiller;

namespace KvStore.EndToEnd.Tests.Sharding;

/// <summary>Groups of real nodes are added and drained while clients check every reply.</summary>
[Trait("Category", "Slow")]
public sealed class ResizeTests(ITestOutputHelper output)
{
    /// <summary>Keys that are written before the first move and never again. Every second one is deleted.</summary>
    private static readonly string[] RestingKeys = [.. Enumerable.Range(0, 4_000).Select(static i => $"resting:{i}")];

    [Fact]
    [Trait("Category", "Gate")]
    public Task A_second_group_gets_slots_under_load_and_keeps_them_through_a_kill() => RunAsync(1, async cluster =>
    {
        await using var client = new KvClient(cluster.ClientOptions());
        await using var load = new ModelLoad("plain", ModelLoad.Through(client));
        await cluster.AddGroupAsync();
        await cluster.RunKvAsync("rebalance", "--yes", "--throttle", "1000");
        await load.FinishAsync();

        await cluster["n2"].KillAsync();
        await cluster.RestartAsync(cluster["n2"]);

        await ShouldHaveKeptAllAsync(cluster, [load], "g1", "g2");
    });

    [Fact]
    public Task Clients_see_no_error_and_lose_nothing_with_3_6_9_and_3_nodes() => RunAsync(3, async cluster =>
    {
        await using var redis = await ConnectionMultiplexer.ConnectAsync(
            SharedCluster.Patient(ConfigurationOptions.Parse($"127.0.0.1:{cluster["n2"].GatewayPort}")));
        await using var aware = Connect(cluster, discovers: true, level: null);
        await using var standaloneLoad = new ModelLoad("standalone", ModelLoad.Through(redis.GetDatabase()));
        await using var awareLoad = new ModelLoad("aware", ModelLoad.Through(aware));
        ModelLoad[] loads = [standaloneLoad, awareLoad];
        // The throttle lets many writes meet each move.
        string[] rebalance = ["rebalance", "--yes", "--throttle", "500"];

        for (var groups = 2; groups <= 3; groups++)
        {
            await cluster.AddGroupAsync();
            await cluster.RunKvAsync(rebalance);
            await UntilProgressAsync(loads);
            await ShouldHaveRestingKeysAsync(cluster);
        }
        await cluster.RunKvAsync([.. rebalance, "--drain", "g2", "--drain", "g3"]);
        await cluster.StopDrainedAsync();

        await Task.WhenAll(loads.Select(static load => load.FinishAsync()));
        cluster.Running.Count.ShouldBe(3);
        await ShouldHaveKeptAllAsync(cluster, loads, "g1");
    });

    [Fact]
    public Task Nothing_linearizable_is_lost_with_3_6_9_and_3_nodes_and_kills_during_the_moves() =>
        RunAsync(3, async cluster =>
        {
            await using var standalone = Connect(cluster, discovers: false, KvConsistency.Linearizable);
            await using var aware = Connect(cluster, discovers: true, KvConsistency.Linearizable);
            await using var standaloneLoad = new ModelLoad("standalone", ModelLoad.Through(standalone), true);
            await using var awareLoad = new ModelLoad("aware", ModelLoad.Through(aware), true);
            ModelLoad[] loads = [standaloneLoad, awareLoad];
            var killer = new MoveKiller(cluster, () => UntilProgressAsync(loads), output);

            await cluster.AddGroupAsync();
            await killer.RebalanceAsync(
                [], (Victim.Importer, Copying), (Victim.Sender, Fenced), (Victim.DonorFollower, Fenced));
            await cluster.AddGroupAsync();
            await killer.RebalanceAsync(
                [], (Victim.ReceiverFollower, Copying), (Victim.Importer, Fenced), (Victim.Sender, Committed));
            await ShouldHaveRestingKeysAsync(cluster);
            // While g1's sender is away, g3 begins its move, which only the map ties to g1. At last g2 takes the map.
            await killer.RebalanceAsync(
                ["--drain", "g1", "--drain", "g3"],
                (Victim.Sender, Copying), (Victim.Rebalancer, Copying), (Victim.Rebalancer, Fenced));
            await cluster.StopDrainedAsync();

            await Task.WhenAll(loads.Select(static load => load.FinishAsync()));
            cluster.Running.Count.ShouldBe(3);
            await ShouldHaveKeptAllAsync(cluster, loads, "g2");
        });

    private static KvClient Connect(ShardedCluster cluster, bool discovers, KvConsistency? level)
    {
        var options = cluster.ClientOptions();
        (options.DiscoversNodes, options.Consistency) = (discovers, level);
        return new KvClient(options);
    }

    private static Task UntilProgressAsync(ModelLoad[] loads) =>
        Task.WhenAll(loads.Select(static load => load.UntilProgressAsync()));

    private static async Task ShouldHaveRestingKeysAsync(ShardedCluster cluster)
    {
        var values = await Task.WhenAll(RestingKeys.Select(key => cluster.AskAsync("GET", key)));
        values.Select(static value => value.Kind == ReplyKind.Null ? "deleted" : value.ToString())
            .ShouldBe(RestingKeys.Select(static (_, i) => i % 2 == 0 ? "deleted" : $"{i}"));
    }

    private async Task ShouldHaveKeptAllAsync(ShardedCluster cluster, ModelLoad[] loads, params string[] owners)
    {
        foreach (var load in loads)
            output.WriteLine(load.ToString());
        await cluster.ShouldStoreAsync((RestingKeys.Length / 2) + loads.Sum(static load => load.KeyCount), owners);
        await ShouldHaveRestingKeysAsync(cluster);
        if (cluster.Running.Count > owners.Length)
            await cluster.UntilIdenticalAsync();
        await using var other = new KvClient($"127.0.0.1:{cluster.Running[^1].GatewayPort}");
        foreach (var load in loads)
            await load.CheckAsync(ModelLoad.Through(other));
    }

    // Starts the first group with the resting keys, and shows the nodes' logs if the test fails.
    private async Task RunAsync(int groupSize, Func<ShardedCluster, Task> test)
    {
        await using var cluster = new ShardedCluster(groupSize);
        try
        {
            await cluster.AddGroupAsync();
            await using (var client = Connect(cluster, discovers: false, KvConsistency.All))
            {
                await Task.WhenAll(RestingKeys.Select((key, i) => client.SetAsync(key, i)));
                await Task.WhenAll(RestingKeys.Where(static (_, i) => i % 2 == 0).Select(k => client.DeleteAsync(k)));
            }
            await test(cluster);
        }
        catch
        {
            output.WriteLine($"seed {TestSeed.Value}\n{cluster.Logs}");
            throw;
        }
    }
}
