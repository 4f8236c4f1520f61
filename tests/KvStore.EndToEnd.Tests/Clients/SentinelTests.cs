using KvStore.EndToEnd.Tests.Processes;
using StackExchange.Redis;

namespace KvStore.EndToEnd.Tests.Clients;

/// <summary>StackExchange.Redis with a service name. tests/clients/sentinel has the other clients.</summary>
[Trait("Category", "Slow")]
public sealed class SentinelTests
{
    private const int Offset = 1_000;

    [Fact]
    public async Task A_client_that_knows_only_the_sentinels_goes_on_after_the_leader_is_killed()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(3, "--set", $"kv.gateway.sentinel-offset={Offset}");
        var leader = await cluster.UntilOneLeaderAsync();
        var sentinels = string.Join(',', cluster.Nodes.Select(static node => $"127.0.0.1:{node.GatewayPort + Offset}"));
        await using var client = await ConnectionMultiplexer.ConnectAsync($"{sentinels},serviceName=mymaster");
        (await client.GetDatabase().StringIncrementAsync("before")).ShouldBe(1);

        await leader.KillAsync();

        await Eventually.AreTrueAsync(
            () => client.GetDatabase().StringSetAsync("after", 1).ContinueWith(
                static set => set.IsCompletedSuccessfully, TaskScheduler.Default),
            () => $"the client has not failed over: {client.GetStatus()}");
    }
}
