using KvStore.EndToEnd.Tests.Clients;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace KvStore.EndToEnd.Tests.Libraries;

/// <summary>ASP.NET Core output caching, which stores each tag as a sorted set. One web server on each node.</summary>
[Trait("Category", "Slow")]
[Collection(nameof(SharedCluster))]
public sealed class OutputCacheTests(SharedCluster cluster)
{
    // More than one page of the ZSCAN with which the library evicts, and it removes members as it scans.
    private const int Products = 300;

    [Fact]
    public async Task Pages_cached_by_any_server_are_shared_until_another_server_evicts_their_tag()
    {
        await using Site one = new(cluster, 0), two = new(cluster, 1), three = new(cluster, 2);
        Site[] sites = [one, two, three];
        await Task.WhenAll(sites.Select(static site => site.StartAsync()));
        var about = await one.GetAsync("/about");
        var pages = new List<string>();
        for (var i = 0; i < Products; i++)
            pages.Add(await sites[i % 2].GetAsync($"/products/{i}"));
        await cluster.WaitUntilReplicatedAsync();

        for (var i = 0; i < Products; i++)
            (await sites[(i % 2) + 1].GetAsync($"/products/{i}")).ShouldBe(pages[i]);

        await three.Store.EvictByTagAsync("products", CancellationToken.None);
        // The library does not wait for its deletions. This read follows them on the same connection.
        (await three.GetAsync("/about")).ShouldBe(about);
        await cluster.WaitUntilReplicatedAsync();

        for (var i = 0; i < Products; i++)
            (await sites[i % 3].GetAsync($"/products/{i}")).ShouldNotBe(pages[i]);
        (await two.GetAsync("/about")).ShouldBe(about);
    }

    private sealed class Site : IAsyncDisposable
    {
        private readonly WebApplication _server;

        // The host is part of the cache key, so all servers get the same one, as behind a load balancer.
        private readonly HttpClient _browser = new() { DefaultRequestHeaders = { Host = "shop" } };

        public Site(SharedCluster cluster, int node)
        {
            var builder = WebApplication.CreateSlimBuilder();
            builder.Logging.ClearProviders();
            builder.WebHost.UseUrls("http://127.0.0.1:0");
            builder.Services
                .AddStackExchangeRedisOutputCache(options => options.ConfigurationOptions = cluster.OptionsOf(node))
                .AddOutputCache(static options => options.DefaultExpirationTimeSpan = TimeSpan.FromHours(1));
            _server = builder.Build();
            _server.UseOutputCache();
            // A string is sent in chunks, and the last one only after the page has been stored.
            _server.MapGet("/products/{id}", Render).CacheOutput(static policy => policy.Tag("products"));
            _server.MapGet("/about", Render).CacheOutput(static policy => policy.Tag("company"));
        }

        public IOutputCacheStore Store => _server.Services.GetRequiredService<IOutputCacheStore>();

        public Task StartAsync() => _server.StartAsync();

        public Task<string> GetAsync(string path) => _browser.GetStringAsync(new Uri(_server.Urls.Single() + path));

        public ValueTask DisposeAsync()
        {
            _browser.Dispose();
            return _server.DisposeAsync();
        }

        private static string Render() => Guid.NewGuid().ToString();
    }
}
