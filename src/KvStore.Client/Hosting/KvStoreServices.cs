using KvStore.Client;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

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
        this IServiceCollection services, string endpoints, Action<KvClientOptions>? configure = null) =>
        AddClient(services, ClientFactory(KvClientOptions.Parse(endpoints), configure));

    /// <summary>Adds one <see cref="KvClient"/> whose options are in the application's configuration.</summary>
    /// <param name="services">The services.</param>
    /// <param name="section">
    /// A connection string, or a section with <c>Endpoints</c> and the options of a connection string.
    /// </param>
    /// <exception cref="FormatException">It has no endpoint, a wrong value or an unknown option.</exception>
    public static IServiceCollection AddKvStoreClient(this IServiceCollection services, IConfigurationSection section)
    {
        ArgumentNullException.ThrowIfNull(section);
        return AddClient(services, ClientFactory(OptionsOf(section), configure: null));
    }

    /// <summary>Adds another <see cref="KvClient"/>, which is injected with <c>[FromKeyedServices(key)]</c>.</summary>
    /// <param name="services">The services.</param>
    /// <param name="key">The service key.</param>
    /// <param name="endpoints">As for <c>AddKvStoreClient</c>.</param>
    /// <param name="configure">Changes the other options.</param>
    /// <exception cref="FormatException">The endpoints are invalid.</exception>
    public static IServiceCollection AddKeyedKvStoreClient(
        this IServiceCollection services, object key, string endpoints, Action<KvClientOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(key);
        var create = ClientFactory(KvClientOptions.Parse(endpoints), configure);
        return services.AddKeyedSingleton(key, (provider, _) => create(provider));
    }

    /// <summary>
    /// Adds a distributed cache in KvStore, which HybridCache and the sessions of ASP.NET Core use too. It needs
    /// <c>AddKvStoreClient</c>.
    /// </summary>
    /// <param name="services">The services.</param>
    /// <param name="prefix">
    /// The start of its keys. With the <c>InstanceName</c> of Microsoft's Redis cache, the two share their entries.
    /// </param>
    public static IServiceCollection AddKvStoreCache(this IServiceCollection services, string prefix = "cache:")
    {
        ArgumentNullException.ThrowIfNull(services);
        return services.AddSingleton<IDistributedCache>(
            provider => new KvStoreCache(provider.GetRequiredService<KvClient>(), prefix));
    }

    /// <summary>Adds a check that a node serves this application. It needs <c>AddKvStoreClient</c>.</summary>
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

    private static IServiceCollection AddClient(IServiceCollection services, Func<IServiceProvider, KvClient> create)
    {
        services.TryAddSingleton(create);
        services.TryAddSingleton(new ServerClientMarker());
        return services;
    }

    private static KvClientOptions OptionsOf(IConfigurationSection section)
    {
        var (endpoints, named) = (section.GetSection("Endpoints"), new NamedOptions());
        foreach (var option in section.GetChildren().Where(child => !child.Key.Is(endpoints.Key)))
            named.Add(option.Key, option.Value ?? "");
        var list = string.Join(',', endpoints.GetChildren().Select(static endpoint => endpoint.Value));
        return ConnectionString.Parse(section.Value ?? endpoints.Value ?? list, named);
    }

    // The caller has parsed the options, so that a mistake fails the registration, not the first use.
    private static Func<IServiceProvider, KvClient> ClientFactory(
        KvClientOptions options, Action<KvClientOptions>? configure)
    {
        configure?.Invoke(options);
        return provider =>
        {
            options.Logger ??= provider.GetService<ILogger<KvClient>>();
            return new KvClient(options);
        };
    }
}
