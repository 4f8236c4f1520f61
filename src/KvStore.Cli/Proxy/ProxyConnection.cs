using System.Buffers;
using System.Net.Sockets;
using KvStore.Client;

namespace KvStore.Cli.Proxy;

/// <summary>Copies bytes between one client and its <see cref="ResumingStream"/>.</summary>
internal static class ProxyConnection
{
    private const int IdleBytes = 4 * 1024, BusyBytes = 64 * 1024;

    /// <summary>A node's default. While the client does not read, the stream cannot move to another node.</summary>
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Returns when either side has ended.</summary>
    public static async Task RunAsync(Socket client, ProxyNodes nodes, KvClientOptions options)
    {
        await using var stream = new ResumingStream(nodes.Preferred, options, nodes);
        nodes.Add(stream);
        var requests = CopyRequestsAsync(client, stream);
        try
        {
            while (true)
            {
                var sending = client.SendAsync(await stream.ReadRepliesAsync());
                _ = sending.IsCompleted ? await sending : await sending.AsTask().WaitAsync(WriteTimeout, options.Time);
            }
        }
        catch (Exception error) when (error is IOException or TimeoutException)
        {
            // A Redis client knows what a closed connection means: its unanswered commands may have run.
        }
        finally
        {
            nodes.Remove(stream);
            await stream.DisposeAsync();
            // Closing a socket that still receives would reset it, and the client could lose its last replies.
            Shutdown(client);
            await requests;
        }
    }

    private static void Shutdown(Socket client)
    {
        try
        {
            client.Shutdown(SocketShutdown.Both);
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            // The client has gone.
        }
    }

    private static async Task CopyRequestsAsync(Socket client, ResumingStream stream)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(IdleBytes);
        try
        {
            while (await client.ReceiveAsync(buffer.AsMemory()) is > 0 and var count)
            {
                await stream.WriteAsync(buffer.AsMemory(0, count));
                var size = count >= IdleBytes ? BusyBytes : IdleBytes;
                if (size == buffer.Length)
                    continue;
                ArrayPool<byte>.Shared.Return(buffer);
                buffer = ArrayPool<byte>.Shared.Rent(size);
            }
            stream.EndRequests();
        }
        catch (Exception error) when (error is IOException or SocketException or ObjectDisposedException)
        {
            await stream.DisposeAsync();
        }
        ArrayPool<byte>.Shared.Return(buffer);
    }
}
