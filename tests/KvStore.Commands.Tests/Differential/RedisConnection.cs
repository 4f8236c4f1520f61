using System.Net.Sockets;
using System.Text;

namespace KvStore.Commands.Tests.Differential;

/// <summary>A connection to the Unix socket of a <see cref="RedisProcess"/>.</summary>
internal sealed class RedisConnection(Socket socket) : IDisposable
{
    // Only a command that blocks by mistake waits this long.
    private const int ReplyTimeoutMs = 30_000;

    private readonly StreamReader _replies = new(
        new NetworkStream(socket, ownsSocket: true), Encoding.Latin1, detectEncodingFromByteOrderMarks: false);

    /// <summary>Null if nothing listens there yet.</summary>
    public static RedisConnection? TryOpen(string path)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Connect(new UnixDomainSocketEndPoint(path));
        }
        catch (SocketException)
        {
            socket.Dispose();
            return null;
        }
        socket.ReceiveTimeout = ReplyTimeoutMs;
        return new(socket);
    }

    public RespValue Call(params string[] arguments)
    {
        socket.Send(Encoding.Latin1.GetBytes(TestRequest.Encode(arguments)));
        return Read();
    }

    /// <summary>Sends commands as one pipeline, which must be small enough for the socket's buffer.</summary>
    public RespValue[] CallAll(string[][] commands)
    {
        socket.Send(Encoding.Latin1.GetBytes(string.Concat(commands.Select(TestRequest.Encode))));
        return Array.ConvertAll(commands, _ => Read());
    }

    public RespValue Read() => RespValue.Read(_replies);

    public void Dispose() => _replies.Dispose();
}
