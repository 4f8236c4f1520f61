using Akka.Actor;
using Akka.DependencyInjection;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.Hosting.Tests.Lifetime;

public sealed class ActorSystemOrderTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_actor_registered_before_the_node_writes_as_it_starts_and_stops(bool addsNode)
    {
        using var apps = new TestApplications();
        using var host = apps.Build(services =>
        {
            services.AddKeyedSingleton("key", "writes").AddAkka("application", static akka => akka
                .WithActors(static async (system, _, resolver) => await system.ActorOf(resolver.Props<Writer>())
                    .Ask<ActorIdentity>(new Identify(0), TimeSpan.FromMinutes(1)))
                .WithKvStore());
            if (addsNode)
                services.AddKvStoreNode();
        });

        await host.StartAsync();
        await host.StopAsync();

        await using var node = await KvNode.StartAsync(new() { DataFolder = Path.Combine(apps.Root, "data") });
        (await node.Client.GetAsync("writes")).ToString().ShouldBe("2");
    }

    [Theory]
    [InlineData("on")]
    [InlineData("off")]
    public async Task The_own_node_serves_the_shutdown_phases_and_stops_before_the_process_may_exit(string terminates)
    {
        using var apps = new TestApplications();
        var hocon = "akka.coordinated-shutdown { run-by-actor-system-terminate = off, default-phase-timeout = 60s, "
            + $"terminate-actor-system = {terminates} }}";
        using var host = apps.Build(services =>
            services.AddAkka("application", akka => akka.AddHocon(hocon, HoconAddMode.Prepend).WithKvStore()));
        await host.StartAsync();
        var system = host.Services.GetRequiredService<ActorSystem>();
        var kv = DependencyResolver.For(system).Resolver.GetService<KvClient>();
        var shutdown = CoordinatedShutdown.Get(system);
        string[] phases =
            [CoordinatedShutdown.PhaseClusterShardingShutdownRegion, CoordinatedShutdown.PhaseClusterExiting];
        foreach (var phase in phases)
        {
            shutdown.AddTask(phase, "write", async () =>
            {
                await kv.IncrementAsync("writes");
                return Akka.Done.Instance;
            });
        }
        system.RegisterOnTermination(static () => { });

        var run = shutdown.Run(CoordinatedShutdown.ClrExitReason.Instance);
        await (terminates == "on" ? system.WhenTerminated : run);

        File.Open(Path.Combine(apps.Root, "data", "node", "LOCK"), FileMode.OpenOrCreate).Close();
        await using var node = await KvNode.StartAsync(new() { DataFolder = Path.Combine(apps.Root, "data") });
        (await node.Client.GetAsync("writes")).ToString().ShouldBe("2");
        await system.Terminate();
    }

    private sealed class Writer(KvClient kv, [FromKeyedServices("key")] string key) : ReceiveActor
    {
        protected override void PreStart() => kv.IncrementAsync(key).Wait();

        protected override void PostStop() => kv.IncrementAsync(key).Wait();
    }
}
