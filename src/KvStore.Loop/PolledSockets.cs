using System.Net;
using System.Net.Sockets;

namespace KvStore.Loop;

/// <summary>
/// Connects and accepts on the caller's <see cref="PollLoop"/>, whereas the asynchronous methods of a socket complete
/// on the thread pool.
/// </summary>
public static class PolledSockets
{
    /// <summary>Connects a new socket.</summary>
    /// <exception cref="SocketException">The host can't be reached, or refuses.</exception>
    public static async Task ConnectAsync(Socket socket, IPEndPoint remote, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (!TryConnect(socket, remote))
        {
            await WaitAsync(socket, PollEvents.Write, cancellation);
            if (socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error) is int error and not 0)
                throw new SocketException(error);
        }
        // A NetworkStream takes no other socket.
        socket.Blocking = true;
    }

    /// <summary>Accepts one connection. The listener must stay open until this has completed.</summary>
    /// <exception cref="SocketException">The caller has gone, or the process has no file descriptors left.</exception>
    public static async Task<Socket> AcceptAsync(Socket listener, CancellationToken cancellation)
    {
        await WaitAsync(listener, PollEvents.Read, cancellation);
        return Accept(listener);
    }

    private static bool TryConnect(Socket socket, IPEndPoint remote)
    {
        socket.Blocking = false;
        try
        {
            socket.Connect(remote);
            return true;
        }
        catch (SocketException error) when (error.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
        {
            return false;
        }
    }

    private static Socket Accept(Socket listener)
    {
        listener.Blocking = false;
        var socket = listener.Accept();
        socket.Blocking = true;
        return socket;
    }

    private static async Task WaitAsync(Socket socket, PollEvents events, CancellationToken cancellation)
    {
        var watch = new SocketWatch(PollLoop.Current!, socket);
        try
        {
            await watch.Until(events, cancellation);
        }
        finally
        {
            await watch.CloseAsync();
        }
        cancellation.ThrowIfCancellationRequested();
    }
}
