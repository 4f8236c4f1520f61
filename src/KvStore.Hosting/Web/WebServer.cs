using System.Globalization;
using System.Net;
using System.Text.Json;
using KvStore.Hosting.Web.Access;
using KvStore.Hosting.Web.Api;
using KvStore.Node;
using KvStore.Node.Observation;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace KvStore.Hosting.Web;

/// <summary>
/// The node's web port: the console and its API, metrics, and health checks. Only the API sends commands to the store;
/// the other routes read its last status, and so answer while it is busy.
/// </summary>
internal sealed class WebServer : IAsyncDisposable
{
    /// <summary>A few people, a monitoring and a load balancer; it keeps a mistake from taking all handles.</summary>
    internal const int MaxConnections = 100;

    /// <summary>Room for a percent-encoded key of 64 KiB.</summary>
    private const int MaxRequestLineBytes = 200 * 1024;

    /// <summary>How long a request's headers may take, and the first byte on a port that also speaks TLS.</summary>
    private static readonly TimeSpan HeadersTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Load balancers keep idle connections for 60 to 600 s, and answer 502 if the server closes one as they reuse it.
    /// <see cref="WebConnections"/> bounds the idle connections.
    /// </summary>
    private static readonly TimeSpan KeepAliveTimeout = TimeSpan.FromSeconds(620);

    private static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(1);

    private readonly WebApplication _application;
    private readonly WebConnections _connections = new(MaxConnections);
    private readonly NodeMetrics _metrics;
    private readonly History _history;
    private readonly WebSettings _settings;
    private readonly NodeEndpoints _node;
    private readonly TimeProvider _time;

    private WebServer(
        WebSettings settings, NodeEndpoints node, NodeInstruments instruments, TimeProvider time, ILoggingAdapter? log)
    {
        _settings = settings;
        _node = node;
        _time = time;
        _metrics = new NodeMetrics(instruments);
        _history = new History(() => node.Status, time);
        // Nothing comes from the environment or from files beside the program: kv.web says all.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(options =>
        {
            options.AddServerHeader = false;
            options.Limits.KeepAliveTimeout = KeepAliveTimeout;
            options.Limits.RequestHeadersTimeout = HeadersTimeout;
            options.Limits.MaxRequestBodySize = 0;
            options.Limits.MaxRequestLineSize = MaxRequestLineBytes;
            options.Listen(settings.EndPoint, port =>
            {
                port.Use(next => connection => _connections.ServeAsync(connection, next));
                if (node.Local is { Tls: not null } gateway)
                    port.AlsoSpeakTls(gateway.HandshakeOptions, HeadersTimeout, time);
            });
        });
        builder.Services.AddRoutingCore();
        builder.Services.AddSingleton<IHostLifetime, NodeLifetime>();
        _application = builder.Build();
        _application.Use((context, next) => _connections.UseAsync(context.Features, () => GuardAsync(context, next)));
        foreach (var file in WebPage.Files)
            Map(file.Path, context => file.WriteAsync(context.Response));
        var api = new ApiRouter(_application, new ApiAccess(settings, node, time));
        SessionRoutes.MapTo(api);
        KeyRoutes.MapTo(api);
        CommandRoutes.MapTo(api);
        BackupRoutes.MapTo(api, node, time, log);
        new HistoryRoutes(api, node, time).Map();
        api.MapGet("/overview", WriteOverviewAsync);
        api.MapGet("/history", request => request.WriteAsync(_history.Since(request.Number("since", 0))));
        Routes = api.Routes;
        Map("/status.json", WriteStatusAsync);
        Map("/metrics", context => WriteAsync(context, _metrics.Collect(), PrometheusText.ContentType));
        Map("/health/live", context => WriteHealthAsync(
            context, "alive", NodeHealth.Dead(_node.Status, Silence) is { } reason ? [reason] : []));
        MapHealth("ready", NodeHealth.Unready);
        MapHealth("leader", NodeHealth.NotLeading);
        MapHealth("serving", NodeHealth.NotServing);
    }

    /// <summary>Where it listens.</summary>
    public IPEndPoint EndPoint { get; private set; } = new(IPAddress.None, 0);

    /// <summary>The routes of the API, as <c>METHOD path</c>.</summary>
    public IReadOnlyList<string> Routes { get; }

    /// <summary>The limits that Kestrel applies.</summary>
    internal KestrelServerLimits Limits =>
        _application.Services.GetRequiredService<IOptions<KestrelServerOptions>>().Value.Limits;

    private TimeSpan Silence =>
        _node.Status is { } status ? _time.GetElapsedTime(status.Timestamp) : TimeSpan.Zero;

    /// <summary>Starts to listen.</summary>
    /// <exception cref="IOException">The port is taken.</exception>
    public static async Task<WebServer> StartAsync(
        WebSettings settings,
        NodeEndpoints node,
        NodeInstruments instruments,
        TimeProvider time,
        ILoggingAdapter? log = null)
    {
        var server = new WebServer(settings, node, instruments, time, log);
        try
        {
            await server._application.StartAsync();
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
        var port = new Uri(server._application.Urls.First()).Port;
        server.EndPoint = new IPEndPoint(settings.EndPoint.Address, port);
        return server;
    }

    public async ValueTask DisposeAsync()
    {
        using var patience = new CancellationTokenSource(StopPatience);
        await _application.StopAsync(patience.Token);
        await _application.DisposeAsync();
        _metrics.Dispose();
        _history.Dispose();
    }

    private static Task WriteHealthAsync(HttpContext context, string well, IReadOnlyList<string> reasons)
    {
        context.Response.StatusCode = reasons.Count == 0
            ? StatusCodes.Status200OK
            : StatusCodes.Status503ServiceUnavailable;
        var text = reasons.Count == 0 ? well : string.Join('\n', reasons);
        return WriteAsync(context, text + "\n", "text/plain; charset=utf-8");
    }

    private static Task WriteAsync(HttpContext context, string text, string contentType)
    {
        context.Response.ContentType = contentType;
        return context.Response.WriteAsync(text);
    }

    // Kestrel drops a connection whose unread body is above the limit. Unwarned, a client would lose its next request.
    private static Task AnnounceCloseAsync(HttpContext context)
    {
        var limit = context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize;
        if ((context.Request.ContentLength ?? 1) > limit && HttpProtocol.IsHttp11(context.Request.Protocol))
            context.Response.Headers.Connection = "close";
        return Task.CompletedTask;
    }

    private static string HostOf(HttpRequest request)
    {
        try
        {
            return request.Host.Host;
        }
        catch (ArgumentException)
        {
            // Invalid Punycode.
            return "";
        }
    }

    private Task WriteStatusAsync(HttpContext context)
    {
        if (_node.Status is not { } status)
            return WriteHealthAsync(context, "", NodeHealth.Unready(status: null, Silence));
        var model = PageModel.Of(status, Silence, _time.GetUtcNow().ToUnixTimeMilliseconds());
        return WriteAsync(context, JsonSerializer.Serialize(model, JsonSerializerOptions.Web), "application/json");
    }

    private Task WriteOverviewAsync(ApiRequest request) => request.WriteAsync(Overview.Of(
        _node.Status ?? throw new ApiException("LOADING", "the node is starting"),
        Silence,
        _time.GetUtcNow().ToUnixTimeMilliseconds()));

    private void Map(string path, RequestDelegate answer) =>
        _application.MapMethods(path, [HttpMethods.Get, HttpMethods.Head], answer);

    private void MapHealth(string name, Func<NodeStatus?, TimeSpan, IReadOnlyList<string>> reasons) =>
        Map("/health/" + name, context => WriteHealthAsync(
            context, name, _node.IsStopping ? ["the node is stopping"] : reasons(_node.Status, Silence)));

    // The answers are for the page itself and for programs: no other site's page may read, frame or keep them.
    private Task GuardAsync(HttpContext context, RequestDelegate next)
    {
        CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
        var headers = context.Response.Headers;
        headers.CacheControl = "no-store";
        headers.XContentTypeOptions = "nosniff";
        headers["Cross-Origin-Resource-Policy"] = "same-origin";
        if (context.Features.GetRequiredFeature<IHttpRequestBodyDetectionFeature>().CanHaveBody)
            context.Response.OnStarting(static state => AnnounceCloseAsync((HttpContext)state), context);
        if (_settings.Allows(HostOf(context.Request)))
            return next(context);
        context.Response.StatusCode = StatusCodes.Status421MisdirectedRequest;
        return WriteAsync(
            context, "Host not allowed: use the IP address, or add it to kv.web.hosts.\n", "text/plain; charset=utf-8");
    }

    /// <summary>The node says when the process ends, not a signal that this host would catch.</summary>
    private sealed class NodeLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
