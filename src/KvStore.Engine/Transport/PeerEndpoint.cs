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
    private readonly Dictionary<PeerAssociation, Task> _running = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<PeerIdentity, PeerAssociation> _inbound = [];
    private TaskCompletionSource<IAssociationEventListener> _akka = NewAkkaSource();

    /// <summary>Binds the port, and starts to accept connections.</summary>
    /// <exception cref="System.Net.Sockets.SocketException">The host or port can't be bound.</exception>
    public PeerEndpoint(TransportContext context, PollLoop? storeLoop)
    {
        Context = context;
        Backlog = new AssociationBacklog(context.MaxQueuedBytes);
        _listener = new PeerListener(context, storeLoop);
        _dialer = new PeerDialer(Address, context);
        // A transport's addresses lack the "akka." of the protocol above it.
        TransportAddress = Address.WithProtocol(Address.Protocol["akka.".Length..]);
        _ = _listener.RunAsync(ServeAsync);
    }

    public TransportContext Context { get; }

    public AssociationBacklog Backlog { get; }

    /// <summary>The node's address, as seed nodes name it.</summary>
    public Address Address => _listener.Address;

    public Address TransportAddress { get; }

    /// <summary>Receives the sender and the content of each outside message.</summary>
    public Action<Address, byte[]>? OnOutside { get; set; }

    /// <summary>Where the current actor system registers for inbound associations.</summary>
    public TaskCompletionSource<IAssociationEventListener> AkkaListener
    {
        get
        {
            lock (_gate)
                return _akka;
        }
    }

    /// <summary>Opens an association.</summary>
    /// <exception cref="IOException">The peer can't be reached, or refuses this node.</exception>
    public async Task<AssociationHandle> AssociateAsync(Address remote)
    {
        var akka = AkkaListener;
        var attempt = Backlog.Begin();
        try
        {
            var (control, data) = await _dialer.OpenAsync(remote.WithProtocol(Address.Protocol), attempt.Token);
            var association = new PeerAssociation(TransportAddress, remote, control, Context);
            _ = RunOutboundAsync(association, akka, control, data);
            _ = attempt.EndWithAsync(association);
            return association;
        }
        catch
        {
            attempt.Dispose();
            throw;
        }
    }

    /// <summary>Ends the associations of the current actor system; the next one may register at once.</summary>
    public Task DetachAsync()
    {
        lock (_gate)
        {
            _akka = NewAkkaSource();
            foreach (var association in _running.Keys)
                association.Close();
            return Task.WhenAll(_running.Values);
        }
    }

    /// <summary>Sends a message to a node that need not be in this cluster. It may be lost.</summary>
    public void TellOutside(Address to, byte[] content) => _ = _dialer.TellOutsideAsync(to, content, _closing.Token);

    public void Dispose()
    {
        _closing.Cancel();
        _listener.Dispose();
    }

    private static TaskCompletionSource<IAssociationEventListener> NewAkkaSource() =>
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private Task ServeAsync(InboundCall call) => call.Hello.Channel switch
    {
        Channel.Control => ServeControlAsync(call),
        Channel.Data => ServeDataAsync(call),
        _ => ServeOutsideAsync(call),
    };

    private async Task ServeControlAsync(InboundCall call)
    {
        // Between two memberships the caller waits for the next one.
        var akka = AkkaListener;
        var listener = await akka.Task.WaitAsync(call.Deadline);
        var caller = call.Hello.Sender;
        var association = new PeerAssociation(
            TransportAddress, caller.Address.WithProtocol(TransportAddress.Protocol), call.Connection, Context);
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
        PeerAssociation? association;
        lock (_gate)
            association = _inbound.GetValueOrDefault(call.Hello.Sender);
        if (association is null)
            return;
        await call.AcceptAsync();
        await association.RunDataAsync(call.Connection);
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
                    WireReader.Throw("An outside connection carries one message.");
                isFirst = false;
                OnOutside?.Invoke(from, content.ToArray());
            },
            call.Deadline);
    }

    private async Task RunOutboundAsync(
        PeerAssociation association,
        TaskCompletionSource<IAssociationEventListener> akka,
        PeerConnection control,
        PeerConnection data)
    {
        await using (control)
        await using (data)
            await Task.WhenAll(association.RunDataAsync(data), RunAsync(association, akka));
    }

    private async Task RunAsync(PeerAssociation association, TaskCompletionSource<IAssociationEventListener> akka)
    {
        var running = association.RunAsync();
        lock (_gate)
        {
            _running[association] = running;
            // Its actor system has ended during the handshake.
            if (akka != _akka)
                association.Close();
        }
        await running;
        lock (_gate)
            _running.Remove(association);
    }
}
