using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace KvStore.EndToEnd.Tests.Processes;

/// <summary>
/// Loopback ports that stay reserved until this process ends, so that a node can restart on its old address. A
/// reservation is a socket with SO_REUSEADDR that is bound but does not listen. Linux never chooses such a port for
/// another socket, refuses connections to it, and lets a server that names the port listen there. Other systems would
/// refuse the server too, so there the port is chosen by the system but not kept.
/// </summary>
internal static class ReservedPorts
{
    private const int MaxAttempts = 100;

    // <asm-generic/socket.h>. SocketOptionName.ReuseAddress would set SO_REUSEPORT as well.
    private const int SocketLevel = 1;
    private const int ReuseAddress = 2;

    private static readonly ConcurrentBag<Socket> Reservations = [];

    /// <summary>Reserves a port that the system chooses.</summary>
    public static int Next()
    {
        // On Linux, Socket.Bind sets SO_REUSEADDR.
        var socket = NewSocket();
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var port = ((IPEndPoint)socket.LocalEndPoint!).Port;
        if (OperatingSystem.IsLinux())
            Reservations.Add(socket);
        else
            socket.Dispose();
        return port;
    }

    /// <summary>Reserves consecutive ports, as <c>local</c> needs them, and returns the first. Linux only.</summary>
    public static int NextRange(int count)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var first = Next();
            if (Enumerable.Range(first + 1, count - 1).All(TryReserve))
                return first;
        }
        throw new InvalidOperationException($"Found no {count} consecutive free ports in {MaxAttempts} attempts.");
    }

    /// <summary>Reserves one particular port, unless it is in use or already reserved. Linux only.</summary>
    public static bool TryReserve(int port)
    {
        if (port > IPEndPoint.MaxPort)
            return false;
        // SO_REUSEADDR is set after the bind, which would otherwise succeed on the reservation of another test.
        var socket = NewSocket();
        var address = new IPEndPoint(IPAddress.Loopback, port).Serialize();
        if (Bind((int)socket.Handle, address.Buffer.ToArray(), address.Size) != 0)
        {
            socket.Dispose();
            return false;
        }
        socket.SetRawSocketOption(SocketLevel, ReuseAddress, BitConverter.GetBytes(1));
        Reservations.Add(socket);
        return true;
    }

    private static Socket NewSocket() => new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    [DllImport("libc", EntryPoint = "bind")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Bind(int socket, byte[] address, int addressSize);
}
