using System.Text;
using KvStore.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using StackExchange.Redis;

namespace KvStore.EndToEnd.Tests.Clients;

/// <summary>
/// What ASP.NET Core keeps in Redis by Microsoft's package: a cache, and the sessions of visitors; and the store's own.
/// </summary>
[Collection(nameof(SharedCluster))]
[Trait("Category", "Gate")]
public sealed class DistributedCacheTests(SharedCluster cluster)
{
    [Fact]
    public async Task An_entry_that_is_used_lives_on_until_its_absolute_end()
    {
        await using var services = new ServiceCollection()
            .AddStackExchangeRedisCache(options => options.ConfigurationOptions = Patient(cluster.Endpoints[0]))
            .BuildServiceProvider();
        var cache = services.GetRequiredService<IDistributedCache>();
        var expiry = new DistributedCacheEntryOptions
        {
            SlidingExpiration = TimeSpan.FromMinutes(10),
            AbsoluteExpirationRelativeToNow = TimeSpan.FromHours(1),
        };
        await cache.SetAsync("entry", Encoding.UTF8.GetBytes("content"), expiry);
        var database = cluster.Databases[0];
        await database.KeyExpireAsync("entry", TimeSpan.FromMinutes(2));
        (await cache.GetStringAsync("entry")).ShouldBe("content");
        (await database.KeyTimeToLiveAsync("entry")).ShouldNotBeNull()
            .ShouldBeGreaterThan(TimeSpan.FromMinutes(5), "reading renews it");

        await cache.RemoveAsync("entry");
        (await cache.GetAsync("entry")).ShouldBeNull();
        var soon = new DistributedCacheEntryOptions { AbsoluteExpirationRelativeToNow = TimeSpan.FromSeconds(0.3) };
        await cache.SetStringAsync("short", "content", soon);
        await Eventually.AreTrueAsync(
            async () => await cache.GetAsync("short") == null, static () => "the entry did not expire");
    }

    [Fact]
    public async Task A_visitor_whose_requests_go_to_two_servers_has_one_session()
    {
        var protection = new EphemeralDataProtectionProvider();
        await using var one = await StartServerAsync(cluster.Endpoints[0], protection);
        await using var two = await StartServerAsync(cluster.Endpoints[1], protection);
        using var visitor = new HttpClient();
        var first = await visitor.GetAsync(new Uri(one.Urls.Single()));
        (await first.Content.ReadAsStringAsync()).ShouldBe("1");
        visitor.DefaultRequestHeaders.Add("Cookie", first.Headers.GetValues("Set-Cookie").Single().Split(';')[0]);
        await Eventually.AreTrueAsync(
            async () => int.Parse(await visitor.GetStringAsync(new Uri(two.Urls.Single()))) > 1,
            static () => "the other server did not learn of the session");
    }

    [Fact]
    public async Task The_stores_own_cache_renews_what_is_used_and_keeps_to_the_absolute_end()
    {
        await using var services = new ServiceCollection()
            .AddLogging()
            .AddKvStoreClient(cluster.Endpoints[0])
            .AddKvStoreCache("own:")
            .AddHealthChecks().AddKvStoreHealthCheck().Services
            .BuildServiceProvider();
        var cache = services.GetRequiredService<IDistributedCache>();
        var client = services.GetRequiredService<KvClient>();
        var expiry = new DistributedCacheEntryOptions
        {
            SlidingExpiration = TimeSpan.FromMinutes(10),
            AbsoluteExpirationRelativeToNow = TimeSpan.FromMinutes(30),
        };
        await cache.SetAsync("entry", Encoding.UTF8.GetBytes("content"), expiry);
        await client.ExpireAsync("own:entry", TimeSpan.FromMinutes(5));
        (await cache.GetStringAsync("entry")).ShouldBe("content");
        (await client.GetTimeToLiveAsync("own:entry")).ShouldNotBeNull()
            .ShouldBeInRange(TimeSpan.FromMinutes(10), TimeSpan.FromMinutes(11), "reading renews it");

        cache.Remove("entry");
        cache.Get("entry").ShouldBeNull();
        var health = await services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        health.Status.ShouldBe(HealthStatus.Healthy, health.Entries["kvstore"].Description);
    }

    private static ConfigurationOptions Patient(string endpoint) =>
        SharedCluster.Patient(ConfigurationOptions.Parse(endpoint));

    private static async Task<WebApplication> StartServerAsync(string endpoint, IDataProtectionProvider protection)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton(protection);
        builder.Services.AddStackExchangeRedisCache(options => options.ConfigurationOptions = Patient(endpoint));
        builder.Services.AddSession();
        var server = builder.Build();
        server.UseSession();
        server.MapGet("/", static (HttpContext context) =>
        {
            var visits = (context.Session.GetInt32("visits") ?? 0) + 1;
            context.Session.SetInt32("visits", visits);
            return $"{visits}";
        });
        await server.StartAsync();
        return server;
    }
}
