using System.Net.Sockets;
using System.Text;
using KvStore.Core;
using KvStore.Core.Log;
using KvStore.Hosting.Startup;
using KvStore.Node.Disk;

namespace KvStore.Node.Tests;

/// <summary>One node in this process, on ports that the system chose, and clients that speak raw bytes to it.</summary>
internal sealed class NodeFixture : IAsyncDisposable
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>For every system that hosts a probe. Only a failing spec waits this long.</summary>
    public const string TestKitSettings = """
        akka.loglevel = WARNING
        akka.test { single-expect-default = 30s, default-timeout = 30s, filter-leeway = 30s }
        """;

    // A node waits for a few leader actions when it starts, and again when it stops.
    public const string QuickCluster = """
        akka.remote.flush-wait-on-shutdown = 100ms
        akka.cluster {
          periodic-tasks-initial-delay = 20ms, leader-actions-interval = 20ms, gossip-interval = 50ms
          pub-sub.gossip-interval = 50ms
        }
        """;

    private NodeLife? _life;
    private IncarnationId _incarnation;

    private NodeFixture(StoreNode node) => Node = node;

    public StoreNode Node { get; }

    /// <summary>Takes over a node that the test has started.</summary>
    public static NodeFixture Of(StoreNode node) => new(node);

    public static Config Configuration(string overrides = "") =>
        ConfigurationFactory.ParseString($$"""
            {{TestKitSettings}}
            kv.gateway.port = 0
            kv.web.enabled = off
            akka.remote.dot-netty.tcp.port = 0
            akka.loglevel = ERROR
            kv.durability = off
            {{EngineSettings.OfNode}}
            {{QuickCluster}}
            {{overrides}}
            """).WithFallback(ConfigurationFactory.ParseString(NodeSettings.Reference));

    /// <summary>For <see cref="NodeSpec"/>, which also waits until the node serves.</summary>
    public static async Task<NodeFixture> StartAsync(
        string overrides, NodeFixture? join, (IDisk Disk, ReplicaId Replica)? disk, TimeProvider time)
    {
        var incarnation = new IncarnationId(join is null ? 0x1234UL : join._incarnation.Value + 1);
        var plan = new NodePlan(Configuration((join is null ? "" : "kv.cluster.start-alone = off\n") + overrides))
        {
            Identity = new NodeIdentity(incarnation, 0x5678, disk?.Replica ?? new(incarnation.Value)),
            Disk = disk?.Disk,
            Time = time,
        };
        var life = await NodeLife.StartAsync(plan).WaitAsync(Patience);
        if (!life.Current.StartsAlone)
            life.Store.Cluster.Join((join?.Node ?? life.Store).Cluster.SelfAddress);
        return new NodeFixture(life.Store) { _life = life, _incarnation = incarnation };
    }

    /// <summary>Starts a lone node on a used folder. It may fail, so its recovery is not awaited.</summary>
    public static async Task<NodeFixture> RecoverEarlyAsync(string overrides, FileDisk disk)
    {
        var life = await NodeLife.StartAsync(new NodePlan(Configuration(overrides)) { Disk = disk });
        return new NodeFixture(life.Store) { _life = life };
    }

    public async Task<TcpClient> ConnectAsync()
    {
        var client = new TcpClient { NoDelay = true };
        await client.ConnectAsync(Node.Endpoints.Gateway!).WaitAsync(Patience);
        return client;
    }

    /// <summary>Sends the bytes, ends the sending side, and reads until the node closes.</summary>
    public async Task<string> TalkAsync(string bytes)
    {
        using var client = await ConnectAsync();
        var stream = client.GetStream();
        await stream.WriteAsync(Encoding.Latin1.GetBytes(bytes));
        client.Client.Shutdown(SocketShutdown.Send);
        return await ReadToEndAsync(stream);
    }

    public static Task<string> ReadToEndAsync(TcpClient client) => ReadToEndAsync(client.GetStream());

    private static async Task<string> ReadToEndAsync(NetworkStream stream)
    {
        using var reader = new StreamReader(stream, Encoding.Latin1);
        return await reader.ReadToEndAsync().WaitAsync(Patience);
    }

    public static async Task<string> ReadAsync(TcpClient client, int bytes)
    {
        var buffer = new byte[bytes];
        try
        {
            await client.GetStream().ReadExactlyAsync(buffer).AsTask().WaitAsync(Patience);
        }
        catch (TimeoutException error)
        {
            var received = Encoding.Latin1.GetString(buffer).TrimEnd('\0');
            throw new TimeoutException($"Expected {bytes} bytes, but received only: {received}", error);
        }
        return Encoding.Latin1.GetString(buffer);
    }

    public async Task<int> ClientCountAsync() =>
        (await TalkAsync("CLIENT LIST\n")).Split('\n').Count(static l => l.Contains("addr=", StringComparison.Ordinal));

    public async ValueTask DisposeAsync()
    {
        await (_life?.StopAsync() ?? Node.StopAsync()).WaitAsync(Patience);
        await Node.System.WhenTerminated.WaitAsync(Patience);
    }
}
