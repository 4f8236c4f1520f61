using Akka.Actor;
using Akka.Configuration;
using Akka.Coordination;
using Akka.DependencyInjection;
using Akka.Hosting;
using Akka.TestKit.Xunit2;
using KvStore.AkkaCoordination;
using KvStore.Client.Tests;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace KvStore.Hosting.Tests.Leases;

/// <summary>Leases on a real node, with a virtual clock in the client.</summary>
public sealed class LeaseSpecs : TestKit, IClassFixture<LeaseSpecs.Store>
{
    private const string Hocon = """
        akka.loglevel = OFF
        akka.test.single-expect-default = 60s
        akka.coordination.lease.kvstore.lease-class = "KvStore.AkkaCoordination.KvStoreLease, KvStore.AkkaCoordination"
        """;

    private readonly string _name = Guid.NewGuid().ToString();
    private readonly KvTestCluster _cluster;
    private readonly VirtualTime _time;
    private readonly KvClient _client;

    public LeaseSpecs(Store store)
        : this(store.Cluster, new VirtualTime())
    {
    }

    private LeaseSpecs(KvTestCluster cluster, VirtualTime time)
        : base(BootstrapSetup.Create().WithConfig(Hocon).And(DependencyResolverSetup.Create(
            new ServiceCollection().AddSingleton(cluster[0].Node.CreateClient(o => o.Time = time))
                .BuildServiceProvider()))) =>
        (_cluster, _time, _client) = (cluster, time, DependencyResolver.For(Sys).Resolver.GetService<KvClient>());

    private string Key => "akka:lease:" + _name;

    [Fact]
    public async Task A_lease_is_exclusive_and_reentrant_and_its_operations_keep_their_order()
    {
        var (a, b) = (Lease("a"), Lease("b"));
        (await Task.WhenAll(a.Release(), a.Acquire(Report), a.Release(), a.Acquire(Report))).ShouldNotContain(false);
        var token = a.FencingToken.ShouldNotBeNull();
        (await a.Acquire(), await b.Acquire(), await b.Release()).ShouldBe((true, false, true));
        (a.FencingToken, b.CheckLease(), await b.Acquire()).ShouldBe((token, false, false));

        (await a.Release(), a.CheckLease(), await b.Acquire()).ShouldBe((true, false, true));

        b.FencingToken!.Value.ShouldBeGreaterThan(token);
        HasMessages.ShouldBeFalse();
    }

    [Fact]
    public async Task A_loss_goes_to_the_latest_callback_and_others_still_wait_for_the_timeout()
    {
        var (a, b) = (Lease("a"), Lease("b"));
        await a.Acquire(_ => TestActor.Tell("replaced"));
        await a.Acquire(Report);
        (await b.Acquire()).ShouldBeFalse();

        _time.Pause(TimeSpan.FromSeconds(119));
        (a.CheckLease(), await a.Release(), await b.Acquire()).ShouldBe((false, true, false));
        await ExpectMsgAsync<LeaseException>();
        HasMessages.ShouldBeFalse();
        _time.Pause(TimeSpan.FromSeconds(1));

        (await b.Acquire(), await a.Acquire()).ShouldBe((true, false));
    }

    [Fact]
    public async Task A_hosted_lease_waits_out_a_dead_holder_before_its_first_attempt()
    {
        const string Prefix = "\"${odd}\\ #:";
        await using (var dead = _cluster[0].Node.CreateClient(options => options.Time = _time))
            await dead.AcquireLockAsync(Prefix + _name, TimeSpan.FromSeconds(1));
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddSingleton(_ => _cluster[0].Node.CreateClient()).AddAkka("shop", static akka => akka
            .WithKvStoreLease(static o => (o.KeyPrefix, o.HeartbeatInterval) = (Prefix, TimeSpan.FromSeconds(0.1)))
            .WithKvStoreLease(static o => o.LeaseOperationTimeout = TimeSpan.FromMinutes(1)));
        using var host = builder.Build();
        await host.StartAsync();
        var lease = LeaseProvider.Get(host.Services.GetRequiredService<ActorSystem>())
            .GetLease(_name, KvStoreLease.ConfigPath, "resolver");
        lease.Settings.LeaseConfig.GetString("key-prefix").ShouldBe(Prefix);

        await Eventually.AreTrueAsync(async () => !await _client.ExistsAsync(Prefix + _name), () => "the key remains");

        (await lease.Acquire()).ShouldBeTrue();
        await host.StopAsync();
    }

    [Fact]
    public async Task A_jump_of_the_nodes_clock_ends_a_plain_lock_but_no_lease()
    {
        await using var plain = _cluster[0].Node.CreateClient(static o => o.Consistency = KvConsistency.Linearizable);
        var before = (await plain.LockAsync(Key, TimeSpan.FromHours(1)))!.Value;
        (await _client.TryAcquireLockAsync(Key)).ShouldBeNull();
        await _cluster.AdvanceTimeAsync(TimeSpan.FromDays(1));
        (await Lease("a").Acquire()).ShouldBeTrue();
        var token = Lease("a").FencingToken!.Value;

        await _cluster.AdvanceTimeAsync(TimeSpan.FromDays(1));

        (await Lease("b").Acquire(), await plain.LockAsync(Key, TimeSpan.FromHours(1))).ShouldBe((false, null));
        await Lease("a").Release();
        token.ShouldBeInRange(before + 1, (await plain.LockAsync(Key, TimeSpan.FromHours(1)))!.Value - 1);
    }

    [Fact]
    public async Task Many_leases_share_one_connection_that_is_not_the_applications()
    {
        var before = (await _client.ExecuteAsync("CLIENT", "ID")).Integer;
        var leases = Enumerable.Range(0, 500).Select(shard => Lease("a", $"-{shard}"));

        (await Task.WhenAll(leases.Select(static lease => lease.Acquire()))).ShouldNotContain(false);

        var writer = (await _client.ExecuteAsync("CLIENT", "LIST")).ToString().Split('\n')
            .Where(static line => line.Contains("cmd=set", StringComparison.Ordinal)).ShouldHaveSingleItem();
        writer.ShouldNotStartWith($"id={before} ");
    }

    [Fact]
    public async Task Termination_finishes_releases_and_leaves_other_leases_to_time_out()
    {
        var (kept, released) = (Lease("a"), Lease("a", "-shard"));
        await Task.WhenAll(kept.Acquire(), released.Acquire());
        var release = released.Release();

        await Sys.Terminate();

        (release.IsCompleted, kept.CheckLease(), await _client.ExistsAsync(Key)).ShouldBe((true, false, true));
        await Assert.ThrowsAsync<LeaseException>(kept.Acquire);
    }

    [Fact]
    public async Task A_store_that_could_evict_the_lease_is_refused()
    {
        var lease = Lease("a");
        await _client.ExecuteAsync("CONFIG", "SET", "maxmemory-policy", "allkeys-lru");
        var error = await Record.ExceptionAsync(lease.Acquire);
        await _client.ExecuteAsync("CONFIG", "SET", "maxmemory-policy", "noeviction");

        error.ShouldBeOfType<LeaseException>().Message.ShouldContain("eviction policy");
        (await lease.Acquire()).ShouldBeTrue();
    }

    [Fact]
    public async Task A_full_store_grants_and_releases_leases()
    {
        var (a, b) = (Lease("a"), Lease("b"));
        await a.Acquire();
        var token = a.FencingToken.ShouldNotBeNull();
        await using var full = await FullStore.FillAsync(_client);

        (await b.Acquire(), await a.Release(), await b.Acquire()).ShouldBe((false, true, true));

        b.FencingToken.ShouldNotBeNull().ShouldBeGreaterThan(token);
    }

    [Fact]
    public async Task An_unreachable_store_is_a_timeout_and_a_missing_one_a_configuration_error()
    {
        using var port = new KvStore.Testing.Network.ReservedPort();
        using var system = ActorSystem.Create("plain", $$"""
            {{Hocon}}
            unreachable {
              lease-class = "{{typeof(KvStoreLease).AssemblyQualifiedName}}"
              connection-string = "127.0.0.1:{{port.Number}}"
              lease-operation-timeout = 20ms
            }
            """);
        var leases = LeaseProvider.Get(system);

        await Assert.ThrowsAsync<LeaseTimeoutException>(leases.GetLease(_name, "unreachable", "a").Acquire);
        Should.Throw<Exception>(() => leases.GetLease(_name, KvStoreLease.ConfigPath, "a"))
            .InnerException.ShouldBeOfType<ConfigurationException>();
    }

    protected override void AfterAll()
    {
        _client.Dispose();
        base.AfterAll();
    }

    private void Report(Exception reason) => TestActor.Tell(reason);

    private KvStoreLease Lease(string owner, string suffix = "") =>
        (KvStoreLease)LeaseProvider.Get(Sys).GetLease(_name + suffix, KvStoreLease.ConfigPath, owner);

    public sealed class Store : IAsyncLifetime
    {
        public KvTestCluster Cluster { get; private set; } = null!;

        public async Task InitializeAsync() => Cluster = await KvTestCluster.StartAsync(1);

        public async Task DisposeAsync() => await Cluster.DisposeAsync();
    }
}
