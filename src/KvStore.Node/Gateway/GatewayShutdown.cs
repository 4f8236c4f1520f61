using KvStore.Node.Clients;
using KvStore.Node.Observation;

namespace KvStore.Node.Gateway;

/// <summary>
/// The steps of a planned stop, in an order that fails no request:
/// <list type="number">
/// <item>Workers finish their jobs, and Sentinel clients learn of the next leader. The ports are still open.</item>
/// <item>The ports close. Each connection is served until it is closed between two requests.</item>
/// <item>The node waits until its peers have its writes.</item>
/// </list>
/// </summary>
internal sealed class GatewayShutdown(
    CoordinatedShutdown shutdown, IActorRef gateway, GatewayEnvironment environment, NodeEndpoints endpoints)
{
    private static readonly TimeSpan HandoverPatience = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan DrainPatience = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan PeersPatience = TimeSpan.FromSeconds(3);

    // A store that has failed answers nobody, so its clients should find another node soon.
    private static readonly TimeSpan FailedPatience = TimeSpan.FromMilliseconds(200);

    private bool HasFailed => shutdown.ShutdownReason is NodeFailed;

    // A node that is being removed has already sent its clients away.
    private bool Serves => !HasFailed && !endpoints.IsStopping;

    /// <summary>Adds the steps to the node's shutdown.</summary>
    /// <param name="drained">Completes when the gateway has no connections left.</param>
    public void Add(Task drained)
    {
        endpoints.DrainWorkers = DrainWorkersAsync;
        shutdown.AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, "drain-workers", PrepareClientsAsync);
        shutdown.AddTask(CoordinatedShutdown.PhaseServiceUnbind, "stop-gateway", () => CloseAsync(drained));
        shutdown.AddTask(CoordinatedShutdown.PhaseServiceRequestsDone, "await-peers", AwaitPeersAsync);
    }

    private async Task<Done> PrepareClientsAsync()
    {
        await Task.WhenAll(DrainWorkersAsync(), HandOverAsync());
        return Done.Instance;
    }

    private async Task DrainWorkersAsync()
    {
        if (!Serves || endpoints.IsDraining || !environment.Clients.Sessions.Any(static session => session.IsWorker))
            return;
        endpoints.IsDraining = true;
        await UnlessOutOfTimeAsync(Task.Delay(NodeEndpoints.WorkersPatience, environment.Time));
    }

    // A Sentinel client reconnects to the master that it is told, and some try only once.
    private async Task HandOverAsync()
    {
        if (!Serves || environment.Settings.SentinelOffset == 0)
            return;
        endpoints.IsDraining = true;
        await UnlessOutOfTimeAsync(environment.Store.Ask<Done>(AwaitSuccessor.Instance, HandoverPatience));
    }

    private async Task<Done> CloseAsync(Task drained)
    {
        endpoints.IsClosing = Serves;
        endpoints.IsStopping = true;
        gateway.Tell(new StopGateway(HasFailed ? FailedPatience : DrainPatience), ActorRefs.NoSender);
        await UnlessOutOfTimeAsync(drained);
        endpoints.IsClosing = false;
        return Done.Instance;
    }

    private async Task<Done> AwaitPeersAsync()
    {
        if (!HasFailed)
            await UnlessOutOfTimeAsync(environment.Store.Ask<Done>(AwaitPeers.Instance, PeersPatience));
        return Done.Instance;
    }

    private Task<Task> UnlessOutOfTimeAsync(Task step) => Task.WhenAny(step, endpoints.OutOfTime.Task);
}
