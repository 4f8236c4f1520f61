using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Cluster.Hosting.SBR;
using Akka.Cluster.Sharding;
using Akka.Coordination;
using Akka.Hosting;
using Akka.Remote;
using Akka.Remote.Transport;
using KvStore.AkkaCoordination;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace KvStore.Hosting.Tests.Leases;

/// <summary>Locks and Akka's three users of a lease, on three nodes and in real time.</summary>
[Trait("Category", "Slow")]
public sealed class LeaseFaultTests : IAsyncLifetime
{
    private const string Hocon = """
        akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0, applied-adapters = [trttl] }
        akka.cluster.split-brain-resolver { stable-after = 5s, down-all-when-unstable = off }
        akka.coordinated-shutdown.exit-clr = off
        """;

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Retry = TimeSpan.FromMilliseconds(500);

    private readonly List<IHost> _hosts = [];
    private KvTestCluster _store = null!;

    // With this timeout, an isolated node answers NOQUORUM before a client takes it for silent.
    public async Task InitializeAsync() =>
        _store = await KvTestCluster.StartAsync(3, static node => node.Hocon = "kv.consistency.timeout = 2s");

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_hosts.Select(static host => host.StopAsync()));
        _hosts.ForEach(static host => host.Dispose());
        await _store.DisposeAsync();
    }

    [Fact]
    public async Task A_lock_survives_the_isolation_of_its_node_and_a_crash_of_the_leader()
    {
        var held = await _store.Client.AcquireLockAsync("job", 2 * Duration);
        async Task ExpectRenewalAsync()
        {
            var leader = await _store.GetLeaderAsync();
            (await leader.Client.TryAcquireLockAsync("job"), held.IsHeld).ShouldBe((null, true));
        }

        _store.Isolate(_store[0]);
        await ExpectRenewalAsync();
        await _store.HealAsync();
        await _store.CrashAsync(await _store.GetLeaderAsync());
        await ExpectRenewalAsync();
        await held.DisposeAsync();

        await using var next = await _store.Client.AcquireLockAsync("job");
        next.FencingToken.ShouldBeGreaterThan(held.FencingToken);
    }

    [Fact]
    public async Task In_a_split_brain_a_singleton_and_an_entity_stop_before_their_successors_start()
    {
        ConcurrentQueue<string> singleton = [], entity = [];
        var lease = new KvStoreLeaseOption();
        async Task<ActorSystem> StartAloneAsync(KvTestNode node)
        {
            var system = await StartAsync(node, seed: null, akka => akka
                .WithSingleton<Worker>(
                    "worker",
                    Props.Create<Worker>(singleton, node.Name),
                    new() { LeaseImplementation = lease, LeaseRetryInterval = Retry })
                .WithShardRegion<ShardRegion>(
                    "carts",
                    _ => Props.Create<Worker>(entity, node.Name),
                    HashCodeMessageExtractor.Create(1, static message => message as string),
                    new()
                    {
                        LeaseImplementation = lease,
                        LeaseRetryInterval = Retry,
                        StateStoreMode = StateStoreMode.DData,
                    }));
            ActorRegistry.For(system).Get<ShardRegion>().Tell("cart");
            return system;
        }
        await StartAloneAsync(_store[0]);
        await Eventually.Holds(() => !singleton.IsEmpty && !entity.IsEmpty);
        var second = await StartAloneAsync(_store[1]);

        _store.Isolate(_store[0]);
        await Eventually.Holds(() => singleton.Count >= 3 && entity.Count >= 3);

        singleton.ShouldBe(["n1 starts", "n1 stops", "n2 starts"]);
        entity.ShouldBe(singleton);
        var owner = Cluster.Get(second).SelfAddress.HostPort();
        foreach (var name in (string[])["shop-singleton-akka://shop/user/worker", "shop-shard-carts-0"])
            LeaseProvider.Get(second).GetLease(name, KvStoreLease.ConfigPath, owner).CheckLease().ShouldBeTrue(name);
    }

    [Fact]
    public async Task The_resolver_keeps_the_side_that_reaches_the_stores_majority_even_if_it_is_smaller()
    {
        var small = await StartAsync(_store[1], seed: null);
        var cluster = Cluster.Get(small);
        var large = await Task.WhenAll(
            StartAsync(_store[0], cluster.SelfAddress), StartAsync(_store[0], cluster.SelfAddress));
        await Eventually.Holds(() => large.Append(small).All(static system =>
            Cluster.Get(system).State.Members.Count(static member => member.Status == MemberStatus.Up) == 3));

        _store.Isolate(_store[0]);
        var transport = ((IRemoteActorRefProvider)((ExtendedActorSystem)small).Provider).Transport;
        foreach (var address in large.Select(static system => Cluster.Get(system).SelfAddress))
        {
            await transport.ManagementCommand(
                new SetThrottle(address, ThrottleTransportAdapter.Direction.Both, Blackhole.Instance));
        }

        await Eventually.Holds(() => large.All(static system => system.WhenTerminated.IsCompleted));
        await Eventually.Holds(() => cluster.State.Members.Count == 1);
        cluster.SelfMember.Status.ShouldBe(MemberStatus.Up);
    }

    private async Task<ActorSystem> StartAsync(
        KvTestNode node, Address? seed, Action<AkkaConfigurationBuilder>? configure = null)
    {
        var lease = new KvStoreLeaseOption { ConnectionString = node.ConnectionString, HeartbeatTimeout = Duration };
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddAkka("shop", akka =>
        {
            akka.WithKvStoreLease(lease)
                .WithClustering(new() { SplitBrainResolver = new LeaseMajorityOption { LeaseImplementation = lease } })
                .ConfigureLoggers(static loggers => loggers.ClearLoggers().AddLoggerFactory())
                .AddHocon(Hocon, HoconAddMode.Prepend);
            configure?.Invoke(akka);
        });
        var host = builder.Build();
        _hosts.Add(host);
        await host.StartAsync();
        var cluster = Cluster.Get(host.Services.GetRequiredService<ActorSystem>());
        await cluster.JoinAsync(seed ?? cluster.SelfAddress).WaitAsync(TimeSpan.FromSeconds(60));
        return cluster.System;
    }

    private sealed class Worker(ConcurrentQueue<string> events, string node) : ReceiveActor
    {
        protected override void PreStart() => events.Enqueue($"{node} starts");

        protected override void PostStop() => events.Enqueue($"{node} stops");
    }
}
