using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using KvStore.Engine.Dispatch;
using KvStore.Engine.Wire;
using KvStore.Loop;

namespace KvStore.Engine.Transport;

/// <summary>Listens on the peer port, and hands over the connections that pass the handshake.</summary>
internal sealed class PeerListener : IDisposable
{
    private const int Backlog = 128;

    private readonly TransportContext _context;
    private readonly Socket _socket;
    private readonly PollLoop? _storeLoop;
    private readonly CancellationTokenSource _closing = new();
    private readonly ControlLoop _loop;
    private readonly ManualResetEventSlim _unbound = new();

    // Used on the control loop. The port counts as a connection, so that the last one to end releases the store's loop.
    private int _connections = 1;

    /// <summary>Binds the port.</summary>
    /// <param name="context">The node's.</param>
    /// <param name="loop">Accepts, and reads handshakes and control connections.</param>
    /// <param name="storeLoop">Reads the data connections; null to leave them on the control loop.</param>
    /// <exception cref="SocketException">The host or port can't be bound.</exception>
    public PeerListener(TransportContext context, ControlLoop loop, PollLoop? storeLoop)
    {
        (_context, _loop, _storeLoop) = (context, loop, storeLoop);
        var settings = context.Settings;
        _socket = TcpStreams.Listen(settings.Hostname, settings.Port, Backlog);
        BoundPort = ((IPEndPoint)_socket.LocalEndPoint!).Port;
        var host = settings.PublicHostname ?? settings.Hostname;
        Address = new Address(
            settings.Protocol,
            settings.System,
            host.Contains(':') && !host.StartsWith('[') ? $"[{host}]" : host,
            settings.PublicPort ?? BoundPort);
        storeLoop?.Hold();
    }

    /// <summary>The address at which other nodes reach this one.</summary>
    public Address Address { get; }

    public int BoundPort { get; }

    private PeerIdentity Self => new(Address, Uid: 0);

    /// <summary>Accepts connections until disposed.</summary>
    /// <param name="serve">Uses a connection, which is closed afterwards.</param>
    public void Start(Func<InboundCall, Task> serve)
    {
        // The loop can't start if the process has no file descriptors left.
        if (_loop.RunAsync(() => ListenAsync(serve)).Exception?.InnerException is not { } error)
            return;
        Unbind();
        throw new IOException($"Can't listen for peers: {error.Message}", error);
    }

    /// <summary>Frees the port, and ends the handshakes in progress.</summary>
    public void Dispose()
    {
        _closing.Cancel();
        // Only the loop may close a socket that it watches.
        if (!_loop.IsCurrent)
            _unbound.Wait(CancellationToken.None);
    }

    // Akka puts a peer's address into actor paths, and parses them again.
    private static bool IsDiallable(Address address) =>
        address is { Host: { } host, Port: > 0 }
        && (host is ['[', .. var inner, ']']
            ? IPAddress.TryParse(inner, out _) && inner.All(static c => IsNameCharacter(c) || c is ':' or '%')
            : host.All(IsNameCharacter));

    private static bool IsNameCharacter(char c) => char.IsLetterOrDigit(c) || c is '.' or '-' or '_';

    private async Task ListenAsync(Func<InboundCall, Task> serve)
    {
        while (!_closing.IsCancellationRequested)
        {
            try
            {
                Admit(await PolledSockets.AcceptAsync(_socket, _closing.Token), serve);
            }
            catch (OperationCanceledException)
            {
                break;
            }
            catch (Exception error)
            {
                // Out of descriptors, or the caller was gone already: neither is a reason to stop listening.
                _context.WarnOfCaller("a caller", error.Message);
                await ControlLoop.DelayAsync(_context.Settings.ReconnectMin, _closing.Token);
            }
        }
        Unbind();
    }

    private void Unbind()
    {
        _socket.Dispose();
        _unbound.Set();
        OnConnectionEnded();
    }

    private void Admit(Socket socket, Func<InboundCall, Task> serve)
    {
        var max = _context.Settings.MaxInboundConnections;
        if (_connections <= max)
        {
            _connections++;
            _ = _loop.RunAsync(() => ServeAsync(socket, serve));
            return;
        }
        socket.Dispose();
        _context.Counters.AddRefused();
        _context.WarnOfCaller("a caller", $"the limit of {max} connections is reached");
    }

    private void OnConnectionEnded()
    {
        if (--_connections == 0)
            _storeLoop?.Release();
    }

    private async Task ServeAsync(Socket socket, Func<InboundCall, Task> serve)
    {
        var reader = new FrameReader(Frames.MaxHandshakeBytes);
        var caller = "a caller";
        Stream? stream = null;
        PolledStream? plain = null;
        using var patience = new Deadline(_context.Settings.HandshakeTimeout, _closing.Token);
        try
        {
            caller = $"{socket.RemoteEndPoint}";
            stream = plain = new PolledStream(socket, ControlLoop.Current);
            stream = await ControlLoop.HandshakeAsync(
                plain, () => TcpStreams.AcceptAsync(plain, _context.Settings, patience.Token).AsTask());
            var handshake = new HandshakeStream(stream, reader, _context.Settings.Secret, _context.Settings.Password);
            var hello = await AuthenticateAsync(handshake, patience.Token);
            if (hello.Channel == Channel.Data && _storeLoop is not null)
                await plain.MoveToAsync(_storeLoop);
            var counters = _context.Peers.CountersOf(hello.Sender.Address, hello.Channel);
            await serve(new InboundCall(
                hello,
                new PeerConnection(plain, stream, reader, _context, counters),
                () => handshake.AcceptAsync(Self, patience.Token),
                patience.Token));
        }
        catch (OperationCanceledException) when (!_closing.IsCancellationRequested)
        {
            _context.Counters.AddHandshakeTimeout();
            _context.WarnOfCaller(caller, $"no handshake within {_context.Settings.HandshakeTimeout.TotalSeconds} s");
        }
        catch (Exception error) when (error is TlsFailedException or AuthenticationException or RefusedException
            or FormatException)
        {
            _context.CountFailure(error);
            _context.WarnOfCaller(
                caller, reader.BeginsLikeTls ? "it uses TLS, but this node has enable-ssl off" : error.Message);
        }
        catch (Exception error)
            when (error is IOException or SocketException or ObjectDisposedException or OperationCanceledException)
        {
            // It left before it said who it is, as port scanners and TCP health checks do.
        }
        catch (Exception error)
        {
            _context.WarnOfCaller(caller, $"internal error: {error}");
        }
        finally
        {
            if (plain is not null)
                await ControlLoop.WaitAsync(plain.StopWatchingAsync(), CancellationToken.None);
            if (stream is not null)
                await stream.DisposeAsync();
            socket.Dispose();
            OnConnectionEnded();
        }
    }

    private async Task<Hello> AuthenticateAsync(HandshakeStream handshake, CancellationToken cancellation)
    {
        string? objection;
        try
        {
            var hello = await handshake.ListenAsync(cancellation);
            objection = Handshake.Judge(hello, Self)
                ?? (IsDiallable(hello.Sender.Address) ? null : $"'{hello.Sender.Address}' is not a node's address");
            if (objection is null)
                return hello;
        }
        catch (ProtocolVersionException error)
        {
            objection = $"{error.Message}: stop all nodes, then start the same build on all";
        }
        await handshake.RefuseAsync(objection, cancellation);
        throw new RefusedException(objection);
    }
}

/// <summary>An authenticated caller that waits for the last frame of the handshake.</summary>
/// <param name="Hello">The caller and its channel.</param>
/// <param name="Connection">Usable once accepted; the listener closes it.</param>
/// <param name="AcceptAsync">Completes the handshake.</param>
/// <param name="Deadline">Cancelled when the time for a handshake is over.</param>
internal sealed record InboundCall(
    Hello Hello, PeerConnection Connection, Func<ValueTask> AcceptAsync, CancellationToken Deadline);
