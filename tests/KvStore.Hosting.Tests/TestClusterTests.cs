using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using StackExchange.Redis;

namespace KvStore.Hosting.Tests;

public sealed class TestClusterTests
{
    // It needs the newest protocol, and unlike the plain command it is not retried.
    private const string LookUp = "return redis.call('BF.CARD', 'filter')";

    [Fact]
    public async Task A_lone_node_has_the_newest_protocol_when_it_has_started()
    {
        await using var node = await KvNode.StartAsync(new() { InMemory = true });

        (await node.Client.ExecuteAsync("EVAL_RO", LookUp, "0")).Integer.ShouldBe(0);
    }

    [Fact]
    public async Task A_crashed_leader_is_replaced_and_returns_at_its_port()
    {
        await using var cluster =
            await KvTestCluster.StartAsync(3, static n => n.Consistency = KvConsistency.Linearizable);
        var leader = await cluster.GetLeaderAsync();
        (await leader.Client.IncrementAsync("n")).ShouldBe(1);

        await cluster.CrashAsync(leader);
        (await cluster.GetLeaderAsync()).ShouldNotBe(leader);
        (await cluster.Client.IncrementAsync("n")).ShouldBe(2);
        await cluster.RestartAsync(leader);

        (await leader.Client.IncrementAsync("n")).ShouldBe(3);
        await using var redis = await ConnectionMultiplexer.ConnectAsync(cluster.ConnectionString);
        (await redis.GetDatabase().StringIncrementAsync("n")).ShouldBe(4);
        ((int)await redis.GetServer(leader.ConnectionString).ExecuteAsync("INCR", "n")).ShouldBe(5);
    }

    [Fact]
    public async Task An_isolated_node_and_an_added_one_converge()
    {
        await using var cluster = await KvTestCluster.StartAsync(
            3, static node => node.Hocon = "kv.consistency.without-majority = serve");
        (await cluster[2].Client.ExecuteAsync("EVAL_RO", LookUp, "0")).Integer.ShouldBe(0);
        cluster.Isolate(cluster[2]);
        await cluster[0].Client.SetAsync("majority", 1);
        // A write that is sent before the fallback has an unknown outcome.
        await Eventually.AreTrueAsync(
            async () => !await cluster[2].Client.ExistsAsync("majority")
                && !$"{await cluster[2].Client.ExecuteAsync("INFO", "replication")}"
                    .Contains("leader_fallbacks:0", StringComparison.Ordinal),
            static () => "the isolated node does not fall back");
        await cluster[2].Client.SetAsync("minority", 1);
        await cluster.WaitForConvergenceAsync();
        (await CountAsync(cluster, "majority")).ShouldBe([1, 1, 0]);

        await cluster.HealAsync();
        await cluster.AddNodeAsync();
        await cluster.WaitForConvergenceAsync();

        (await CountAsync(cluster, "majority", "minority")).ShouldBe([2, 2, 2, 2]);
    }

    [Theory]
    [InlineData(KvConsistency.Leader)]
    [InlineData(KvConsistency.All)]
    public async Task Advancing_the_time_expires_keys_in_that_cluster_alone(KvConsistency level)
    {
        await using var cluster = await KvTestCluster.StartAsync(3, node => node.Consistency = level);
        await using var other = await KvTestCluster.StartAsync(1);
        await other.Client.SetAsync("hour", 1, expiry: TimeSpan.FromHours(1));
        await cluster.Client.SetAsync("hour", 1, expiry: TimeSpan.FromHours(1));
        await cluster.Client.SetAsync("year", 1, expiry: TimeSpan.FromDays(365));

        await cluster.AdvanceTimeAsync(TimeSpan.FromDays(30));

        (await CountAsync(cluster, "hour", "year")).ShouldBe([1, 1, 1]);
        (await CountAsync(other, "hour")).ShouldBe([1]);
        foreach (var (index, node) in cluster.Nodes.Index())
            (await node.Client.IncrementAsync("n")).ShouldBe(index + 1);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Nodes_that_were_all_stopped_start_in_any_order()
    {
        await using var cluster = await KvTestCluster.StartAsync(3, static node =>
            (node.Password, node.Secret, node.Consistency) = ("password", new string('s', 32), KvConsistency.Quorum));
        await cluster.Client.SetAsync("kept", 1);
        foreach (var node in cluster.Nodes)
            await cluster.StopAsync(node);

        foreach (var node in cluster.Nodes.Reverse())
            await cluster.RestartAsync(node);

        (await CountAsync(cluster, "kept")).ShouldBe([1, 1, 1]);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Two_of_three_nodes_in_memory_start_again_without_the_third()
    {
        await using var cluster = await KvTestCluster.StartAsync(3, static node => node.InMemory = true);
        foreach (var node in cluster.Nodes)
            await cluster.StopAsync(node);

        await cluster.RestartAsync(cluster[0]);
        await cluster.RestartAsync(cluster[1]);

        (await cluster[1].Client.IncrementAsync("n")).ShouldBe(1);
    }

    [Fact]
    public async Task A_cache_reads_absolute_times_on_the_clusters_clock()
    {
        await using var cluster = await KvTestCluster.StartAsync(1);
        await using var services =
            new ServiceCollection().AddSingleton(cluster.Client).AddKvStoreCache().BuildServiceProvider();
        var cache = services.GetRequiredService<IDistributedCache>();
        await cluster.AdvanceTimeAsync(TimeSpan.FromDays(1));
        var inAnHour = new DistributedCacheEntryOptions { AbsoluteExpiration = cluster.Time.GetUtcNow().AddHours(1) };
        await cache.SetAsync("k", [1], inAnHour);

        await cluster.AdvanceTimeAsync(TimeSpan.FromHours(2));

        (await cache.GetAsync("k")).ShouldBeNull();
    }

    [Fact]
    public async Task A_wait_that_cannot_end_says_why()
    {
        var options = new KvTestClusterOptions
        {
            Nodes = 1,
            Timeout = TimeSpan.Zero,
            Configure = static node => (node.Seeds, node.Hocon) = ([], "kv.cluster.start-alone = off"),
        };

        var error = await Assert.ThrowsAsync<TimeoutException>(() => KvTestCluster.StartAsync(options));

        error.Message.ShouldStartWith("After 0 s, n1: the node ");
    }

    private static Task<long[]> CountAsync(KvTestCluster cluster, params KvValue[] keys) => Task.WhenAll(
        cluster.Nodes.Select(async node => (await node.Client.ExecuteAsync(["EXISTS", .. keys])).Integer));
}
