using Akka.Actor;
using Akka.Configuration;
using Akka.DependencyInjection;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using KvStore.AkkaPersistence;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using static KvStore.Hosting.Tests.Journal.JournalKit;

namespace KvStore.Hosting.Tests.Journal;

[Collection(nameof(JournalCluster))]
public sealed class JournalHostingSpecs(JournalCluster shared)
{
    private readonly KvClient _kv = shared.Cluster[0].Client;

    [Theory]
    [InlineData(null)]
    [InlineData("\"shöp\"\\${x}:")]
    public async Task An_actor_recovers_and_is_queried_through_its_event_adapter(string? prefix)
    {
        using var host = Build(akka => akka.WithKvStorePersistence(
            prefix is null ? null : shared.Cluster.ConnectionString,
            prefix,
            static journal => journal.AddEventAdapter<Adapter>("adapter", [typeof(string)])));
        await host.StartAsync();
        var system = host.Services.GetRequiredService<ActorSystem>();

        (await system.ActorOf<Notes>().Ask<string>("a", Patience)).ShouldBe("a");
        (await system.ActorOf<Notes>().Ask<string>("b", Patience)).ShouldBe("a@v2b");
        var first = await system.ReadJournalFor<KvStoreReadJournal>(KvStoreReadJournal.Identifier)
            .CurrentEventsByTag("note").RunWith(Sink.First<EventEnvelope>(), system.Materializer());
        first.Event.ShouldBe("a@v2");
        (await _kv.ExistsAsync((prefix ?? "akka:") + "ids")).ShouldBeTrue();
        await host.StopAsync();
    }

    [Fact]
    public async Task A_store_that_could_evict_events_is_refused()
    {
        using var host = Build(static akka => akka.WithKvStorePersistence());
        using var kit = new JournalKit(_kv, "evicting:");
        await _kv.ExecuteAsync("CONFIG", "SET", "maxmemory-policy", "allkeys-lru");
        try
        {
            (await kit.TryWriteAsync(Atomic("a", "w", 1, "x"))).ShouldContain("kv.limits.eviction");
            await Should.ThrowAsync<ConfigurationException>(() => host.StartAsync());
            await _kv.ExecuteAsync("CONFIG", "SET", "maxmemory-policy", "volatile-lru");
            await kit.WriteAsync("a", 1, "x");
        }
        finally
        {
            await _kv.ExecuteAsync("CONFIG", "SET", "maxmemory-policy", "noeviction");
            await host.StopAsync();
        }
    }

    [Fact]
    public async Task A_store_that_is_not_durable_causes_a_warning()
    {
        await using var node = await KvNode.StartAsync(new() { InMemory = true });
        using var kit = new JournalKit(node.Client, "akka:");
        await kit.EventFilter.Warning(contains: "not durable").ExpectOneAsync(() => kit.WriteAsync("a", 1, "x"));
    }

    [Fact]
    public async Task The_client_comes_from_a_resolver_that_an_extension_has_replaced()
    {
        await using var node = await KvNode.StartAsync(new() { InMemory = true });
        await using var services = new ServiceCollection().AddSingleton(node.Client).BuildServiceProvider();
        using var kit = new JournalKit(_kv, "resolver:");
        kit.Sys.RegisterExtension(new Resolver(services));

        await kit.WriteAsync("a", 1, "x");
        (await node.Client.ExistsAsync("resolver:ids")).ShouldBeTrue();
    }

    private IHost Build(Action<AkkaConfigurationBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddSingleton(_kv).AddAkka("notes", configure);
        return builder.Build();
    }

    private sealed class Resolver(IServiceProvider services) : ExtensionIdProvider<DependencyResolver>
    {
        public override DependencyResolver CreateExtension(ExtendedActorSystem system) =>
            new(new ServiceProviderDependencyResolver(services));
    }

    private sealed class Notes : ReceivePersistentActor
    {
        private string _text = "";

        public Notes()
        {
            Recover<string>(note => _text += note);
            Command<string>(note => Persist(note, _ => Sender.Tell(_text += note)));
        }

        public override string PersistenceId => "notes";
    }

    private sealed class Adapter : IEventAdapter
    {
        public string Manifest(object evt) => "v2";

        public object ToJournal(object evt) => Tag(evt, "note");

        public IEventSequence FromJournal(object evt, string manifest) => EventSequence.Single($"{evt}@{manifest}");
    }
}
