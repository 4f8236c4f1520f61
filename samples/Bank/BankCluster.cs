using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Cluster.Hosting.SBR;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Remote.Hosting;
using KvStore.AkkaCoordination;
using KvStore.AkkaPersistence;
using KvStore.Hosting;

namespace Bank;

/// <summary>The application's Akka cluster, whose journal, snapshots and leases are in the embedded store.</summary>
public static class BankCluster
{
    private const int Shards = 12;

    // Shorter than the defaults, so that you can watch a failover.
    private const string ResolverTimes = """
        akka.cluster.split-brain-resolver.stable-after = 8s
        akka.cluster.split-brain-resolver.lease-majority.release-after = 16s
        """;

    public static void Configure(AkkaConfigurationBuilder akka, IServiceProvider services)
    {
        var settings = services.GetRequiredService<IConfiguration>().GetSection("Bank");
        var lease = new KvStoreLeaseOption { HeartbeatTimeout = TimeSpan.FromSeconds(10) };
        var retry = TimeSpan.FromSeconds(1);
        var shards = new ShardOptions
        {
            StateStoreMode = StateStoreMode.DData,
            LeaseImplementation = lease,
            LeaseRetryInterval = retry,
        };

        akka.ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
            .WithKvStorePersistence()
            .WithKvStoreLease(lease)
            .WithRemoting(settings["Host"], settings.GetValue<int>("Port"))
            .WithClustering(new() { SplitBrainResolver = new LeaseMajorityOption { LeaseImplementation = lease } })
            .AddHocon(ResolverTimes, HoconAddMode.Prepend)
            .WithShardRegion<Account>(
                "accounts",
                name => Props.Create<Account>(name),
                HashCodeMessageExtractor.Create(Shards, message => (message as AccountCommand)?.Account),
                shards)
            .WithSingleton<StandingOrder>(
                "standing-order",
                (_, actors, _) => Props.Create<StandingOrder>(actors.Get<Account>()),
                new() { LeaseImplementation = lease, LeaseRetryInterval = retry },
                createProxyToo: false)
            .WithActors((system, _) => system.ActorOf<QuarantineWatcher>("quarantine-watcher"))
            .AddStartup(async (system, _) =>
            {
                // A first seed that starts in isolation would found a second cluster, so wait for the store's majority.
                var stopping = services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
                await services.GetRequiredService<KvNode>().WaitUntilReadyAsync(stopping);
                Cluster.Get(system).JoinSeedNodes(
                    settings["Seeds"]!.Split(',').Select(seed => Address.Parse($"akka.tcp://{system.Name}@{seed}")));
            });
    }
}
