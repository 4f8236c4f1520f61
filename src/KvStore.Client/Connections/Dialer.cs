using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;

namespace KvStore.Client;

/// <summary>When TCP gives a connection up after about the leader timeout.</summary>
internal enum Vigilance
{
    /// <summary>Never, since no other node could continue it.</summary>
    Low,

    /// <summary>While it has nothing to send. Otherwise a node that stops reading would count as lost.</summary>
    WhenIdle,

    Always,
}

/// <summary>Opens the stream of a connection.</summary>
internal static class Dialer
{
    // A connection that waits in a blocking command cannot PING, so only TCP notices that the node's host is gone.
    private const int KeepAliveSeconds = 5, UsualProbes = 9;

    private const int TcpUserTimeout = 18;

    // The retransmissions after 0.2 and 0.6 s still count.
    private const int SilentMs = 1_300;

    /// <summary>Connects to the first address of the host that answers, IPv4 before IPv6, and says which.</summary>
    /// <exception cref="KvConnectionException">None did in time; the message says why, in a line.</exception>
    public static async Task<(Stream Stream, string Address)> DialAsync(
        KvEndpoint endpoint, KvClientOptions options, CancellationToken cancellation)
    {
        using var deadline = new CancellationTokenSource(options.ConnectTimeout, options.TimeoutClock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        try
        {
            if (options.ConnectCallback is { } connect)
                return (await connect(endpoint, either.Token).ConfigureAwait(false), endpoint.ToString());
            if (endpoint.SocketPath is { } path)
                return (await OpenUnixSocketAsync(path, either.Token).ConfigureAwait(false), path);
            var socket = await ConnectAsync(endpoint, either.Token).ConfigureAwait(false);
            var address = AddressOf((IPEndPoint)socket.RemoteEndPoint!);
            var stream = new NetworkStream(socket, ownsSocket: true);
            return !options.UseTls
                ? (stream, address)
                : (await SecureAsync(stream, endpoint, options, either.Token).ConfigureAwait(false), address);
        }
        catch (Exception error) when (error is SocketException or IOException or AuthenticationException)
        {
            throw new KvConnectionException($"no connection to {endpoint}: {Reason(error)}", error);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new KvConnectionException(
                $"no connection to {endpoint} within {options.ConnectTimeout.TotalSeconds:0.###} s");
        }
    }

    /// <summary>Sets how soon TCP gives a connection up whose machine is silent.</summary>
    public static void Watch(Stream stream, Vigilance from, Vigilance to)
    {
        if (SocketOf(stream) is not { } socket)
            return;
        try
        {
            if (socket.ProtocolType != ProtocolType.Tcp)
                return;
            if (to == Vigilance.Low)
                _ = KeepAliveProbes.Enable(socket, KeepAliveSeconds, KeepAliveSeconds, UsualProbes);
            else if (from == Vigilance.Low)
                _ = KeepAliveProbes.Enable(socket, idleSeconds: 1, intervalSeconds: 1, retries: 1);
            // Probes are sent only while no data is unacknowledged.
            var limitMs = BitConverter.GetBytes(to == Vigilance.Always ? SilentMs : 0);
            if (OperatingSystem.IsLinux())
                socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, TcpUserTimeout, limitMs);
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            // The connection has ended, which its reader finds out.
        }
    }

    /// <summary>Tells the node that no more requests come. Its replies can still be read.</summary>
    public static async Task EndOutputAsync(Stream stream)
    {
        if (stream is SslStream secure)
            await secure.ShutdownAsync().ConfigureAwait(false);
        SocketOf(stream)?.Shutdown(SocketShutdown.Send);
    }

    /// <summary>Why a connection failed, in words for a person.</summary>
    public static string Reason(Exception error) => error switch
    {
        SocketException { SocketErrorCode: SocketError.ConnectionRefused } =>
            "connection refused, nothing listens there",
        SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.NoData } => "there is no such host",
        IOException { InnerException: SocketException inner } and not FileNotFoundException => inner.Message,
        _ => error.Message,
    };

    private static Socket? SocketOf(Stream stream) =>
        (((stream as SecureStream)?.Inner ?? stream) as NetworkStream)?.Socket;

    private static async Task<Stream> OpenUnixSocketAsync(string path, CancellationToken cancellation)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellation).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch (Exception error)
        {
            socket.Dispose();
            if (error is ArgumentOutOfRangeException)
                throw new IOException("the path is too long for a Unix socket", error);
            // .NET's name for ENOENT.
            if (error is SocketException { SocketErrorCode: SocketError.AddressNotAvailable })
                throw new FileNotFoundException("there is no such socket", error);
            throw;
        }
    }

    private static async Task<Socket> ConnectAsync(KvEndpoint endpoint, CancellationToken cancellation)
    {
        // Not every resolver knows that localhost has two addresses.
        var addresses = endpoint.Host == "localhost"
            ? [IPAddress.Loopback, IPAddress.IPv6Loopback]
            : await Dns.GetHostAddressesAsync(endpoint.Host, cancellation).ConfigureAwait(false);
        IPAddress[] ordered = [.. addresses.OrderBy(static a => a.AddressFamily == AddressFamily.InterNetworkV6)];
        if (ordered.Length == 0)
            throw new SocketException((int)SocketError.NoData);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(ordered, endpoint.Port, cancellation).ConfigureAwait(false);
            _ = KeepAliveProbes.Enable(socket, KeepAliveSeconds, KeepAliveSeconds);
            return socket;
        }
        catch (Exception error)
        {
            socket.Dispose();
            // The error is that of the last address, and a container often lacks the IPv6 loopback.
            if (endpoint.Host == "localhost" && error is SocketException
                { SocketErrorCode: SocketError.AddressNotAvailable or SocketError.NetworkUnreachable })
                throw new SocketException((int)SocketError.ConnectionRefused);
            throw;
        }
    }

    // A socket for both families reports an IPv4 address as IPv6.
    private static string AddressOf(IPEndPoint remote) =>
        remote.Address.IsIPv4MappedToIPv6 ? $"{remote.Address.MapToIPv4()}:{remote.Port}" : $"{remote}";

    private static async Task<Stream> SecureAsync(
        Stream stream, KvEndpoint endpoint, KvClientOptions options, CancellationToken cancellation)
    {
        var secure = new SecureStream(stream);
        var tls = new SslClientAuthenticationOptions
        {
            TargetHost = options.TlsHost ?? endpoint.Host,
            ClientCertificates = options.Certificate is null ? null : [options.Certificate],
            RemoteCertificateValidationCallback = options.CertificateCheck,
        };
        try
        {
            await secure.AuthenticateAsClientAsync(tls, cancellation).ConfigureAwait(false);
            return secure;
        }
        catch
        {
            await secure.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    private sealed class SecureStream(Stream inner) : SslStream(inner)
    {
        public Stream Inner => InnerStream;
    }
}
