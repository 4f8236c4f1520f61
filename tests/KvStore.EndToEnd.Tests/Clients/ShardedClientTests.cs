using KvStore.Client;
using KvStore.EndToEnd.Tests.Processes;
using StackExchange.Redis;

namespace KvStore.EndToEnd.Tests.Clients;

[Trait("Category", "Slow")]
public sealed class ShardedClientTests
{
    private static readonly string[] Keys = [.. Enumerable.Range(0, 100).Select(static i => $"k{i}")];

    [Theory]
    [InlineData("on", ServerType.Cluster)]
    [InlineData("off", ServerType.Standalone)]
    public async Task Clients_see_no_error_and_read_their_writes_while_a_second_group_gets_slots(
        string clusterMode, ServerType detected)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(
            2, "--set", $"kv.gateway.cluster-mode={clusterMode}", "--set", "kv.consistency.voters=2");
        var first = cluster.Nodes[0];
        NodeUnderTest[] added = [await cluster.AddAsync("--group", "g2"), await cluster.AddAsync("--group", "g2")];
        await cluster.WaitUntilReadyAsync();
        var seed = $"127.0.0.1:{first.GatewayPort}";
        await using var redis =
            await ConnectionMultiplexer.ConnectAsync(SharedCluster.Patient(ConfigurationOptions.Parse(seed)));
        await using var kv = new KvClient(new KvClientOptions
        {
            Endpoints = [KvEndpoint.Parse(seed)],
            DiscoversNodes = true,
            Name = "discovering",
            ReplyTimeout = ProductProcess.Patience,
        });
        redis.GetServer(seed).ServerType.ShouldBe(detected);

        var round = 0;
        await Eventually.AreTrueAsync(
            async () => await first.AskAsync("KVSHARDS START THROTTLE 200") is not ['E', 'R', 'R', ..],
            () => $"the rebalance does not start:\n{first.Output}");
        await Eventually.AreTrueAsync(
            async () =>
            {
                await WriteAsync(redis.GetDatabase(), kv, ++round);
                var clients = await Task.WhenAll(added.Select(static node => node.TalkAsync("CLIENT LIST\n")));
                return clients.Any(static list => list.Contains("name=discovering", StringComparison.Ordinal));
            },
            () => $"the client does not connect to the new group:\n{first.Output}");
        for (var last = round + 10; round < last;)
            await WriteAsync(redis.GetDatabase(), kv, ++round);

        (await kv.ScanAsync("kv:*").Distinct().CountAsync()).ShouldBe(Keys.Length);
        var port = ((System.Net.IPEndPoint)(await redis.GetDatabase().IdentifyEndpointAsync("a"))!).Port;
        added.Any(node => node.GatewayPort == port).ShouldBe(detected == ServerType.Cluster);
    }

    private static async Task WriteAsync(IDatabase redis, KvClient kv, int round)
    {
        var counts = await Task.WhenAll(Keys.Select(key => redis.StringIncrementAsync("se:" + key)));
        counts.ShouldAllBe(count => count == round);
        var transaction = redis.CreateTransaction();
        var counted = transaction.StringIncrementAsync("{a}count");
        (await transaction.ExecuteAsync()).ShouldBeTrue();
        (await counted).ShouldBe(round);

        await Task.WhenAll(Keys.Select(key => kv.SetAsync("kv:" + key, round)));
        var values = await kv.ExecuteAsync(["MGET", .. Keys.Select(static key => (KvValue)("kv:" + key))]);
        values.Items.ShouldAllBe(value => value.ToString() == $"{round}");
        await kv.ExecuteAsync("MSET", "a", round, "b", round);
        ((long)await kv.GetAsync("a"), (long)await kv.GetAsync("b")).ShouldBe((round, round));
    }
}
