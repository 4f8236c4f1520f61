using KvStore.Client;
using KvStore.EndToEnd.Tests.Processes;
using StackExchange.Redis;

namespace KvStore.EndToEnd.Tests.Clients;

[Trait("Category", "Slow")]
public sealed class FailOverTests
{
    [Fact]
    public async Task A_client_that_knows_three_nodes_goes_on_when_its_own_is_killed()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(3);
        var endpoints = string.Join(',', cluster.Nodes.Select(static n => $"127.0.0.1:{n.GatewayPort}"));
        // A busy machine may need more than its five seconds to connect; a longer time-out would slow the fail-over.
        await using var connection = await ConnectionMultiplexer.ConnectAsync($"{endpoints},abortConnect=false");
        var database = connection.GetDatabase();
        (await database.StringSetAsync("before", "kill")).ShouldBeTrue();
        await cluster.WaitUntilIdenticalAsync(keys: 1);

        var port = ((System.Net.IPEndPoint)(await database.IdentifyEndpointAsync("before"))!).Port;
        await cluster.Nodes.Single(n => n.GatewayPort == port).KillAsync();
        await Eventually.AreTrueAsync(
            async () =>
            {
                try
                {
                    return await database.StringSetAsync("after", "kill");
                }
                catch (Exception error) when (error is RedisConnectionException or RedisTimeoutException)
                {
                    return false;
                }
            },
            () => $"no other node took a write: {connection.GetStatus()}");
        ((string?)await database.StringGetAsync("before")).ShouldBe("kill");
    }

    [Fact]
    public async Task The_stores_own_client_goes_on_at_once_with_its_writes_and_subscriptions()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(3);
        await using var client = new KvClient(
            string.Join(',', cluster.Nodes.Select(static n => $"127.0.0.1:{n.GatewayPort}")));
        await using var news = await client.SubscribeAsync("news");
        await client.SetAsync("before", "kill");
        await cluster.WaitUntilIdenticalAsync(keys: 1);

        var writes = Enumerable.Range(0, 20_000).Select(i => client.SetAsync($"key:{i}", i)).ToList();
        // All of them fit into the buffers on the way to a node that has had no turn yet.
        await Task.WhenAny(writes);
        await cluster.Nodes.Single(n => n.GatewayPort == client.Endpoint!.Port).KillAsync();
        (await Task.WhenAll(writes)).ShouldNotContain(false);
        ((string?)await client.GetAsync("before")).ShouldBe("kill");
        (await client.SetAsync("after", "kill")).ShouldBeTrue();
        await Eventually.AreTrueAsync(
            async () => await client.PublishAsync("news", "after") > 0,
            static () => "the subscription did not move with the client");
    }
}
