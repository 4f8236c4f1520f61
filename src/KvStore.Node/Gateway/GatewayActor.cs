using KvStore.Node.Clients;
using KvStore.Node.Observation;
using KvStore.Protocol.Resp;

namespace KvStore.Node.Gateway;

/// <summary>
/// Owns the gateway: binds it, says where it listens, ends connections that wait for too long, and drains it when the
/// node stops. The bytes of clients do not pass through here: connections Tell the store themselves.
/// </summary>
internal sealed class GatewayActor : UntypedActor, IWithTimers
{
    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan DrainPatience = TimeSpan.FromSeconds(3);
    // Nobody is answered any more by a store that has failed: clients are to find another node soon.
    private static readonly TimeSpan FailedPatience = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan PeersPatience = TimeSpan.FromSeconds(3);
    // Enough for short jobs. With the waits above, it stays within the 10 s that Docker gives a process to stop.
    private static readonly TimeSpan WorkersPatience = TimeSpan.FromSeconds(2);

    private readonly GatewayServer _server;
    private readonly ClientRegistry _clients;
    private readonly TimeProvider _time;
    private readonly NodeEndpoints _endpoints;
    private readonly IActorRef _store;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly List<IActorRef> _askers = [];
    private object? _outcome;

    public GatewayActor(
        GatewaySettings settings,
        RequestLimits limits,
        IActorRef store,
        ClientRegistry clients,
        TimeProvider time,
        NodeEndpoints endpoints)
    {
        _endpoints = endpoints;
        _store = store;
        _clients = clients;
        _time = time;
        _server = new GatewayServer(settings, limits, store, clients, time, _log);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        _ = _server.StartAsync().PipeTo(Self);
        Timers.StartPeriodicTimer(SweepConnections.Instance, SweepConnections.Instance, SweepInterval);
        var shutdown = CoordinatedShutdown.Get(Context.System);
        var (server, endpoints, store, clients, time) = (_server, _endpoints, _store, _clients, _time);
        shutdown.AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, "drain-workers", async () =>
        {
            if (shutdown.ShutdownReason is NodeFailed || !clients.Sessions.Any(static session => session.IsWorker))
                return Done.Instance;
            endpoints.IsDraining = true;
            await Task.Delay(WorkersPatience, time);
            return Done.Instance;
        });
        shutdown.AddTask(CoordinatedShutdown.PhaseServiceUnbind, "stop-gateway", async () =>
        {
            endpoints.IsStopping = true;
            using var patience = new CancellationTokenSource(
                shutdown.ShutdownReason is NodeFailed ? FailedPatience : DrainPatience);
            await server.StopAsync(patience.Token);
            return Done.Instance;
        });
        shutdown.AddTask(CoordinatedShutdown.PhaseServiceRequestsDone, "await-peers", async () =>
        {
            // A store that has failed answers nothing.
            if (shutdown.ShutdownReason is not NodeFailed)
                await Task.WhenAny(store.Ask<Done>(AwaitPeers.Instance, PeersPatience));
            return Done.Instance;
        });
    }

    protected override void PostStop() => _server.Abort();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case SweepConnections:
                _server.CheckTimeouts();
                _server.ReturnMemory();
                break;
            case GetGateway:
                _askers.Add(Sender);
                Answer();
                break;
            case GatewayBound bound:
                _endpoints.Local = _server.Local;
                _endpoints.Gateway = bound.EndPoint;
                _endpoints.Encrypted = bound.Encrypted;
                _log.Info("gateway listens on {0}", bound.EndPoint);
                if (bound.Encrypted is not null)
                    _log.Info("gateway listens on {0}, with TLS", bound.Encrypted);
                _outcome = bound;
                Answer();
                break;
            case Status.Failure failure:
                _outcome = failure;
                Answer();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Answer()
    {
        if (_outcome is null)
            return;
        foreach (var asker in _askers)
            asker.Tell(_outcome);
        _askers.Clear();
    }
}
