using System.Net;
using System.Net.Sockets;
using KvStore.Node;

namespace KvStore.Hosting.Configuration;

/// <summary>
/// Looks whether a port is free before anything is begun that would have to be taken back: a folder, an actor system.
/// Another process may still take it in between, which shows where the port is bound.
/// </summary>
internal static class Ports
{
    /// <summary>The host and port of each setting that a node listens on.</summary>
    public static void ThrowIfTaken(Config config)
    {
        if (config.ReadSwitch("kv.gateway.tcp"))
            ThrowIfTaken(config.GetString("kv.gateway.host"), config.ReadNumber("kv.gateway.port"));
        ThrowIfTaken(
            config.GetString("akka.remote.dot-netty.tcp.hostname"),
            config.ReadNumber("akka.remote.dot-netty.tcp.port"));
    }

    /// <summary>
    /// Throws where another process listens there; whatever else is wrong shows where the port is bound.
    /// </summary>
    /// <exception cref="IOException">It is taken; the cause is the error of the system.</exception>
    public static void ThrowIfTaken(string? host, int port)
    {
        if (port is <= 0 or > IPEndPoint.MaxPort
            || !IPAddress.TryParse(host == "localhost" ? "127.0.0.1" : host, out var address))
            return;
        try
        {
            using var listener = new TcpListener(address, port);
            listener.Start();
        }
        catch (SocketException error) when (error.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            throw new IOException($"{address}:{port} is in use.", error);
        }
        catch (SocketException)
        {
            // Not this machine's address, or a port for administrators: the error of the real attempt says it.
        }
    }
}
