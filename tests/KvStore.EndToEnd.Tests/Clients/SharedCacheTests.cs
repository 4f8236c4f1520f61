using System.Buffers.Binary;
using KvStore.Client;
using KvStore.EndToEnd.Tests.Processes;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using StackExchange.Redis;
using Expiry = Microsoft.Extensions.Caching.Distributed.DistributedCacheEntryOptions;

namespace KvStore.EndToEnd.Tests.Clients;

/// <summary>An application changes from Microsoft's Redis packages to ours, one copy at a time.</summary>
[Collection(nameof(SharedCluster))]
[Trait("Category", "Gate")]
public sealed class SharedCacheTests : IAsyncLifetime
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly string _key = Guid.NewGuid().ToString();
    private readonly ServiceProvider _ours;
    private readonly ServiceProvider _theirs;

    public SharedCacheTests(SharedCluster cluster)
    {
        _ours = new ServiceCollection()
            .AddKvStoreClient(cluster.Endpoints[0], static options =>
                options.ConnectTimeout = options.ReplyTimeout = options.FailOverTimeout = ProductProcess.Patience)
            .AddKvStoreCache("shop:")
            .AddDataProtection().SetApplicationName("shop").PersistKeysToKvStore($"ring:{_key}")
            .Services.BuildServiceProvider();
        var redis = SharedCluster.Patient(ConfigurationOptions.Parse(cluster.Endpoints[1]));
        _theirs = new ServiceCollection()
            .AddStackExchangeRedisCache(
                options => (options.ConfigurationOptions, options.InstanceName) = (redis, "shop:"))
            .AddDataProtection().SetApplicationName("shop")
            .PersistKeysToStackExchangeRedis(cluster.Connections[1], $"ring:{_key}")
            .Services.BuildServiceProvider();
    }

    private KvClient Client => _ours.GetRequiredService<KvClient>();

    private IDistributedCache Ours => _ours.GetRequiredService<IDistributedCache>();

    private IDistributedCache Theirs => _theirs.GetRequiredService<IDistributedCache>();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _ours.DisposeAsync();
        await _theirs.DisposeAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Each_cache_reads_overwrites_and_removes_the_entries_of_the_other(bool beginsWithOurs)
    {
        var (first, second) = beginsWithOurs ? (Ours, Theirs) : (Theirs, Ours);
        await first.SetAsync(_key, [0, 255, 13, 10]);
        (await second.GetAsync(_key)).ShouldBe([0, 255, 13, 10]);

        await second.SetAsync(_key, []);
        (await first.GetAsync(_key)).ShouldNotBeNull().ShouldBeEmpty();

        await first.RemoveAsync(_key);
        (await second.GetAsync(_key)).ShouldBeNull();
    }

    [Theory]
    [InlineData(true, 100, 9, 11)]
    [InlineData(false, 100, 9, 11)]
    [InlineData(true, 5, 4, 5)]
    [InlineData(false, 5, 4, 5)]
    public async Task Each_cache_renews_the_entry_of_the_other_up_to_its_absolute_end(
        bool beginsWithOurs, int absoluteHours, int leastHours, int mostHours)
    {
        var (writer, reader) = beginsWithOurs ? (Ours, Theirs) : (Theirs, Ours);
        await writer.SetStringAsync(
            _key,
            "cart",
            new Expiry { SlidingExpiration = 10 * Hour, AbsoluteExpirationRelativeToNow = absoluteHours * Hour });
        await Client.ExpireAsync($"shop:{_key}", Hour);

        await reader.RefreshAsync(_key);

        (await TimeToLiveAsync()).ShouldNotBeNull().ShouldBeInRange(leastHours * Hour, mostHours * Hour);
    }

    [Fact]
    public async Task An_entry_whose_end_Microsofts_cache_wrote_in_a_western_time_zone_is_read()
    {
        await Ours.SetStringAsync(_key, "old", new Expiry { AbsoluteExpirationRelativeToNow = Hour });
        var end = TimeProvider.System.GetUtcNow().Add(Hour).ToOffset(-8 * Hour);
        await Theirs.SetStringAsync(_key, "new", new Expiry { AbsoluteExpiration = end });
        ((long)await Client.HashGetAsync($"shop:{_key}", "absexp")).ShouldBe(end.Ticks, "the zone's own time");

        (await Ours.GetStringAsync(_key)).ShouldBe("new");
    }

    [Fact]
    public async Task An_entry_without_an_end_does_not_inherit_that_of_the_one_it_replaces()
    {
        await Theirs.SetStringAsync(_key, "old", new Expiry { AbsoluteExpirationRelativeToNow = Hour });
        await Ours.SetStringAsync(_key, "new");

        (await TimeToLiveAsync()).ShouldBeNull();
    }

    [Fact]
    public async Task A_string_that_an_earlier_client_stored_is_read_renewed_and_replaced()
    {
        byte[] stored = [.. new byte[16], .. "cart"u8];
        BinaryPrimitives.WriteInt64LittleEndian(stored, (long)(10 * Hour).TotalMilliseconds);
        await Client.SetAsync($"shop:{_key}", stored, Hour);

        (await Ours.GetStringAsync(_key)).ShouldBe("cart");
        (await TimeToLiveAsync()).ShouldNotBeNull().ShouldBeGreaterThan(9 * Hour);

        await Ours.SetStringAsync(_key, "paid");
        (await Theirs.GetStringAsync(_key)).ShouldBe("paid");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Each_key_ring_accepts_the_cookies_and_revocations_of_the_other(bool beginsWithOurs)
    {
        var (first, second) = beginsWithOurs ? (_ours, _theirs) : (_theirs, _ours);
        var cookie = first.GetDataProtector("cookie").Protect("alice");

        second.GetDataProtector("cookie").Unprotect(cookie).ShouldBe("alice");

        var keys = second.GetRequiredService<IKeyManager>();
        keys.RevokeKey(keys.GetAllKeys().ShouldHaveSingleItem().KeyId);
        first.GetRequiredService<IKeyManager>().GetAllKeys().ShouldHaveSingleItem().IsRevoked.ShouldBeTrue();
    }

    private Task<TimeSpan?> TimeToLiveAsync() => Client.GetTimeToLiveAsync($"shop:{_key}");
}
