using Akka;
using Akka.Actor;
using Akka.DependencyInjection;
using KvStore.Client;
using KvStore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace KvStore.AkkaHosting;

/// <summary>The store of an actor system: a given client, the application's node, or a node that it owns.</summary>
internal sealed class SystemStore : IExtension
{
    private readonly ActorSystem _system;
    private readonly IServiceProvider _services;
    private readonly KvNode? _own;

    private SystemStore(ActorSystem system)
    {
        (_system, _services) = (system, ApplicationServices(system));
        var setup = system.Settings.Setup.Get<StoreSetup>().Value;
        if (setup.Client is null)
            Node = (setup.Configure is null ? _services.GetService<KvNode>() : null) ?? (_own = CreateNode(setup));
        Client = setup.Client ?? Node!.Client;
    }

    public KvNode? Node { get; }

    public KvClient Client { get; }

    public static SystemStore Of(ActorSystem system) => new Id().Apply(system);

    public static IServiceProvider ApplicationServices(ActorSystem system) =>
        system.Settings.Setup.Get<DependencyResolverSetup>().Value.DependencyResolver.GetService<IServiceProvider>();

    /// <summary>Starts the system's own node, unless an earlier actor's command has, and the actor.</summary>
    public async Task<IActorRef> StartActorAsync(string name)
    {
        if (_own is not null)
            await _own.OpenAsync(HostStopping).ConfigureAwait(false);
        var actor = _system.ActorOf(Props.Create<KvStoreActor>(Client), name);
        if (_own is not null)
            _ = StopTogetherAsync(_own, actor);
        return actor;
    }

    private CancellationToken HostStopping =>
        _services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? CancellationToken.None;

    private KvNode CreateNode(StoreSetup setup)
    {
        var options = new KvNodeOptions { LoggerFactory = _services.GetService<ILoggerFactory>() };
        if (_services.GetService<IConfiguration>() is { } configuration)
            options.Read(configuration.GetSection(KvNodeOptions.Section));
        setup.Configure?.Invoke(options);
        var node = HostedNode.Create(options, _services);
        var stopper = ((ExtendedActorSystem)_system).SystemActorOf(
            Props.Create<NodeStopper>(node, HostedNode.Limits(_services).ShutdownTimeout, HostStopping), "kvstore");
        if (!_system.Settings.CoordinatedShutdownTerminateActorSystem)
        {
            var shutdown = CoordinatedShutdown.Get(_system);
            shutdown.AddTask(CoordinatedShutdown.PhaseBeforeActorSystemTerminate, "kvstore", async () =>
            {
                _system.Stop(stopper);
                await stopper.WatchAsync().ConfigureAwait(false);
                return Done.Instance;
            });
        }
        return node;
    }

    private async Task StopTogetherAsync(KvNode node, IActorRef actor)
    {
        await Task.WhenAny(node.Completion, actor.WatchAsync()).ConfigureAwait(false);
        // While the system stops, other actors may still write.
        if (CoordinatedShutdown.Get(_system).ShutdownReason is not null)
            return;
        await node.StopAsync().ConfigureAwait(false);
        _system.Stop(actor);
    }

    private sealed class Id : ExtensionIdProvider<SystemStore>
    {
        public override SystemStore CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
