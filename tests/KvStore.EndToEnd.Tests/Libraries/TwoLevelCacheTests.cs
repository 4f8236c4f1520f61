using KvStore.EndToEnd.Tests.Clients;
using KvStore.EndToEnd.Tests.Processes;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane.StackExchangeRedis;
using ZiggyCreatures.Caching.Fusion.Locking.Distributed.Redis;

namespace KvStore.EndToEnd.Tests.Libraries;

/// <summary>Caches with a level in memory and a level in Redis, as three applications with a node each.</summary>
[Collection(nameof(SharedCluster))]
[Trait("Category", "Gate")]
public sealed class TwoLevelCacheTests(SharedCluster cluster) : IAsyncLifetime
{
    private readonly List<ServiceProvider> _applications = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var application in _applications)
            await application.DisposeAsync();
    }

    // An instance that hears of a change before its node has the change keeps the old value until that expires.
    [Fact]
    public async Task FusionCache_replaces_a_changed_entry_in_the_memory_of_every_instance()
    {
        var caches = Start<IFusionCache>(AddFusionCache);

        for (var version = 1; version <= Races.UpTo(150); version++)
        {
            await caches[version % 3].SetAsync("price", version);
            foreach (var cache in caches)
                await Eventually.AreTrueAsync(
                    async () => await cache.GetOrDefaultAsync<int>("price") == version,
                    () => $"an instance did not get version {version}",
                    interval: TimeSpan.FromMilliseconds(1));
        }
    }

    [Fact]
    public async Task FusionCache_computes_an_entry_once_when_all_instances_miss_it()
    {
        const int entries = 10;
        var caches = Start<IFusionCache>(AddFusionCache);
        var computed = 0;

        // All entries at once, because an instance that finds a lock taken pauses before it asks again.
        await cluster.OnEachNodeAsync(node => Task.WhenAll(Enumerable.Range(0, entries).Select(i => caches[node]
            .GetOrSetAsync($"report:{i}", _ => Task.FromResult(Interlocked.Increment(ref computed)))
            .AsTask())));

        computed.ShouldBe(entries);
    }

    [Fact]
    public async Task HybridCache_shares_an_entry_and_its_removal_with_other_instances()
    {
        var caches = Start<HybridCache>(static (services, _) => services.AddHybridCache());

        await caches[1].SetAsync("greeting", "stored");
        await cluster.WaitUntilReplicatedAsync();
        (await ReadAsync(caches[2])).ShouldBe("stored");
        (await cluster.Databases[2].KeyTimeToLiveAsync("greeting")).ShouldNotBeNull();

        await caches[2].RemoveAsync("greeting");
        await cluster.WaitUntilReplicatedAsync();
        (await ReadAsync(caches[0])).ShouldBe("computed");

        static ValueTask<string> ReadAsync(HybridCache cache) =>
            cache.GetOrCreateAsync("greeting", static _ => ValueTask.FromResult("computed"));
    }

    private List<TCache> Start<TCache>(Action<IServiceCollection, int> addCache)
        where TCache : notnull
    {
        foreach (var node in Enumerable.Range(0, 3))
        {
            var services = new ServiceCollection()
                .AddStackExchangeRedisCache(options => options.ConfigurationOptions = cluster.OptionsOf(node));
            addCache(services, node);
            _applications.Add(services.BuildServiceProvider());
        }
        return [.. _applications.Select(static application => application.GetRequiredService<TCache>())];
    }

    private void AddFusionCache(IServiceCollection services, int node) => services.AddFusionCache()
        .WithOptions(static options => options.WaitForInitialBackplaneSubscribe = true)
        .WithDefaultEntryOptions(new FusionCacheEntryOptions(TimeSpan.FromHours(1))
        {
            DistributedLockTimeout = ProductProcess.Patience,
            ReThrowDistributedCacheExceptions = true,
        })
        .WithSystemTextJsonSerializer()
        .WithRegisteredDistributedCache()
        .WithBackplane(new RedisBackplane(new RedisBackplaneOptions { ConfigurationOptions = cluster.OptionsOf(node) }))
        .WithDistributedLocker(new RedisDistributedLocker(
            new RedisDistributedLockerOptions { ConfigurationOptions = cluster.OptionsOf(node) }));
}
