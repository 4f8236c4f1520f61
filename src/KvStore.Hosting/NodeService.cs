using KvStore.Client;
using Microsoft.Extensions.Hosting;

namespace KvStore.Hosting;

/// <summary>Runs the node around all other hosted services. Its failure stops the application.</summary>
internal sealed class NodeService(KvNode node, IServiceProvider services, ServerClientMarker? serverClient = null)
    : BackgroundService, IHostedLifecycleService
{
    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        await node.OpenAsync(cancellationToken).ConfigureAwait(false);
        if (serverClient is not null)
        {
            node.Life.Store.System.Log.Warning("AddKvStoreClient has no effect, because the application's KvClient is "
                + "that of this node. Use AddKeyedKvStoreClient to reach other servers too");
        }
    }

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        await node.StopAsync(cancellationToken).ConfigureAwait(false);
        HostedNode.SetExitCodeIfFailed(node);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await node.Completion.WaitAsync(stoppingToken).ConfigureAwait(false);
        }
        catch (KvNodeException error)
        {
            HostedNode.OnFailed(node, error, services);
        }
    }
}
