using KvStore.Client;
using KvStore.EndToEnd.Tests.Processes;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.EndToEnd.Tests.Clients;

/// <summary>A read that renews a sliding entry, while another application removes or replaces the entry.</summary>
[Collection(nameof(SharedCluster))]
[Trait("Category", "Gate")]
public sealed class CacheRenewalTests(SharedCluster cluster)
{
    private static readonly DistributedCacheEntryOptions Sliding = new() { SlidingExpiration = TimeSpan.FromHours(10) };

    private readonly string _key = Guid.NewGuid().ToString();
    private readonly InterruptingClock _clock = new();

    public static TheoryData<KvConsistency> Levels => [.. Enum.GetValues<KvConsistency>()];

    [Theory]
    [MemberData(nameof(Levels))]
    public async Task A_renewal_does_not_restore_a_removed_entry(KvConsistency level)
    {
        await using var reader = await ReadWhileAsync(level, other => other.Remove(_key));
        (await Cache(reader).GetStringAsync(_key)).ShouldBeNull();
    }

    [Theory]
    [MemberData(nameof(Levels))]
    public async Task A_renewal_changes_neither_value_nor_expiry_of_a_newer_entry(KvConsistency level)
    {
        await using var reader = await ReadWhileAsync(level, other => other.SetString(_key, "new"));
        (await Cache(reader).GetStringAsync(_key)).ShouldBe("new");
        (await TimeToLiveAsync(reader)).ShouldBeNull();
    }

    [Theory]
    [InlineData(KvConsistency.One)]
    [InlineData(KvConsistency.Quorum)]
    [InlineData(KvConsistency.All)]
    [InlineData(KvConsistency.Linearizable)]
    public async Task A_read_renews_a_sliding_entry_at_every_level(KvConsistency level)
    {
        await using var reader = Application(0, options => options.Consistency = level);
        await ShouldRenewAsync(reader);
    }

    [Fact]
    public async Task A_read_renews_a_sliding_entry_when_the_default_level_of_the_user_is_quorum()
    {
        await using var admin = new KvClient(cluster.Endpoints[0]);
        await admin.ExecuteAsync("ACL", "SETUSER", "app", "on", ">secret", "~*", "+@all", "consistency=quorum");
        await using var reader = Application(0, static options => (options.User, options.Password) = ("app", "secret"));
        await ShouldRenewAsync(reader);
    }

    [Theory]
    [InlineData(KvConsistency.One)]
    [InlineData(KvConsistency.Linearizable)]
    [InlineData(KvConsistency.Quorum)]
    public async Task A_user_with_the_documented_commands_sets_renews_and_removes(KvConsistency level)
    {
        await using var admin = new KvClient(cluster.Endpoints[0]);
        var rules = "on >secret ~cache:* +ping +hmget +get +pttl +multi +exec +del +hset +pexpire +consistency"
            .Split(' ');
        await admin.ExecuteAsync(["ACL", "SETUSER", _key, .. rules.Select(static rule => (KvValue)rule)]);
        await using var reader = Application(
            0, options => (options.User, options.Password, options.Consistency) = (_key, "secret", level));
        await ShouldRenewAsync(reader);
        await Cache(reader).RemoveAsync(_key);
        (await Cache(reader).GetStringAsync(_key)).ShouldBeNull();
    }

    private static IDistributedCache Cache(ServiceProvider services) =>
        services.GetRequiredService<IDistributedCache>();

    private Task<TimeSpan?> TimeToLiveAsync(ServiceProvider services) =>
        services.GetRequiredService<KvClient>().GetTimeToLiveAsync("cache:" + _key);

    private async Task ShouldRenewAsync(ServiceProvider reader)
    {
        await SetDueEntryAsync(reader);
        (await Cache(reader).GetStringAsync(_key)).ShouldBe("old");
        (await TimeToLiveAsync(reader)).ShouldNotBeNull().ShouldBeGreaterThan(TimeSpan.FromHours(10));
    }

    private async Task<ServiceProvider> ReadWhileAsync(KvConsistency level, Action<IDistributedCache> write)
    {
        var reader = Application(0, options => (options.Consistency, options.Time) = (level, _clock));
        // Level one promises nothing across nodes.
        await using var other = Application(level == KvConsistency.One ? 0 : 1, options => options.Consistency = level);
        await SetDueEntryAsync(reader);
        // The reader looks at its clock between the read and the renewal.
        _clock.Interrupt(reading: 1, () => write(Cache(other)));
        (await Cache(reader).GetStringAsync(_key)).ShouldBe("old");
        _clock.HasInterrupted.ShouldBeTrue();
        return reader;
    }

    private async Task SetDueEntryAsync(ServiceProvider services)
    {
        await Cache(services).SetStringAsync(_key, "old", Sliding);
        var client = services.GetRequiredService<KvClient>();
        await client.ExpireAsync("cache:" + _key, TimeSpan.FromHours(1));
    }

    private ServiceProvider Application(int node, Action<KvClientOptions> configure) => new ServiceCollection()
        .AddKvStoreClient(cluster.Endpoints[node], options =>
        {
            options.ConnectTimeout = options.ReplyTimeout = options.FailOverTimeout = ProductProcess.Patience;
            configure(options);
        })
        .AddKvStoreCache()
        .BuildServiceProvider();

    private sealed class InterruptingClock : TimeProvider
    {
        private int _readingsLeft;
        private Action? _action;

        public bool HasInterrupted { get; private set; }

        public void Interrupt(int reading, Action action) => (_readingsLeft, _action) = (reading, action);

        public override DateTimeOffset GetUtcNow()
        {
            if (--_readingsLeft == 0)
            {
                _action!();
                HasInterrupted = true;
            }
            return base.GetUtcNow();
        }
    }
}
