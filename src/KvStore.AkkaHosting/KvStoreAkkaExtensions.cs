using KvStore.AkkaHosting;
using KvStore.Client;
using KvStore.Hosting;

namespace Akka.Hosting;

/// <summary>Adds the <see cref="KvStoreActor"/> to an application's actor system and its registry.</summary>
public static class KvStoreAkkaExtensions
{
    private const string ActorName = "kvstore";

    /// <summary>
    /// Starts a node for the actor, and stops it with that actor or with the actor system. The node has a cluster of
    /// its own, so its end leaves the actor system running. The system's <c>DependencyResolver</c> provides the
    /// <see cref="KvNode"/> and its <see cref="KvClient"/>; other services need <c>AddKvStoreNode</c> for that.
    /// </summary>
    /// <remarks>
    /// The node stops after the user's actors. The host and <c>exit-clr</c> wait for that only until the timeout of
    /// Akka's phase <c>actor-system-terminate</c>, 10 s by default.
    /// </remarks>
    /// <param name="builder">The application's.</param>
    /// <param name="configure">
    /// Changes the options of the section <c>KvStore</c>. Without it, a node of <c>AddKvStoreNode</c> is used instead.
    /// </param>
    public static AkkaConfigurationBuilder WithKvStore(
        this AkkaConfigurationBuilder builder, Action<KvNodeOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.WithStore(new StoreSetup(configure, client: null));
    }

    /// <summary>Adds the actor for a client: that of a test cluster or a server.</summary>
    /// <param name="builder">The application's.</param>
    /// <param name="client">It remains the caller's.</param>
    public static AkkaConfigurationBuilder WithKvStore(this AkkaConfigurationBuilder builder, KvClient client)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(client);
        return builder.WithStore(new StoreSetup(configure: null, client));
    }

    private static AkkaConfigurationBuilder WithStore(this AkkaConfigurationBuilder builder, StoreSetup setup) =>
        builder.AddSetup(setup).WithExtension<ActorServices.Extension>().WithActors(static async (system, registry) =>
            registry.Register<KvStoreActor>(
                await SystemStore.Of(system).StartActorAsync(ActorName).ConfigureAwait(false)));
}
