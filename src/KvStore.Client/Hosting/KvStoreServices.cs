using KvStore.Client;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds KvStore to the services of an application.</summary>
public static class KvStoreServices
{
    /// <summary>Adds one <see cref="KvClient"/> for the whole application.</summary>
    /// <param name="services">The services.</param>
    /// <param name="endpoints">Nodes, separated by commas: <c>10.0.0.1:6100, 10.0.0.2:6100</c>.</param>
    /// <param name="configure">Changes the other options.</param>
    /// <exception cref="FormatException">The endpoints are none.</exception>
    public static IServiceCollection AddKvStoreClient(
        this IServiceCollection services, string endpoints, Action<KvClientOptions>? configure = null)
    {
        services.TryAddSingleton(ClientFactory(endpoints, configure));
        services.TryAddSingleton(new ServerClientMarker());
        return services;
    }

    /// <summary>Adds another <see cref="KvClient"/>, which is injected with <c>[FromKeyedServices(key)]</c>.</summary>
    /// <param name="services">The services.</param>
    /// <param name="key">The service key.</param>
    /// <param name="endpoints">As for <see cref="AddKvStoreClient"/>.</param>
    /// <param name="configure">Changes the other options.</param>
    /// <exception cref="FormatException">The endpoints are invalid.</exception>
    public static IServiceCollection AddKeyedKvStoreClient(
        this IServiceCollection services, object key, string endpoints, Action<KvClientOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(key);
        var create = ClientFactory(endpoints, configure);
        return services.AddKeyedSingleton(key, (provider, _) => create(provider));
    }

    /// <summary>
    /// Adds a distributed cache in KvStore, which HybridCache and the sessions of ASP.NET Core use too. It needs
    /// <see cref="AddKvStoreClient"/>.
    /// </summary>
    /// <param name="services">The services.</param>
    /// <param name="prefix">What its keys begin with, so that they meet no others.</param>
    public static IServiceCollection AddKvStoreCache(this IServiceCollection services, string prefix = "cache:")
    {
        ArgumentNullException.ThrowIfNull(services);
        return services.AddSingleton<IDistributedCache>(
            provider => new KvStoreCache(provider.GetRequiredService<KvClient>(), prefix));
    }

    /// <summary>Adds a check that a node serves this application. It needs <see cref="AddKvStoreClient"/>.</summary>
    /// <param name="checks">The checks.</param>
    /// <param name="name">What reports call it.</param>
    /// <param name="failureStatus">What it means that no node serves; unhealthy unless it is given.</param>
    /// <param name="tags">By which an application chooses among its checks.</param>
    public static IHealthChecksBuilder AddKvStoreHealthCheck(
        this IHealthChecksBuilder checks,
        string name = "kvstore",
        HealthStatus? failureStatus = null,
        IEnumerable<string>? tags = null)
    {
        ArgumentNullException.ThrowIfNull(checks);
        return checks.Add(new HealthCheckRegistration(
            name, provider => new KvStoreHealthCheck(provider.GetRequiredService<KvClient>()), failureStatus, tags));
    }

    // A malformed string fails the registration, not the first use.
    private static Func<IServiceProvider, KvClient> ClientFactory(string endpoints, Action<KvClientOptions>? configure)
    {
        var options = KvClientOptions.Parse(endpoints);
        configure?.Invoke(options);
        return _ => new KvClient(options);
    }
}
