using Akka.Actor;
using Akka.DependencyInjection;
using KvStore.Client;
using KvStore.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.AkkaHosting;

/// <summary>
/// The application's services, plus the system's <see cref="KvClient"/> and <see cref="KvNode"/> if they have none.
/// <c>WithKvStore</c> cannot register those, because Akka.Hosting calls it after the container is built.
/// </summary>
internal sealed class ActorServices(IServiceProvider application, ActorSystem system) : IKeyedServiceProvider
{
    public object? GetService(Type serviceType) => application.GetService(serviceType)
        ?? (serviceType == typeof(KvClient) ? SystemStore.Of(system).Client
            : serviceType == typeof(KvNode) ? (object?)SystemStore.Of(system).Node
            : null);

    public object? GetKeyedService(Type serviceType, object? serviceKey) =>
        application.GetKeyedService(serviceType, serviceKey);

    public object GetRequiredKeyedService(Type serviceType, object? serviceKey) =>
        application.GetRequiredKeyedService(serviceType, serviceKey);

    /// <summary>Makes these the services of <see cref="DependencyResolver.For"/>, as the system starts.</summary>
    internal sealed class Extension : ExtensionIdProvider<DependencyResolver>
    {
        public override DependencyResolver CreateExtension(ExtendedActorSystem system) => new(
            new ServiceProviderDependencyResolver(new ActorServices(SystemStore.ApplicationServices(system), system)));
    }
}
