using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace KvStore.Hosting;

/// <summary>Applies the conventions of a .NET host to a node.</summary>
internal static partial class HostedNode
{
    /// <summary>Creates a node, not yet started, with the host's logging, content root and start limit.</summary>
    public static KvNode Create(KvNodeOptions options, IServiceProvider services)
    {
        options.LoggerFactory ??= services.GetService<ILoggerFactory>();
        options.ContentRoot =
            services.GetService<IHostEnvironment>()?.ContentRootPath is { Length: > 0 } root ? root : null;
        options.StartupTimeout = Limits(services).StartupTimeout;
        return new KvNode(options);
    }

    public static HostOptions Limits(IServiceProvider services) =>
        services.GetService<IOptions<HostOptions>>()?.Value ?? new();

    /// <summary>
    /// Treats a failure as a host treats that of a background service. It is not thrown, because the host would throw
    /// it again when it stops, and the process would crash instead of exiting with 1.
    /// </summary>
    public static void OnFailed(KvNode node, KvNodeException error, IServiceProvider services)
    {
        SetExitCodeIfFailed(node);
        if (services.GetService<ILogger<KvNode>>() is { } logger)
            LogFailure(logger, error);
        if (Limits(services).BackgroundServiceExceptionBehavior == BackgroundServiceExceptionBehavior.StopHost)
            services.GetService<IHostApplicationLifetime>()?.StopApplication();
    }

    /// <summary>A host exits with 0 after a service has failed, and a supervisor would not restart it.</summary>
    public static void SetExitCodeIfFailed(KvNode node)
    {
        if (node.Completion.IsFaulted && Environment.ExitCode == 0)
            Environment.ExitCode = 1;
    }

    [LoggerMessage(Microsoft.Extensions.Logging.LogLevel.Error, "the KvStore node has failed")]
    private static partial void LogFailure(ILogger logger, Exception error);
}
