using Akka.Actor;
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

    private sealed class Writer(KvClient kv, [FromKeyedServices("key")] string key) : ReceiveActor
    {
        protected override void PreStart() => kv.IncrementAsync(key).Wait();

        protected override void PostStop() => kv.IncrementAsync(key).Wait();
    }
}
