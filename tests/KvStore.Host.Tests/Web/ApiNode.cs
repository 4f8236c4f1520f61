using System.Net;
using System.Net.Sockets;
using System.Text;
using KvStore.Engine;
using KvStore.Hocon;
using KvStore.Host.Configuration;
using KvStore.Host.Web;
using KvStore.Node;

namespace KvStore.Host.Tests.Web;

/// <summary>A node in this process, with its web port. It keeps its data in memory.</summary>
internal sealed class ApiNode : IAsyncDisposable
{
    private static long s_nodes;

    private readonly NodeInstruments _instruments;

    private ApiNode(StoreNode node, NodeInstruments instruments, WebServer web) =>
        (Node, _instruments, Web) = (node, instruments, web);

    public StoreNode Node { get; }

    public WebServer Web { get; }

    /// <summary>Returns when the node serves.</summary>
    /// <param name="settings">HOCON.</param>
    /// <param name="webTime">The web server's clock; the node itself has the system's.</param>
    /// <param name="join">A member of the cluster to join.</param>
    public static async Task<ApiNode> StartAsync(
        string settings = "", TimeProvider? webTime = null, ApiNode? join = null)
    {
        var started = await StartUnjoinedAsync(settings, webTime);
        started.Node.Cluster.Join((join ?? started).Node.Cluster.SelfAddress);
        await Eventually.Holds(() => started.Node.Endpoints.Status is { IsLoading: false });
        return started;
    }

    /// <summary>Starts a node that is in no cluster, and so keeps loading.</summary>
    public static async Task<ApiNode> StartUnjoinedAsync(string settings = "", TimeProvider? webTime = null)
    {
        var id = (ulong)Interlocked.Increment(ref s_nodes);
        var text = HoconDocument.Parse($$"""
            kv { node.name = n{{id}}, gateway.port = 0, web.port = 0, durability = off }
            {{EngineSettings.OfNode}}
            akka {
              loglevel = ERROR
              actor.provider = cluster
              remote { dot-netty.tcp { hostname = "127.0.0.1", port = 0 }, flush-wait-on-shutdown = 100ms }
              cluster { periodic-tasks-initial-delay = 20ms, leader-actions-interval = 20ms, gossip-interval = 50ms }
            }
            {{settings}}
            """).Render();
        var config = ConfigurationFactory.ParseString(text)
            .WithFallback(ConfigurationFactory.ParseString(NodeSettings.Reference));
        var nodeSettings = NodeSettings.From(config);
        var runtime = await ActorEngine.StartAsync(
            "kvstore", NodeGroup.WithRole(config, NodeGroup.Choose(nodeSettings, folder: null)));
        var node = new StoreNode(runtime, nodeSettings, new(new(id), id, new(id)), TimeProvider.System);
        await node.StartAsync();
        var instruments = new NodeInstruments(static () => null);
        var web = await WebServer.TryStartAsync(
            WebSettings.From(config)!, node.Endpoints, instruments, webTime ?? TimeProvider.System);
        return new ApiNode(node, instruments, web!);
    }

    /// <summary>A client that sends <c>user:password</c> with each request, if there is one.</summary>
    public ApiClient Client(string? login = null) => new($"http://{Web.EndPoint}", login);

    /// <summary>Sends a request that HttpClient would refuse or repair, and returns the whole response.</summary>
    public async Task<string> SendRawAsync(string head)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, Web.EndPoint.Port);
        await client.GetStream().WriteAsync(Encoding.Latin1.GetBytes(head + "\r\nConnection: close\r\n\r\n"));
        using var reader = new StreamReader(client.GetStream());
        return await reader.ReadToEndAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await Web.DisposeAsync();
        await Node.StopAsync();
        _instruments.Dispose();
    }
}
