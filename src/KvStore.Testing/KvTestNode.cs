using KvStore.Client;
using KvStore.Engine.Seam;
using KvStore.Hosting;
using KvStore.Testing.Network;

namespace KvStore.Testing;

/// <summary>A node of a <see cref="KvTestCluster"/>. Its name, ports, folder and client outlast restarts.</summary>
public sealed class KvTestNode
{
    // Only membership is quicker than in production. Elections and consensus keep their timeouts.
    // Nodes in memory come back empty, and a restart waits only for a majority of them, not for all seeds.
    private const string Defaults = """
        kv.clock.step-delay = 0s
        kv.cluster.wait-for-seeds = off
        akka.remote.flush-wait-on-shutdown = 100ms
        akka.cluster {
          periodic-tasks-initial-delay = 20ms, leader-actions-interval = 50ms, gossip-interval = 50ms
          pub-sub.gossip-interval = 100ms
        }
        """;

    private readonly ReservedPort _gateway = new();
    private readonly Lazy<KvClient> _client;
    private volatile KvNode? _node;

    internal KvTestNode(string name, PeerProxy proxy)
    {
        (Name, Proxy) = (name, proxy);
        _client = new(() => Node.CreateClient(options => options.ConnectCallback = (_, _) => new(Node.Connect())));
    }

    /// <summary><c>n1</c>, <c>n2</c> and so on.</summary>
    public string Name { get; }

    /// <summary>The port for Redis clients, on 127.0.0.1.</summary>
    public int Port => _gateway.Number;

    /// <summary>This node's <c>host:port</c>.</summary>
    public string ConnectionString => $"127.0.0.1:{Port}";

    /// <summary>A client of this node alone. The cluster disposes it.</summary>
    public KvClient Client => _client.Value;

    /// <summary>False after a stop or a crash.</summary>
    public bool IsRunning => _node is { Completion.IsCompleted: false };

    /// <summary>True while it is cut off from the nodes that are not isolated.</summary>
    public bool IsIsolated => Side != 0;

    /// <summary>The node of the latest start.</summary>
    public KvNode Node => _node ?? throw new InvalidOperationException($"{Name} has not started.");

    internal Exception? Failure => _node?.Completion.Exception?.InnerException;

    internal PeerProxy Proxy { get; }

    /// <summary>Nodes reach each other if they have the same number.</summary>
    internal int Side { get; set; }

    /// <inheritdoc/>
    public override string ToString() => Name;

    /// <summary>Ends a runtime without draining its node or waiting for the cluster to let it leave.</summary>
    internal static Task AbortAsync(INodeRuntime runtime)
    {
        if (!runtime.System.WhenTerminated.IsCompleted)
        {
            var shutdown = CoordinatedShutdown.Get(runtime.System);
            shutdown.AddTask(CoordinatedShutdown.PhaseClusterLeave, "abort-membership", () =>
            {
                ((ExtendedActorSystem)runtime.Membership.System).Abort();
                return Task.FromResult(Done.Instance);
            });
            _ = shutdown.Run(CoordinatedShutdown.ClrExitReason.Instance, CoordinatedShutdown.PhaseClusterLeave);
        }
        return runtime.System.WhenTerminated;
    }

    internal async Task StartAsync(IEnumerable<PeerProxy> seeds, Action<KvNodeOptions> configure)
    {
        var options = new KvNodeOptions
        {
            Name = Name,
            GatewayPort = Port,
            Seeds = [.. seeds.Select(static seed => $"127.0.0.1:{seed.Port}")],
        };
        configure(options);
        // The warnings of a provoked fault would fill the test run's output.
        var logging = options.LoggerFactory is null ? "akka.loglevel = OFF" : "";
        options.Defaults = $"{Defaults}\n{Proxy.NodeSettings}\n{logging}";
        _node = await KvNode.StartAsync(options).ConfigureAwait(false);
    }

    internal async Task AbortAsync()
    {
        if (_node is not { } node)
            return;
        node.Life.Store.Endpoints.IsCrashing = true;
        await AbortAsync(node.Life.Current.Runtime).ConfigureAwait(false);
        await node.StopAsync().ConfigureAwait(false);
    }

    internal async Task DisposeAsync()
    {
        await AbortAsync().ConfigureAwait(false);
        if (_client.IsValueCreated)
            await _client.Value.DisposeAsync().ConfigureAwait(false);
        _gateway.Dispose();
    }
}
