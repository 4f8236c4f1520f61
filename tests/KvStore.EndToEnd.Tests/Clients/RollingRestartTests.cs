using System.Collections.Concurrent;
using KvStore.Client;
using KvStore.EndToEnd.Tests.Processes;
using StackExchange.Redis;

namespace KvStore.EndToEnd.Tests.Clients;

/// <summary>All nodes are restarted, one after the other, and callers see nothing of it.</summary>
[Trait("Category", "Slow")]
public sealed class RollingRestartTests
{
    private const int Writers = 8;

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_client_that_knows_three_nodes_sees_no_error_and_loses_no_write_while_all_are_restarted()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(3);
        await using var client = new KvClient(EndpointsOf(cluster));
        await RestartAllAsync(cluster, key => client.SetAsync(key, "value"));
    }

    [Fact]
    public async Task A_Redis_client_that_asks_again_where_a_node_stops_loses_no_write_either()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(3);
        // A busy machine may need more than its five seconds to connect; a longer time-out would slow the fail-over.
        await using var client = await ConnectionMultiplexer.ConnectAsync($"{EndpointsOf(cluster)},abortConnect=false");
        await RestartAllAsync(cluster, key => RepeatAsync(() => client.GetDatabase().StringSetAsync(key, "value")));
    }

    private static string EndpointsOf(ClusterUnderTest cluster) =>
        string.Join(',', cluster.Nodes.Select(static n => $"127.0.0.1:{n.GatewayPort}"));

    private static async Task RestartAllAsync(ClusterUnderTest cluster, Func<string, Task> setAsync)
    {
        var errors = new ConcurrentQueue<Exception>();
        using var end = new CancellationTokenSource();
        var written = new long[Writers];
        var writers = Enumerable.Range(0, Writers).Select(WriteAsync).ToList();
        try
        {
            for (var i = 0; i < 3; i++)
            {
                await UntilEachHasWrittenMoreAsync();
                var node = cluster.Nodes[i];
                // Whichever the client is at, each of them is left once.
                node.Terminate();
                (await node.WaitForExitAsync()).ShouldBe(0, node.Output);
                await cluster.RestartAsync(node);
                await cluster.WaitUntilReadyAsync();
                await cluster.Nodes[i].WaitUntilWritableAsync();
            }
            await UntilEachHasWrittenMoreAsync();
        }
        finally
        {
            await end.CancelAsync();
        }
        await Task.WhenAll(writers);

        errors.ShouldBeEmpty();
        await cluster.WaitUntilIdenticalAsync(keys: written.Sum());

        // One key for each write, so that a lost one is missed.
        async Task WriteAsync(int writer)
        {
            try
            {
                for (; !end.IsCancellationRequested; Interlocked.Increment(ref written[writer]))
                    await setAsync($"{writer}:{written[writer]}");
            }
            catch (Exception error) when (error is KvException or RedisException)
            {
                errors.Enqueue(error);
            }
        }

        Task UntilEachHasWrittenMoreAsync()
        {
            var goal = written.Select(static count => count + 100).ToList();
            return Eventually.AreTrueAsync(
                () => Task.FromResult(!errors.IsEmpty || written.Zip(goal).All(static w => w.First >= w.Second)),
                () => $"the writers stand still at {string.Join(", ", written)}");
        }
    }

    // StackExchange.Redis leaves it to its caller to ask again after a lost connection.
    private static async Task RepeatAsync(Func<Task> writeAsync)
    {
        while (true)
        {
            try
            {
                await writeAsync();
                return;
            }
            catch (Exception error) when (error is RedisConnectionException or RedisTimeoutException)
            {
                // The library looks for another node meanwhile.
            }
        }
    }
}
