using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;

namespace KvStore.Engine.Wire;

/// <summary>
/// The one place where a socket becomes a stream, and where the stream is encrypted if it is to be.
/// </summary>
internal static class TcpStreams
{
    /// <summary>Seconds of silence before the system asks whether the peer's host is still there.</summary>
    private const int KeepAliveTimeSeconds = 10;

    /// <summary>
    /// A connection on which the peer's host has confirmed nothing for so long is given up. The system would wait ever
    /// longer before it sends again, and the node would stay away long after the network is whole.
    /// </summary>
    private const int LongestUnconfirmedMs = 5000;

    // <linux/tcp.h>; the framework has no name for the option.
    private const int TcpLevel = 6;
    private const int TcpUserTimeout = 18;

    private const int KeepAliveIntervalSeconds = 5;
    private const int KeepAliveRetries = 3;

    /// <summary>Binds a port and listens on it.</summary>
    /// <exception cref="SocketException">The host or port cannot be bound.</exception>
    public static Socket Listen(string hostname, int port, int backlog)
    {
        var ip = IPAddress.TryParse(hostname, out var parsed) ? parsed : Dns.GetHostAddresses(hostname)[0];
        var listener = new Socket(ip.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            listener.Bind(new IPEndPoint(ip, port));
            listener.Listen(backlog);
            return listener;
        }
        catch
        {
            listener.Dispose();
            throw;
        }
    }

    /// <summary>Creates a socket with the configured options, and has <paramref name="connect"/> connect it.</summary>
    public static async Task<NetworkStream> ConnectAsync(
        TransportSettings settings, Func<Socket, Task<NetworkStream>> connect)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            Configure(socket, settings.Socket);
            return await connect(socket);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Connects with .NET's own sockets, which complete on the thread pool.</summary>
    public static Task<NetworkStream> ConnectAsync(
        Address remote, TransportSettings settings, CancellationToken cancellation) =>
        ConnectAsync(settings, async socket =>
        {
            await socket.ConnectAsync(remote.Host!, remote.Port ?? 0, cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        });

    /// <summary>Takes over a connection to that host, and encrypts where there are settings for it.</summary>
    /// <exception cref="TlsFailedException">The peer has no TLS, or one of the two does not trust the
    /// other.</exception>
    public static async ValueTask<Stream> CallAsync(
        NetworkStream plain, string host, TransportSettings settings, CancellationToken cancellation)
    {
        if (settings.Tls is not { } tls)
            return plain;
        var verdict = new TlsVerdict();
        return await EncryptAsync(
            plain, verdict, stream => stream.AuthenticateAsClientAsync(tls.ForClient(host, verdict), cancellation));
    }

    /// <summary>Takes over an accepted connection, and encrypts where there are settings for it.</summary>
    /// <exception cref="TlsFailedException">The peer has no TLS, or one of the two does not trust the
    /// other.</exception>
    public static async ValueTask<Stream> AcceptAsync(
        NetworkStream plain, TransportSettings settings, CancellationToken cancellation)
    {
        Configure(plain.Socket, settings.Socket);
        if (settings.Tls is not { } tls)
            return plain;
        var verdict = new TlsVerdict();
        return await EncryptAsync(
            plain, verdict, stream => stream.AuthenticateAsServerAsync(tls.ForServer(verdict), cancellation));
    }

    private static async Task<Stream> EncryptAsync(
        NetworkStream plain, TlsVerdict verdict, Func<SslStream, Task> authenticate)
    {
        var stream = new SslStream(plain, leaveInnerStreamOpen: false);
        try
        {
            await authenticate(stream);
            return stream;
        }
        catch (Exception e)
        {
            await stream.DisposeAsync();
            if (e is AuthenticationException or IOException or InvalidOperationException)
                throw new TlsFailedException($"TLS: {verdict.Objection ?? Innermost(e)}", e);
            throw;
        }
    }

    private static string Innermost(Exception e) =>
        e.InnerException is { } inner ? $"{e.Message} {inner.Message}" : e.Message;

    private static void Configure(Socket socket, SocketSettings settings)
    {
        socket.NoDelay = settings.NoDelay;
        if (settings.SendBufferBytes is { } sendBytes)
            socket.SendBufferSize = sendBytes;
        if (settings.ReceiveBufferBytes is { } receiveBytes)
            socket.ReceiveBufferSize = receiveBytes;
        // Heartbeats detect a dead peer even if the system refuses the probes.
        if (settings.KeepAlive)
            _ = KeepAliveProbes.Enable(socket, KeepAliveTimeSeconds, KeepAliveIntervalSeconds, KeepAliveRetries);
        if (OperatingSystem.IsLinux())
            socket.SetRawSocketOption(TcpLevel, TcpUserTimeout, BitConverter.GetBytes(LongestUnconfirmedMs));
    }
}
