using System.Globalization;
using KvStore.Engine;
using KvStore.Node.Observation;

namespace KvStore.Node.Gateway;

/// <summary>
/// Listens for clients, and supervises a <see cref="ConnectionActor"/> for each, named by its client id. It has them
/// check their timeouts, and drains them when the node stops.
/// </summary>
internal sealed class GatewayActor : UntypedActor, IWithTimers
{
    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private readonly GatewayEnvironment _environment;
    private readonly NodeEndpoints _endpoints;
    private readonly ClientListener _listener;
    private readonly ILoggingAdapter _log = ActorEngine.GetLogger(Context);
    private readonly Dictionary<IActorRef, IClientTransport> _connections = [];
    private readonly InputBurst _burst = new();
    private readonly TaskCompletionSource<Done> _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private object _bound = null!;
    private long? _warnedOfHttpAt;

    public GatewayActor(GatewayEnvironment environment, NodeEndpoints endpoints)
    {
        (_environment, _endpoints) = (environment, endpoints);
        _listener = new ClientListener(Self, environment, _log);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        var self = Self;
        _environment.Clients.CloseWith(id => self.Tell(new KillClient(id), ActorRefs.NoSender));
        _bound = Bind();
        Timers.StartPeriodicTimer(CheckTimeouts.Instance, CheckTimeouts.Instance, SweepInterval);
        var shutdown = new GatewayShutdown(CoordinatedShutdown.Get(Context.System), self, _environment, _endpoints);
        shutdown.Add(_drained.Task);
    }

    protected override void PostStop()
    {
        _listener.Dispose();
        _drained.TrySetResult(Done.Instance);
    }

    // A restarted connection would have lost its place in the client's bytes.
    protected override SupervisorStrategy SupervisorStrategy() =>
        new OneForOneStrategy(static _ => Directive.Stop, loggingEnabled: true);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ClientConnected client:
                var connection = Context.ActorOf(Props.Create<ConnectionActor>(client, _environment), Name(client.Id));
                _connections.Add(Context.Watch(connection), client.Transport);
                _listener.Claim(client.Id);
                if (_log.IsDebugEnabled)
                    _log.Debug("client {0}", $"{client.Id} connected from {client.Address}");
                break;
            case Terminated terminated:
                _connections.Remove(terminated.ActorRef);
                _log.Debug("client {0} disconnected", terminated.ActorRef.Path.Name);
                break;
            case KillClient kill:
                Context.Child(Name(kill.Id)).Tell(kill);
                break;
            case SpokeHttp http:
                WarnOfHttp(http.Address);
                break;
            case CheckTimeouts:
                Sweep();
                break;
            case GetGateway:
                Sender.Tell(_bound);
                break;
            case StopGateway stop:
                _listener.Unbind();
                Timers.StartPeriodicTimer(Drain.Instance, Drain.Instance, ConnectionActor.BurstGap);
                Timers.StartSingleTimer(DrainTimedOut.Instance, DrainTimedOut.Instance, stop.Patience);
                DrainConnections();
                break;
            case Drain:
                DrainConnections();
                break;
            case DrainTimedOut:
                Timers.Cancel(Drain.Instance);
                TellAll(Disconnected.Instance);
                _drained.TrySetResult(Done.Instance);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private static string Name(long id) => id.ToString(CultureInfo.InvariantCulture);

    private object Bind()
    {
        try
        {
            var bound = _listener.Bind();
            _endpoints.Local = new LocalGateway(_environment, _listener);
            (_endpoints.Gateway, _endpoints.Encrypted) = (bound.EndPoint, bound.Encrypted);
            if (bound.EndPoint is not null)
                _log.Info("gateway listens on {0}", bound.EndPoint);
            if (bound.Encrypted is not null)
                _log.Info("gateway listens on {0}, with TLS", bound.Encrypted);
            _endpoints.UnixSocket = _environment.Settings.UnixSocket?.Path;
            if (_endpoints.UnixSocket is { } path)
                _log.Info("gateway listens on the Unix socket {0}", path);
            return bound;
        }
        catch (IOException error)
        {
            _listener.Unbind();
            return new Status.Failure(error);
        }
    }

    private void Sweep()
    {
        // Thousands of idle connections get no message unless one of them can time out.
        var limitsIdling = _environment.Clients.IdleTimeout > TimeSpan.Zero;
        foreach (var (connection, transport) in _connections)
        {
            if (limitsIdling || transport.IsStalled)
                connection.Tell(CheckTimeouts.Instance);
        }
        if (_environment.Clients.Memory.Requests.Waiting > 0)
            TellAll(CheckProgress.Instance);
        // Gives the system back what a burst of large requests has taken.
        if (_environment.Settings.CollectsAfterBursts
            && _burst.HasEnded(_environment.Clients.TakePeakInputBytes(), ProcessHeap.Current.SizeBytes))
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
    }

    private void DrainConnections()
    {
        TellAll(Drain.Instance);
        if (_connections.Count == 0)
            _drained.TrySetResult(Done.Instance);
    }

    private void TellAll(object message)
    {
        foreach (var connection in _connections.Keys)
            connection.Tell(message);
    }

    // A page can open as many connections as it likes, and must not fill the log.
    private void WarnOfHttp(string address)
    {
        if (_warnedOfHttpAt is { } last && _environment.Time.GetElapsedTime(last) < WarningInterval)
            return;
        _warnedOfHttpAt = _environment.Time.GetTimestamp();
        _log.Warning(
            "closed the connection from {0}: it sent an HTTP request, possibly a cross-protocol attack", address);
    }
}
