using System.Net.Sockets;
using System.Text;
using KvStore.Core;
using KvStore.Core.Log;
using KvStore.Engine;
using KvStore.Node.Disk;

namespace KvStore.Node.Tests;

/// <summary>One node in this process, on ports that the system chose, and clients that speak raw bytes to it.</summary>
internal sealed class NodeFixture : IAsyncDisposable
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>For every system that hosts a probe. Only a failing spec waits this long.</summary>
    public const string TestKitSettings = """
        akka.loglevel = WARNING
        akka.test { single-expect-default = 30s, default-timeout = 30s }
        """;

    // A node waits for a few leader actions when it starts, and again when it stops.
    public const string QuickCluster = """
        akka.remote.flush-wait-on-shutdown = 100ms
        akka.cluster {
          periodic-tasks-initial-delay = 20ms, leader-actions-interval = 20ms, gossip-interval = 50ms
          pub-sub.gossip-interval = 50ms
        }
        """;

    private readonly IDisk? _disk;

    private readonly IncarnationId _incarnation;

    private NodeFixture(StoreNode node, IncarnationId incarnation, IDisk? disk) =>
        (Node, _incarnation, _disk) = (node, incarnation, disk);

    public StoreNode Node { get; }

    /// <summary>Takes over a node that the test has started.</summary>
    public static NodeFixture Of(StoreNode node) => new(node, IncarnationId.None, disk: null);

    public static Config Configuration(string overrides = "") =>
        ConfigurationFactory.ParseString($$"""
            {{TestKitSettings}}
            kv.gateway.port = 0
            akka.remote.dot-netty.tcp.port = 0
            akka.loglevel = ERROR
            kv.durability = off
            {{EngineSettings.OfNode}}
            {{QuickCluster}}
            {{overrides}}
            """).WithFallback(ConfigurationFactory.ParseString(NodeSettings.Reference));

    /// <summary>For <see cref="NodeSpec"/>, which also waits until the node serves.</summary>
    public static async Task<NodeFixture> StartAsync(
        string overrides,
        NodeFixture? join,
        (IDisk Disk, ReplicaId Replica)? disk,
        TimeProvider time,
        bool isInOneSystem)
    {
        var config = Configuration(overrides);
        var runtime = isInOneSystem
            ? ActorEngine.Use(ActorSystem.Create("kvstore", config))
            : await ActorEngine.StartAsync("kvstore", config);
        var incarnation = new IncarnationId(join is null ? 0x1234UL : join._incarnation.Value + 1);
        var identity = new NodeIdentity(incarnation, 0x5678, disk?.Replica ?? ReplicaId.None);
        var node = new StoreNode(runtime, NodeSettings.From(config), identity, time, disk?.Disk);
        await node.StartAsync().WaitAsync(Patience);
        node.Cluster.Join((join?.Node ?? node).Cluster.SelfAddress);
        return new NodeFixture(node, incarnation, disk?.Disk);
    }

    /// <summary>Starts a lone node as the host does: its recovery first. It may fail, so nothing is awaited.</summary>
    public static async Task<NodeFixture> RecoverEarlyAsync(string overrides, FileDisk disk)
    {
        var config = Configuration(overrides);
        var settings = NodeSettings.From(config);
        var identity = new NodeIdentity(new(0x4321), 0x5678, disk.Identify(new(0x77)).Replica);
        var recovery = StoreNode.BeginRecovery(
            settings, settings.Replica.Group.Name, identity, TimeProvider.System, disk);
        var runtime = await ActorEngine.StartAsync("kvstore", config);
        runtime.Membership.Cluster.Join(runtime.Membership.Cluster.SelfAddress);
        var node = new StoreNode(recovery, runtime, settings, identity, TimeProvider.System);
        return new NodeFixture(node, identity.Incarnation, disk);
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
        await Node.StopAsync().WaitAsync(Patience);
        await Node.System.WhenTerminated.WaitAsync(Patience);
        _disk?.Dispose();
    }
}
