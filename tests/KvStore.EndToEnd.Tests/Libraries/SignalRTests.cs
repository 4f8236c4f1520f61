using System.Threading.Channels;
using KvStore.EndToEnd.Tests.Clients;
using KvStore.EndToEnd.Tests.Processes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace KvStore.EndToEnd.Tests.Libraries;

/// <summary>SignalR's Redis backplane: a web server on each node, and a browser on each server.</summary>
[Collection(nameof(SharedCluster))]
[Trait("Category", "Gate")]
public sealed class SignalRTests(SharedCluster cluster)
{
    [Fact]
    public async Task A_server_reaches_the_browsers_of_other_servers()
    {
        await using Site one = new(cluster, 0), two = new(cluster, 1), three = new(cluster, 2);
        Site[] sites = [one, two, three];
        await Task.WhenAll(sites.Select(static site => site.StartAsync()));
        using var timeout = new CancellationTokenSource(ProductProcess.Patience);

        foreach (var site in sites)
            await one.Hub.Groups.AddToGroupAsync(site.BrowserId, "room", timeout.Token);
        for (var i = 0; i < 100; i++)
            await two.Hub.Clients.Group("room").SendAsync("news", i, timeout.Token);
        foreach (var site in sites)
        {
            var news = await site.News.Reader.ReadAllAsync(timeout.Token).Take(100).ToListAsync(timeout.Token);
            news.ShouldBe(Enumerable.Range(0, 100));
        }

        // The backplane fails this call if PUBLISH counts no receiver.
        foreach (var (node, site) in sites.Index())
            (await three.Hub.Clients.Client(site.BrowserId).InvokeAsync<int>("node", timeout.Token)).ShouldBe(node);
    }

    private sealed class NewsHub : Hub
    {
        public string Identify() => Context.ConnectionId;
    }

    private sealed class Site : IAsyncDisposable
    {
        private readonly WebApplication _server;
        private readonly int _node;
        private HubConnection? _browser;

        public Site(SharedCluster cluster, int node)
        {
            var builder = WebApplication.CreateSlimBuilder();
            builder.Logging.ClearProviders();
            builder.WebHost.UseUrls("http://127.0.0.1:0");
            var backplane = cluster.OptionsOf(node);
            // With RESP3, StackExchange.Redis 4.0 now and then never sends a group's acknowledgement, also to Redis.
            backplane.Protocol = StackExchange.Redis.RedisProtocol.Resp2;
            builder.Services.AddSignalR().AddStackExchangeRedis(options => options.Configuration = backplane);
            (_server, _node) = (builder.Build(), node);
            _server.MapHub<NewsHub>("/news");
        }

        public IHubContext<NewsHub> Hub => _server.Services.GetRequiredService<IHubContext<NewsHub>>();

        public Channel<int> News { get; } = Channel.CreateUnbounded<int>();

        public string BrowserId { get; private set; } = "";

        public async Task StartAsync()
        {
            await _server.StartAsync();
            _browser = new HubConnectionBuilder().WithUrl($"{_server.Urls.Single()}/news").Build();
            _browser.On<int>("news", item => News.Writer.WriteAsync(item).AsTask());
            _browser.On("node", () => _node);
            await _browser.StartAsync();
            // The hub answers only after it has subscribed for this connection.
            BrowserId = await _browser.InvokeAsync<string>(nameof(NewsHub.Identify));
        }

        public async ValueTask DisposeAsync()
        {
            if (_browser is not null)
                await _browser.DisposeAsync();
            await _server.DisposeAsync();
        }
    }
}
