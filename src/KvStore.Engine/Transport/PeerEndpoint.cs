using Akka.Actor.Setup;
using Akka.Remote.Transport;
using KvStore.Engine.Wire;
using KvStore.Loop;

namespace KvStore.Engine.Transport;

/// <summary>
/// A node's end of the network between nodes: its port, and the associations made through it. It outlives the actor
/// systems that use it one after another, so the port stays bound between two memberships. Any thread.
/// </summary>
internal sealed class PeerEndpoint : Setup, IDisposable
{
    /// <summary>An outside message describes one cluster.</summary>
    private const int MaxOutsideBytes = 64 * 1024;

    private readonly PeerListener _listener;
    private readonly PeerDialer _dialer;
    private readonly CancellationTokenSource _closing = new();
    private readonly Lock _gate = new();
    private readonly HashSet<PeerAssociation> _running = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<PeerIdentity, PeerAssociation> _inbound = [];
    private readonly Dictionary<Address, PeerAssociation> _outbound = [];
    private TaskCompletionSource<IAssociationEventListener> _akka = NewAkkaSource();
    private bool _isAttached;
    private volatile ExtendedActorSystem? _system;

    /// <summary>Binds the port, and starts to accept connections.</summary>
    /// <exception cref="System.Net.Sockets.SocketException">The host or port can't be bound.</exception>
    public PeerEndpoint(TransportContext context, PollLoop? storeLoop)
    {
        Context = context;
        Backlog = new AssociationBacklog(context.MaxQueuedBytes);
        Loop = new ControlLoop(usesEpoll: storeLoop is not null, e => context.WarnOfCaller("a peer", e.Message));
        _listener = new PeerListener(context, Loop, storeLoop);
        _dialer = new PeerDialer(Address, context);
        // A transport's addresses lack the "akka." of the protocol above it.
        TransportAddress = Address.WithProtocol(Address.Protocol["akka.".Length..]);
        _listener.Start(ServeAsync);
    }

    public TransportContext Context { get; }

    public ControlLoop Loop { get; }

    public AssociationBacklog Backlog { get; }

    /// <summary>The node's address, as seed nodes name it.</summary>
    public Address Address => _listener.Address;

    public Address TransportAddress { get; }

    /// <summary>Differs from the port of <see cref="Address"/> where <c>public-port</c> is set.</summary>
    public int BoundPort => _listener.BoundPort;

    /// <summary>Receives the sender and the content of each outside message.</summary>
    public Action<Address, byte[]>? OnOutside { get; set; }

    /// <summary>Receives the sender and the content of each Direct frame, and must copy what it keeps.</summary>
    public Action<Address, ReadOnlySpan<byte>>? OnDirect { get; set; }

    /// <summary>Receives the address of a peer that has closed its <see cref="Lifeline"/> and its port.</summary>
    public Action<Address>? OnStopped { get; set; }

    /// <summary>Gives the endpoint to the next actor system, even if the previous one has not detached.</summary>
    /// <param name="system">Gets the store's messages at once; null to leave them to Akka.Remote.</param>
    /// <returns>Where that system registers for inbound associations. It names the system in other calls.</returns>
    public TaskCompletionSource<IAssociationEventListener> Attach(ExtendedActorSystem? system = null)
    {
        lock (_gate)
        {
            if (_isAttached)
                _ = DetachAsync(_akka);
            (_isAttached, _system) = (true, system);
            return _akka;
        }
    }

    /// <summary>Opens an association.</summary>
    /// <exception cref="IOException">The peer can't be reached, or refuses this node.</exception>
    public Task<AssociationHandle> AssociateAsync(Address remote, TaskCompletionSource<IAssociationEventListener> akka)
    {
        var attempt = Backlog.Begin();
        return Loop.RunAsync<AssociationHandle>(async () =>
        {
            try
            {
                var opened = await _dialer.OpenAsync(remote.WithProtocol(Address.Protocol), attempt.Token);
                var association = new PeerAssociation(
                    TransportAddress, remote, opened.Control, Context, isInbound: false);
                _ = Loop.RunAsync(() => Task.WhenAll(
                    RunOutboundAsync(association, akka, opened), attempt.EndWithAsync(association)));
                return association;
            }
            catch
            {
                attempt.Dispose();
                throw;
            }
        });
    }

    /// <summary>Ends the associations of an actor system; the next one may attach at once.</summary>
    public Task DetachAsync(TaskCompletionSource<IAssociationEventListener> akka)
    {
        lock (_gate)
        {
            // Akka stops waiting for a slow shutdown, which may then come after the next system has attached.
            if (akka != _akka)
                return Task.CompletedTask;
            (_akka, _isAttached, _system) = (NewAkkaSource(), false, null);
            foreach (var association in _running)
                association.Close();
            return Task.WhenAll(_running.Select(static association => association.Ended));
        }
    }

    /// <summary>Whether a node has sent anything that recently. A connection outlives a cut network.</summary>
    public bool HasHeard(Address peer, TimeSpan within)
    {
        lock (_gate)
            return _inbound.Any(call => call.Key.Address == peer && call.Value.Silence < within);
    }

    /// <summary>Sends a Direct frame, which may be lost; false without an open association.</summary>
    public bool TrySendDirect(Address to, byte[] content)
    {
        PeerAssociation? association;
        lock (_gate)
            association = _outbound.GetValueOrDefault(to);
        return content.Length <= Context.MaxMessageBytes && association?.TrySendDirect(content) == true;
    }

    /// <summary>Sends a message to a node that need not be in this cluster. It may be lost.</summary>
    public void TellOutside(Address to, byte[] content) =>
        _ = Loop.RunAsync(() => _dialer.TellOutsideAsync(to, content, _closing.Token));

    public void Dispose()
    {
        _closing.Cancel();
        _listener.Dispose();
        lock (_gate)
            _ = DetachAsync(_akka);
    }

    private static TaskCompletionSource<IAssociationEventListener> NewAkkaSource() =>
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private Task ServeAsync(InboundCall call) => call.Hello.Channel switch
    {
        Channel.Control => ServeControlAsync(call),
        Channel.Data => ServeDataAsync(call),
        _ => AssociationOf(call) is { } association ? ServeLifelineAsync(call, association) : ServeOutsideAsync(call),
    };

    private PeerAssociation? AssociationOf(InboundCall call)
    {
        lock (_gate)
            return _inbound.GetValueOrDefault(call.Hello.Sender);
    }

    private async Task ServeControlAsync(InboundCall call)
    {
        // Between two memberships the caller waits for the next one.
        var akka = Volatile.Read(ref _akka);
        var listener = await ControlLoop.ResultAsync(akka.Task, call.Deadline);
        var caller = call.Hello.Sender;
        var remote = caller.Address.WithProtocol(TransportAddress.Protocol);
        var association = new PeerAssociation(TransportAddress, remote, call.Connection, Context, isInbound: true)
        {
            Envelopes = _system is { } system ? new(system) : null,
        };
        // Before the Accept, after which the caller opens the data connection.
        lock (_gate)
        {
            if (!_inbound.TryAdd(caller, association))
                throw new RefusedException("its association is open already");
        }
        try
        {
            await call.AcceptAsync();
            listener.Notify(new InboundAssociation(association));
            await RunAsync(association, akka);
        }
        finally
        {
            association.Close();
            lock (_gate)
                _inbound.Remove(caller);
        }
    }

    private async Task ServeDataAsync(InboundCall call)
    {
        var association = AssociationOf(call)
            ?? throw new RefusedException("it opens a data connection without a control connection");
        await call.AcceptAsync();
        var from = call.Hello.Sender.Address;
        call.Connection.OnDirect = content => OnDirect?.Invoke(from, content);
        await association.RunDataAsync(call.Connection);
    }

    private async Task ServeLifelineAsync(InboundCall call, PeerAssociation association)
    {
        await call.AcceptAsync();
        await Lifeline.HoldAsync(call.Connection, association.Ended, _closing.Token);
    }

    private async Task ServeOutsideAsync(InboundCall call)
    {
        await call.AcceptAsync();
        var from = call.Hello.Sender.Address;
        var isFirst = true;
        await call.Connection.ReceiveAsync(
            from,
            MaxOutsideBytes,
            content =>
            {
                if (!isFirst)
                    throw new FormatException("An outside connection carries one message.");
                isFirst = false;
                OnOutside?.Invoke(from, content.ToArray());
            },
            call.Deadline);
    }

    private async Task RunOutboundAsync(
        PeerAssociation association, TaskCompletionSource<IAssociationEventListener> akka, OutboundConnections opened)
    {
        var peer = association.RemoteAddress.WithProtocol(Address.Protocol);
        lock (_gate)
            _outbound[peer] = association;
        await using var lifeline = opened.Lifeline;
        var hasClosed = Lifeline.WatchAsync(lifeline, association.Ended, _closing.Token);
        await using (opened.Control)
        await using (opened.Data)
            await Task.WhenAll(association.RunDataAsync(opened.Data), RunAsync(association, akka));
        lock (_gate)
        {
            if (_outbound.GetValueOrDefault(peer) == association)
                _outbound.Remove(peer);
        }
        if (await hasClosed && OnStopped is { } report && akka == Volatile.Read(ref _akka))
            await _dialer.ProbeAsync(peer, report, _closing.Token);
    }

    private async Task RunAsync(PeerAssociation association, TaskCompletionSource<IAssociationEventListener> akka)
    {
        lock (_gate)
        {
            _running.Add(association);
            // Its actor system has ended during the handshake.
            if (akka != _akka)
                association.Close();
        }
        await association.RunAsync();
        lock (_gate)
            _running.Remove(association);
    }
}
