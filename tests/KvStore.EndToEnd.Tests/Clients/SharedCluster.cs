using KvStore.EndToEnd.Tests.Processes;
using StackExchange.Redis;

namespace KvStore.EndToEnd.Tests.Clients;

/// <summary>
/// Three nodes for a collection of tests, and a StackExchange.Redis connection to each. Their leader timeout is long,
/// so a pause of a busy machine neither replaces the leader nor ends the wait for a peer.
/// </summary>
public class SharedCluster : IAsyncLifetime
{
    private ClusterUnderTest? _cluster;
    private Balancer? _balancer;
    private readonly List<ConnectionMultiplexer> _connections = [];

    /// <summary>The connection string of each node.</summary>
    public IReadOnlyList<string> Endpoints { get; private set; } = [];

    /// <summary>The default database, through each node.</summary>
    public IReadOnlyList<IDatabase> Databases => [.. _connections.Select(static c => c.GetDatabase())];

    public IReadOnlyList<ConnectionMultiplexer> Connections => _connections;

    internal IReadOnlyList<NodeUnderTest> Nodes => _cluster!.Nodes;

    /// <summary>Has a client wait as long as tests do: its own five seconds are too few on a busy machine.</summary>
    public static ConfigurationOptions Patient(ConfigurationOptions options)
    {
        var patienceMs = (int)ProductProcess.Patience.TotalMilliseconds;
        (options.ConnectTimeout, options.SyncTimeout, options.AsyncTimeout) = (patienceMs, patienceMs, patienceMs);
        return options;
    }

    /// <summary>Options for a library that opens its own connection to one node.</summary>
    public ConfigurationOptions OptionsOf(int node) => Patient(ConfigurationOptions.Parse(Endpoints[node]));

    /// <summary>Runs an action for each node, all at the same time.</summary>
    public Task<T[]> OnEachNodeAsync<T>(Func<int, Task<T>> action) =>
        Task.WhenAll(Enumerable.Range(0, Endpoints.Count).Select(node => Task.Run(() => action(node))));

    /// <summary>Waits until every node has applied all writes that were acknowledged before the call.</summary>
    public async Task WaitUntilReplicatedAsync()
    {
        // A node's writes are applied in order, so its marker is the last of them to arrive.
        RedisKey[] markers = [.. Endpoints.Select(static _ => (RedisKey)$"marker:{Guid.NewGuid()}")];
        await Task.WhenAll(Databases.Zip(markers, static (database, marker) => database.StringSetAsync(marker, 1)));
        foreach (var database in Databases)
            await Eventually.AreTrueAsync(
                async () => await database.KeyExistsAsync(markers) == markers.Length,
                static () => "a write did not reach every node",
                interval: TimeSpan.FromMilliseconds(1));
    }

    public async Task InitializeAsync()
    {
        _cluster = await StartAsync();
        _balancer = Balancer.IsWanted ? await Balancer.StartAsync(_cluster.Nodes) : null;
        Endpoints = [.. _cluster.Nodes.Select(n => $"127.0.0.1:{_balancer?.Port ?? n.GatewayPort}")];
        foreach (var endpoint in Endpoints)
            _connections.Add(await ConnectionMultiplexer.ConnectAsync(Patient(ConfigurationOptions.Parse(endpoint))));
        await _cluster.UntilOneLeaderAsync();
        await WaitUntilLinkedAsync();
    }

    public async Task DisposeAsync()
    {
        foreach (var connection in _connections)
            await connection.DisposeAsync();
        if (_balancer is not null)
            await _balancer.DisposeAsync();
        await _cluster!.DisposeAsync();
    }

    private protected virtual Task<ClusterUnderTest> StartAsync() => ClusterUnderTest.StartSteadyAsync(3);

    // A node serves before it shares subscribers and scripts with every peer.
    private async Task WaitUntilLinkedAsync()
    {
        var channel = RedisChannel.Literal("linked");
        var queues = await OnEachNodeAsync(node => _connections[node].GetSubscriber().SubscribeAsync(channel));
        foreach (var database in Databases)
            await Eventually.AreTrueAsync(
                async () => await database.PublishAsync(channel, "") == queues.Length,
                static () => "a node does not know the subscribers of its peers");
        await Task.WhenAll(queues.Select(static queue => queue.UnsubscribeAsync()));
    }
}

/// <summary>Test classes that take turns on one cluster, which saves starting three processes for each.</summary>
[CollectionDefinition(nameof(SharedCluster))]
public sealed class SharedClusterCollection : ICollectionFixture<SharedCluster>;
