using KvStore.Client;
using KvStore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds an embedded node to an application.</summary>
public static class KvNodeServices
{
    /// <summary>
    /// Adds a <see cref="KvNode"/> that starts before the application's hosted services and stops after them, its
    /// <see cref="KvClient"/>, and the health check <c>kvstore-node</c>. An earlier command starts the node too.
    /// </summary>
    /// <remarks>
    /// The host's <c>StartupTimeout</c> and <c>ShutdownTimeout</c> apply. Relative paths start at the content root,
    /// unless they exist in the working directory. A failure of the node stops the application with exit code 1. After
    /// <c>kv cluster leave</c> or <c>remove</c>, the application continues, but is unhealthy and its commands fail;
    /// await <see cref="KvNode.Completion"/> to stop it too. The node's client replaces that of
    /// <c>AddKvStoreClient</c>, so use <c>AddKeyedKvStoreClient</c> for other servers.
    /// </remarks>
    /// <param name="builder">Its configuration's section <c>KvStore</c> has the options.</param>
    /// <param name="configure">Changes the options after they were read.</param>
    public static IHostApplicationBuilder AddKvStoreNode(
        this IHostApplicationBuilder builder, Action<KvNodeOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddKvStoreNode(builder.Configuration.GetSection(KvNodeOptions.Section), configure);
        return builder;
    }

    /// <summary>Adds a node as the other overload does. A second call only changes the options.</summary>
    /// <param name="services">The services.</param>
    /// <param name="section">Has the properties of <see cref="KvNodeOptions"/>, and no other keys.</param>
    /// <param name="configure">Changes the options after they were read.</param>
    public static IServiceCollection AddKvStoreNode(
        this IServiceCollection services, IConfiguration? section = null, Action<KvNodeOptions>? configure = null)
    {
        var isFirst = !services.Any(static service => service.ServiceType == typeof(KvNode));
        // All sections come first, so that a second call does not undo the first one's delegate.
        if (section is not null)
            services.Configure<KvNodeOptions>(options => options.Read(section));
        services.PostConfigure<KvNodeOptions>(options => configure?.Invoke(options));
        if (!isFirst)
            return services;
        services.AddSingleton(static provider =>
            HostedNode.Create(provider.GetRequiredService<IOptions<KvNodeOptions>>().Value, provider));
        services.AddSingleton(static provider => provider.GetRequiredService<KvNode>().Client);
        services.AddHostedService<NodeService>().AddHealthChecks().AddCheck<NodeHealthCheck>("kvstore-node");
        return services;
    }
}
