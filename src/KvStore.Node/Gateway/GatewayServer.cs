using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using KvStore.Commands.Sessions;
using KvStore.Engine;
using KvStore.Loop;
using KvStore.Node.Clients;
using KvStore.Node.Polling;
using KvStore.Protocol.Resp;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace KvStore.Node.Gateway;

/// <summary>
/// Kestrel without HTTP: it accepts connections, hands their pipes to <see cref="ClientConnection"/>, and drains them
/// at the end.
/// </summary>
internal sealed class GatewayServer
{
    // As Redis has it: a client that is gone is noticed within twice the time.
    private const int KeepAliveRetries = 3;

    /// <summary>
    /// A client that has sent nothing for so long is about to send nothing: what it sent would be lost with the
    /// connection.
    /// </summary>
    private static readonly TimeSpan Quiet = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);
    private static readonly byte[] TooManyClients = "-ERR max number of clients reached\r\n"u8.ToArray();

    private readonly GatewaySettings _settings;
    private readonly RequestLimits _limits;
    private readonly IActorRef _store;
    private readonly ClientRegistry _clients;
    private readonly TimeProvider _time;
    private readonly ILoggingAdapter _log;
    private readonly ConcurrentDictionary<long, ClientConnection> _connections = new();
    private readonly InputBurst _burst = new();
    private readonly KestrelServer _server;
    private ListenOptions? _listen;
    private IPEndPoint? _encryptedAt;
    private ListenOptions? _encrypted;
    private long _warnedOfHttp;

    public GatewayServer(
        GatewaySettings settings,
        RequestLimits limits,
        IActorRef store,
        ClientRegistry clients,
        TimeProvider time,
        ILoggingAdapter log)
    {
        _settings = settings;
        _limits = limits;
        _store = store;
        _clients = clients;
        _time = time;
        _log = log;
        clients.CloseWith(Kill);
        var options = new KestrelServerOptions { AddServerHeader = false };
        Listen(options);
        _server = new KestrelServer(Options.Create(options), NewTransport(), NullLoggerFactory.Instance);
    }

    /// <summary>Serves connections from within this process.</summary>
    public LocalGateway Local => new(_settings.Tls, _clients, ServeAsync);

    /// <summary>Binds; the answer says which ports that were.</summary>
    /// <exception cref="IOException">The port is taken.</exception>
    public async Task<GatewayBound> StartAsync()
    {
        await _server.StartAsync(new NoHttp(), CancellationToken.None);
        var bound = _listen?.IPEndPoint ?? throw new InvalidOperationException("Kestrel started without its endpoint.");
        return new GatewayBound(bound, _encrypted?.IPEndPoint);
    }

    /// <summary>
    /// Stops accepting, and ends each connection when it has answered and its client is quiet. The store refuses what
    /// comes meanwhile, so that a client which knows other nodes goes to them, and knows that nothing was done here.
    /// </summary>
    /// <param name="patience">Cuts off the connections that are left when it is cancelled.</param>
    public async Task StopAsync(CancellationToken patience)
    {
        var stopped = _server.StopAsync(patience);
        using var timer = new PeriodicTimer(Quiet / 4, _time);
        while (!stopped.IsCompleted && await timer.WaitForNextTickAsync(CancellationToken.None))
        {
            foreach (var connection in _connections.Values)
                connection.EndIfQuiet(Quiet);
        }
        await stopped;
    }

    /// <summary>Ends connections that have waited for too long.</summary>
    public void CheckTimeouts()
    {
        foreach (var connection in _connections.Values)
            connection.CheckTimeouts(_settings);
    }

    /// <summary>Gives the system back what a burst of large requests has taken, once it is over.</summary>
    public void ReturnMemory()
    {
        if (_burst.HasEnded(_clients.TakePeakInputBytes(), GC.GetTotalMemory(forceFullCollection: false)))
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
    }

    /// <summary>Closes what is left, at once. Does not wait.</summary>
    public void Abort() => _ = _server.StopAsync(new CancellationToken(canceled: true));

    private void Listen(KestrelServerOptions options)
    {
        var endPoint = EndPointOf(_settings);
        var tls = _settings.Tls;
        if (tls is not null)
        {
            tls.Certificates.Failed = e =>
                _log.Warning("cannot load the renewed certificate; keeping the old one: {0}", e.Message);
        }
        options.Listen(endPoint, listen =>
        {
            _listen = listen;
            if (tls is { Port: null })
                listen.Encrypt(tls, _time);
            listen.Run(ServeAsync);
        });
        if (tls is { Port: { } port })
        {
            _encryptedAt = new IPEndPoint(endPoint.Address, port);
            options.Listen(_encryptedAt, listen =>
            {
                _encrypted = listen;
                listen.Encrypt(tls, _time);
                listen.Run(ServeAsync);
            });
        }
    }

    // On either, with the store run on the caller, a read, its commands and the write of their replies are one stack on
    // one thread.
    private IConnectionListenerFactory NewTransport()
    {
        var sockets = new SocketTransportOptions
        {
            UnsafePreferInlineScheduling = true,
            NoDelay = true,
            CreateBoundListenSocket = Listen,
        };
        if (_settings.Transport == GatewayTransport.Sockets || !PollLoop.IsSupported)
            return new SocketTransportFactory(Options.Create(sockets), NullLoggerFactory.Instance);
        return new PollTransport(
            Listen,
            _time,
            _settings.Loops,
            _settings.Spins,
            error => _log.Error(error, "the connection of a client failed on the gateway's loop"))
        {
            FirstLoop = ActorEngine.LoopOf(_store),
            Linger = _settings.WriteTimeout,
            IsEncrypted = endPoint => _settings.Tls is { Port: null } || ReferenceEquals(endPoint, _encryptedAt),
        };
    }

    private void Kill(long id)
    {
        if (_connections.TryGetValue(id, out var connection))
            connection.Kill();
    }

    // Connections inherit the options. A client whose machine or network is gone sends no end, and an idle connection
    // would never find out.
    private Socket Listen(EndPoint endPoint)
    {
        var socket = SocketTransportOptions.CreateDefaultBoundListenSocket(endPoint);
        var seconds = (int)_settings.TcpKeepAlive.TotalSeconds;
        if (seconds == 0)
            return socket;
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, optionValue: true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, seconds);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, Math.Max(seconds / 3, 1));
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, KeepAliveRetries);
        return socket;
    }

    private static IPEndPoint EndPointOf(GatewaySettings settings)
    {
        if (string.Equals(settings.Host, "localhost", StringComparison.OrdinalIgnoreCase))
            return new IPEndPoint(IPAddress.Loopback, settings.Port);
        return IPAddress.TryParse(settings.Host, out var address)
            ? new IPEndPoint(address, settings.Port)
            : throw new ArgumentException(
                $"kv.gateway.host is '{settings.Host}'; it must be an IP address (0.0.0.0 for all) or localhost.",
                nameof(settings));
    }

    private async Task ServeAsync(ConnectionContext transport)
    {
        if (!_clients.TryEnter(out var id))
        {
            await transport.Transport.Output.WriteAsync(TooManyClients);
            return;
        }
        var session = new ClientSession(
            id,
            transport.RemoteEndPoint?.ToString() ?? "",
            transport.LocalEndPoint?.ToString() ?? "",
            _time.GetUtcNow().ToUnixTimeMilliseconds())
        {
            CertificateName = _settings.Tls is { NamesUsers: true } ? GatewayEncryption.CommonName(transport) : null,
            Pushes = new ConnectionPushes(transport, _settings.SubscriberBytes),
            DefaultLevels = _settings.Levels,
            WantsForwarding = transport is LocalGateway.ServerEnd,
        };
        var connection = new ClientConnection(transport, session, _limits, _store, _clients, _time);
        _clients.Add(session);
        _connections[id] = connection;
        if (transport.Features.Get<PollConnection>() is { } polled)
            (polled.InputEnded, session.IsSocketClosed) = (connection.Leave, polled.IsClosedByClient);
        transport.Features.Get<LoopScheduler>()?.Begin();
        try
        {
            await using var left = transport.ConnectionClosed.UnsafeRegister(
                static gone => ((ClientConnection)gone!).Leave(), connection);
            await using var drain = DrainOnStop(transport, connection);
            await connection.RunAsync();
            if (connection.HasSpokenHttp)
                WarnOfHttp(session);
        }
        catch (Exception error) when (error is IOException or ConnectionAbortedException or SocketException)
        {
            // The client is gone, and can't be told.
        }
        catch (Exception error)
        {
            _log.Error(error, "closed the connection from {0} after an error", session.Address);
        }
        finally
        {
            // A tracking client may redirect its invalidations to this one.
            connection.Leave();
            connection.Release();
            _connections.TryRemove(id, out _);
            _clients.Leave(id);
            // The connection has its batch back, and so the session is as the store left it.
            if (session.IsRemembered)
                _store.Tell(new ClientGone(session), ActorRefs.NoSender);
        }
    }

    private static CancellationTokenRegistration DrainOnStop(
        ConnectionContext transport, ClientConnection connection) =>
        transport.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested.UnsafeRegister(
            static drained => ((ClientConnection)drained!).Leave(),
            connection) ?? default;

    // A page can open as many connections as it likes, and must not fill the log.
    private void WarnOfHttp(ClientSession session)
    {
        var now = _time.GetTimestamp();
        var last = Interlocked.Read(ref _warnedOfHttp);
        if ((last != 0 && _time.GetElapsedTime(last, now) < WarningInterval)
            || Interlocked.CompareExchange(ref _warnedOfHttp, now, last) != last)
            return;
        _log.Warning(
            "closed the connection from {0}: it sent an HTTP request, possibly a cross-protocol attack",
            session.Address);
    }

    /// <summary>Kestrel wants an HTTP application; no endpoint here speaks HTTP.</summary>
    private sealed class NoHttp : IHttpApplication<IFeatureCollection>
    {
        public IFeatureCollection CreateContext(IFeatureCollection contextFeatures) => contextFeatures;

        public Task ProcessRequestAsync(IFeatureCollection context) => Task.CompletedTask;

        public void DisposeContext(IFeatureCollection context, Exception? exception)
        {
        }
    }
}
