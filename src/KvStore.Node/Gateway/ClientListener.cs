using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using KvStore.Engine;
using KvStore.Loop;
using KvStore.Serving.Sessions;

namespace KvStore.Node.Gateway;

/// <summary>
/// Accepts clients on the gateway's ports and Unix socket, completes their TLS handshakes, and tells the gateway of
/// those that fit within the limit of clients. On Linux their sockets are dealt out to the loops, of which the first is
/// the store's.
/// </summary>
internal sealed class ClientListener(IActorRef gateway, GatewayEnvironment environment, ILoggingAdapter log)
    : IDisposable
{
    // As Redis has it: a client that is gone is noticed within twice the time.
    private const int KeepAliveRetries = 3;

    /// <summary>So long no connection is accepted when the process has no file descriptors left for one.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private static readonly byte[] TooManyClients = "-ERR max number of clients reached\r\n"u8.ToArray();

    private readonly GatewaySettings _settings = environment.Settings;
    private readonly IPAddress _address = AddressOf(environment.Settings);
    private readonly List<Socket> _sockets = [];
    private readonly CancellationTokenSource _unbound = new();

    // Clients on their way to the gateway, which may stop first. The limit of clients bounds them.
    private readonly ConcurrentDictionary<long, IClientTransport> _unclaimed = new();
    private volatile bool _isDisposed;
    private int? _sentinelPort;

    // Set if TLS has ports of its own.
    private int? _tlsPort;
    private int? _tlsSentinelPort;
    private int _tlsShift;

    /// <summary>Binds the ports and the Unix socket, and begins to accept.</summary>
    /// <exception cref="IOException">A port or the path is taken, or the interface is not there.</exception>
    public GatewayBound Bind()
    {
        _settings.Tls?.Certificates.Failed =
            error => log.Warning("cannot load the renewed certificate; keeping the old one: {0}", error.Message);
        var bound = _settings.Listens ? BindPorts() : new GatewayBound(EndPoint: null, Encrypted: null);
        if (_settings.UnixSocket is { } unix)
        {
            var failure = $"The gateway cannot listen on {unix.Path} (kv.gateway.unix-socket)";
            _sockets.Add(SocketFile.Listen(unix.Path, unix.Mode, failure));
        }
        if (_sockets.Count > 0)
            _ = ListenAsync(HoldLoops(), _unbound.Token);
        return bound;
    }

    /// <summary>Closes the ports, and ends the handshakes in progress.</summary>
    public void Unbind()
    {
        _unbound.Cancel();
        _sockets.ForEach(static socket => socket.Dispose());
    }

    /// <summary>Hands a client to the gateway, or closes its connection if there are too many. Any thread.</summary>
    public async Task AdmitAsync(
        Stream input, Stream output, EndPoint? remote, EndPoint? local, X509Certificate2? shown, NetworkStream? network,
        NodeJob job = NodeJob.None)
    {
        var transport = new StreamTransport(input, output, network, new ReadAhead(environment.Clients.Memory));
        if (!_isDisposed && environment.Clients.TryEnter(out var id))
        {
            var name = shown is not null && _settings.Tls is { NamesUsers: true }
                ? GatewayEncryption.CommonName(shown)
                : null;
            var port = (local as IPEndPoint)?.Port ?? -1;
            _unclaimed[id] = transport;
            gateway.Tell(
                new ClientConnected(id, transport, remote, local, name, IsInProcess: network is null)
                {
                    IsToSentinel = port == _sentinelPort || port == _tlsSentinelPort,
                    PortShift = IsSeparateTls(port) ? _tlsShift : 0,
                    Job = job,
                    IsEmbedder = input is InProcessStream,
                },
                ActorRefs.NoSender);
            if (_isDisposed)
                CloseUnclaimed();
            return;
        }
        try
        {
            if (!_isDisposed)
                await output.WriteAsync(TooManyClients, CancellationToken.None);
        }
        catch (IOException)
        {
            // The client has gone already.
        }
        await transport.CloseAsync(isAbort: false);
    }

    /// <summary>The gateway has given this client an actor, which closes its connection.</summary>
    public void Claim(long id) => _unclaimed.TryRemove(id, out _);

    /// <summary>Unbinds, and refuses callers in this process too.</summary>
    public void Dispose()
    {
        _isDisposed = true;
        Unbind();
        _unbound.Dispose();
        CloseUnclaimed();
    }

    private void CloseUnclaimed()
    {
        foreach (var id in _unclaimed.Keys)
        {
            if (_unclaimed.TryRemove(id, out var transport))
                _ = transport.CloseAsync(isAbort: true);
        }
    }

    private static IPAddress AddressOf(GatewaySettings settings) =>
        string.Equals(settings.Host, "localhost", StringComparison.OrdinalIgnoreCase) ? IPAddress.Loopback
        : IPAddress.TryParse(settings.Host, out var address) ? address
        : throw new ArgumentException(
            $"kv.gateway.host is '{settings.Host}'; it must be an IP address (0.0.0.0 for all) or localhost.",
            nameof(settings));

    private static int PortOf(Socket socket) => ((IPEndPoint)socket.LocalEndPoint!).Port;

    private bool IsSeparateTls(int port) => port == _tlsPort || port == _tlsSentinelPort;

    private GatewayTls? TlsOf(Socket listener) =>
        listener.LocalEndPoint is IPEndPoint local && (_tlsPort is null || IsSeparateTls(local.Port))
            ? _settings.Tls
            : null;

    private GatewayBound BindPorts()
    {
        var main = Listen(_settings.Port);
        var encrypted = _settings.Tls?.Port is { } port ? Listen(port) : null;
        _sentinelPort = _settings.SentinelOffset > 0
            ? PortOf(main) + _settings.SentinelOffset
            : null;
        if (_sentinelPort > IPEndPoint.MaxPort)
            throw new IOException($"kv.gateway.sentinel-offset gives the port {_sentinelPort}, which is too high.");
        if (_sentinelPort is { } sentinel)
            Listen(sentinel);
        if (encrypted is not null)
            BindBesideTls(PortOf(encrypted), PortOf(main));
        return new GatewayBound((IPEndPoint)main.LocalEndPoint!, (IPEndPoint?)encrypted?.LocalEndPoint);
    }

    private void BindBesideTls(int tlsPort, int mainPort)
    {
        (_tlsPort, _tlsShift) = (tlsPort, _settings.AdvertisedPort == tlsPort ? 0 : tlsPort - mainPort);
        if (_sentinelPort is null)
            return;
        var port = tlsPort + _settings.SentinelOffset;
        try
        {
            _tlsSentinelPort = PortOf(Listen(port));
        }
        catch (Exception error) when (error is IOException or ArgumentOutOfRangeException)
        {
            // A configuration of an earlier release need not have room for this port.
            log.Warning("Sentinel has no TLS: port {0} is taken or too high; change kv.gateway.sentinel-offset", port);
        }
    }

    // Binds the port on every address, and returns the socket of the first.
    private Socket Listen(int port)
    {
        var first = Listen(new IPEndPoint(_address, port), isDualMode: _address.Equals(IPAddress.IPv6Any));
        foreach (var host in _settings.OtherHosts)
        {
            try
            {
                Listen(new IPEndPoint(IPAddress.Parse(host.TrimStart('-')), PortOf(first)), isDualMode: false);
            }
            catch (IOException error) when (host[0] == '-'
                && error.InnerException is SocketException { SocketErrorCode: not SocketError.AddressAlreadyInUse })
            {
                log.Info("skipping an optional address: {0}", error.Message);
            }
        }
        return first;
    }

    // Connections inherit the socket's options.
    private Socket Listen(IPEndPoint endPoint, bool isDualMode)
    {
        try
        {
            var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            _sockets.Add(socket);
            socket.NoDelay = true;
            if (isDualMode)
                socket.DualMode = true;
            socket.Bind(endPoint);
            KeepAlive(socket, (int)_settings.TcpKeepAlive.TotalSeconds);
            socket.Listen();
            return socket;
        }
        catch (SocketException error)
        {
            throw new IOException($"The gateway cannot listen on {endPoint}: {error.Message}.", error);
        }
    }

    // A client whose machine or network is gone sends no end, and an idle connection would never find out.
    private void KeepAlive(Socket socket, int seconds)
    {
        if (seconds == 0)
            return;
        if (KeepAliveProbes.Enable(socket, seconds, Math.Max(seconds / 3, 1), KeepAliveRetries) is { } refusal)
        {
            log.Warning(
                "kv.gateway.tcp-keepalive: the system refused {0} on port {1}, so dead clients are detected by its own defaults",
                refusal,
                PortOf(socket));
        }
    }

    // The connection has inherited the configured value. A refusal was reported when its port was bound.
    private void ChangeKeepAlive(Socket client)
    {
        if (environment.Clients.KeepAliveSeconds is not { } seconds || client.AddressFamily == AddressFamily.Unix)
            return;
        if (seconds == 0)
            client.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, optionValue: false);
        else
            KeepAliveProbes.Enable(client, seconds, Math.Max(seconds / 3, 1), KeepAliveRetries);
    }

    private PollLoop[] HoldLoops()
    {
        var loops = new PollLoop[_settings.Transport != GatewayTransport.Sockets && PollLoop.IsSupported
            ? _settings.Loops
            : 0];
        for (var i = 0; i < loops.Length; i++)
        {
            var ofStore = i == 0 ? ActorEngine.LoopOf(environment.Store) : null;
            ofStore?.Hold();
            loops[i] = ofStore ?? new PollLoop("kv-loop", environment.Time, LogFailure);
            loops[i].Spins = _settings.Spins;
        }
        return loops;
    }

    private async Task ListenAsync(PollLoop[] loops, CancellationToken unbound)
    {
        await Task.WhenAll(_sockets.Where(static socket => socket.IsBound)
            .Select(socket => AcceptAsync(socket, TlsOf(socket), loops, unbound)));
        Array.ForEach(loops, static loop => loop.Release());
    }

    private async Task AcceptAsync(Socket listener, GatewayTls? tls, PollLoop[] loops, CancellationToken unbound)
    {
        for (var count = 0L; !unbound.IsCancellationRequested; count++)
        {
            try
            {
                var socket = await listener.AcceptAsync(unbound);
                ChangeKeepAlive(socket);
                var network = loops.Length == 0
                    ? new NetworkStream(socket, ownsSocket: true)
                    : new ClientStream(socket, loops[count % loops.Length]);
                // A refusal is awaited, so that a storm of clients cannot take the last file descriptors.
                if (tls is null)
                    await AdmitAsync(network, network, socket.RemoteEndPoint, socket.LocalEndPoint, null, network);
                else
                    _ = HandshakeAsync(network, tls, unbound);
            }
            catch (SocketException error) when (error.SocketErrorCode == SocketError.TooManyOpenSockets)
            {
                await Task.Delay(Pause, environment.Time, CancellationToken.None);
            }
            catch (Exception error)
            {
                // A socket fails when its client has gone again.
                if (error is not SocketException && !unbound.IsCancellationRequested)
                    LogFailure(error);
            }
        }
    }

    private async Task HandshakeAsync(NetworkStream network, GatewayTls tls, CancellationToken unbound)
    {
        try
        {
            var (remote, local) = (network.Socket.RemoteEndPoint, network.Socket.LocalEndPoint);
            if (await GatewayEncryption.TryHandshakeAsync(network, tls, environment.Time, unbound) is { } ssl)
                await AdmitAsync(ssl, ssl, remote, local, ssl.RemoteCertificate as X509Certificate2, network);
        }
        catch (Exception error)
        {
            LogFailure(error);
            await network.DisposeAsync();
        }
    }

    private void LogFailure(Exception error) => log.Error(error, "a client's connection failed: {0}", error.Message);
}
