using System.Net.Sockets;

namespace KvStore.Hosting.Tests.Journal;

/// <summary>A connection that breaks instead of delivering a reply, when it is told to.</summary>
internal sealed class LossyStream(Socket socket, Func<bool> losesReply, Action<byte[]>? onSend)
    : NetworkStream(socket, ownsSocket: true)
{
    public static KvClient CreateClient(string servers, Func<bool> losesReply, Action<byte[]>? onSend = null)
    {
        var options = KvClientOptions.Parse(servers);
        options.ConnectCallback = async (node, cancellation) =>
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            await socket.ConnectAsync(node.Host, node.Port, cancellation);
            return new LossyStream(socket, losesReply, onSend);
        };
        return new KvClient(options);
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        onSend?.Invoke(buffer.ToArray());
        return base.WriteAsync(buffer, cancellationToken);
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var count = await base.ReadAsync(buffer, cancellationToken);
        // Only the writing scripts reply with an integer.
        return count > 0 && buffer.Span[0] == ':' && losesReply() ? throw new IOException("reply lost") : count;
    }
}
