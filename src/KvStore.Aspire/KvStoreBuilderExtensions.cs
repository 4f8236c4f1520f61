using System.Net;
using Aspire.Hosting.ApplicationModel;
using KvStore.Aspire;
using KvStore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace Aspire.Hosting;

/// <summary>Adds KvStore to an AppHost.</summary>
public static class KvStoreBuilderExtensions
{
    /// <summary>All nodes vote and share one process, so more would only be slower.</summary>
    private const int MaxNodes = 9;

    /// <summary>
    /// Adds a cluster that runs in the AppHost's process, on loopback. Its data is deleted when the AppHost stops. A
    /// published application gets the parameter <c>NAME-connection-string</c> instead.
    /// </summary>
    /// <remarks>
    /// The resource is healthy while a majority of the nodes runs and all running nodes are ready. The health check of
    /// Aspire's Redis client fails while any node is stopped; <c>DisableHealthChecks</c> turns it off. For Orleans, add
    /// <c>WithOrleansProviderType("Redis")</c>. The connection string never has a password.
    /// </remarks>
    /// <param name="builder">The AppHost.</param>
    /// <param name="name">Names the resource and its connection string. The nodes are <c>NAME-1</c> and so on.</param>
    /// <param name="nodes">Their number, from 1 to 9.</param>
    /// <param name="port">The first node's port for clients; the others count up. The default is free ports.</param>
    public static IResourceBuilder<KvStoreResource> AddKvStore(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, int nodes = 3, int? port = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (nodes is < 1 or > MaxNodes)
            throw new ArgumentOutOfRangeException(nameof(nodes), $"A cluster in an AppHost has 1 to {MaxNodes} nodes.");
        if (port < 1 || port > IPEndPoint.MaxPort - nodes + 1)
            throw new ArgumentOutOfRangeException(nameof(port), "Each node needs a port from 1 to 65535.");
        if (builder.ExecutionContext.IsPublishMode)
        {
            var parameter = builder.AddParameter($"{name}-connection-string", secret: true).Resource;
            return builder.AddResource(new KvStoreResource(name, ReferenceExpression.Create($"{parameter}")));
        }

        NodeResource[] all = [.. Enumerable.Range(0, nodes).Select(i => new NodeResource($"{name}-{i + 1}", port + i))];
        var addresses = string.Join(',', all.Select(static node => node.Address));
        var resource = new KvStoreResource(name, ReferenceExpression.Create($"{addresses}"));
        var cluster = builder.AddResource(resource).WithNodes(resource, all, "KvStore");
        foreach (var node in all)
            builder.AddResource(node).WithNodes(resource, [node], "KvStore node").WithParentRelationship(resource);
        builder.Services.TryAddSingleton<DashboardView>();
        builder.Services
            .AddKeyedSingleton(resource, (services, _) =>
                new ClusterRunner(resource, all, services.GetRequiredService<DashboardView>()))
            .AddSingleton<IHostedService>(services => RunnerOf(services, resource));
        return cluster.OnInitializeResource(async (_, start, cancellation) =>
        {
            var (events, services) = (start.Eventing, start.Services);
            await events.PublishAsync(new ConnectionStringAvailableEvent(resource, services), cancellation)
                .ConfigureAwait(false);
            if (resource.HasAnnotationOfType<ExplicitStartupAnnotation>())
                return;
            await events.PublishAsync(new BeforeResourceStartedEvent(resource, services), cancellation)
                .ConfigureAwait(false);
            await RunnerOf(services, resource).StartNodesAsync(all).ConfigureAwait(false);
        });
    }

    /// <summary>Keeps the data between runs. Move the folder aside before you lower the number of nodes.</summary>
    /// <param name="builder">The cluster.</param>
    /// <param name="path">Absolute, or relative to the AppHost's project. Each node has a subfolder.</param>
    public static IResourceBuilder<KvStoreResource> WithDataFolder(
        this IResourceBuilder<KvStoreResource> builder, string path)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        var folder = Path.GetFullPath(path, builder.ApplicationBuilder.AppHostDirectory);
        return builder.WithNodeOptions(options => options.DataFolder = folder);
    }

    /// <summary>Changes the options of each node, except for its name and addresses.</summary>
    public static IResourceBuilder<KvStoreResource> WithNodeOptions(
        this IResourceBuilder<KvStoreResource> builder, Action<KvNodeOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(configure);
        builder.Resource.Configure += configure;
        return builder;
    }

    private static ClusterRunner RunnerOf(IServiceProvider services, KvStoreResource cluster) =>
        services.GetRequiredKeyedService<ClusterRunner>(cluster);

    // The cluster and each of its nodes have the same health check and commands.
    private static IResourceBuilder<T> WithNodes<T>(
        this IResourceBuilder<T> builder, KvStoreResource cluster, NodeResource[] nodes, string type)
        where T : IResource
    {
        var check = $"{builder.Resource.Name}_check";
        builder.ApplicationBuilder.Services.AddHealthChecks().AddCheck(check, new NodesHealthCheck(nodes));
        var addresses = string.Join(',', nodes.Select(static node => node.Address));
        return builder.WithHealthCheck(check).WithIconName("Database")
            .WithInitialState(new()
            {
                ResourceType = type,
                State = KnownResourceStates.NotStarted,
                Properties = [new(CustomResourceKnownProperties.Source, addresses)],
            })
            .WithCommand(KnownResourceCommands.StartCommand, "Start", StartAsync, Button("Play", isForRunning: false))
            .WithCommand(KnownResourceCommands.StopCommand, "Stop", StopAsync, Button("Stop", isForRunning: true));

        async Task<ExecuteCommandResult> StartAsync(ExecuteCommandContext context) =>
            await RunnerOf(context.Services, cluster).StartNodesAsync(nodes).ConfigureAwait(false) is { } cause
                ? CommandResults.Failure(cause)
                : CommandResults.Success();

        async Task<ExecuteCommandResult> StopAsync(ExecuteCommandContext context)
        {
            await RunnerOf(context.Services, cluster).StopNodesAsync(nodes).ConfigureAwait(false);
            return CommandResults.Success();
        }

        CommandOptions Button(string icon, bool isForRunning) => new()
        {
            IconName = icon,
            IconVariant = IconVariant.Filled,
            IsHighlighted = true,
            UpdateState = _ => Array.Exists(nodes, node => (node.Running is not null) == isForRunning)
                ? ResourceCommandState.Enabled
                : ResourceCommandState.Hidden,
        };
    }
}
