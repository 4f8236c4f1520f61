using System.Globalization;
using System.Net.Sockets;
using System.Text;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Scaling;

/// <summary>A blocking RESP2 client that skips over replies, so that it takes little CPU from the servers.</summary>
internal sealed class Connection(int port) : IDisposable
{
    private readonly TcpClient _client = new("127.0.0.1", port)
    {
        NoDelay = true,
        ReceiveTimeout = (int)Launcher.Patience.TotalMilliseconds,
    };

    private byte[] _buffer = new byte[256 * 1024];
    private int _start;
    private int _end;

    /// <summary>The last bulk string that was received. It is valid until the next call.</summary>
    public ReadOnlyMemory<byte> Reply { get; private set; }

    /// <summary>Sends a command, and returns its error; null for none.</summary>
    public string? Call(string command) => Call(new Template(command, size: 0).Encode(0, 0, default));

    /// <summary>Sends requests, and returns the first error among their replies; null for none.</summary>
    public string? Call((ReadOnlyMemory<byte> Bytes, int Count) requests)
    {
        _client.Client.Send(requests.Bytes.Span);
        string? error = null;
        for (var left = requests.Count; left > 0; left--)
        {
            int length;
            while ((length = _buffer.AsSpan(_start.._end).IndexOf((byte)'\n')) < 0)
                Receive();
            var kind = (char)_buffer[_start];
            var line = _buffer.AsSpan(_start + 1, length - 2);
            _start += length + 1;
            if (kind == '-')
                error ??= Encoding.ASCII.GetString(line);
            else if (kind == '*')
                left += Math.Max(0, int.Parse(line, CultureInfo.InvariantCulture));
            else if (kind == '$' && line[0] != '-')
                ReadBulk(int.Parse(line, CultureInfo.InvariantCulture));
        }
        return error;
    }

    public void Dispose() => _client.Dispose();

    private void ReadBulk(int length)
    {
        while (_end - _start < length + 2)
            Receive();
        Reply = _buffer.AsMemory(_start, length);
        _start += length + 2;
    }

    private void Receive()
    {
        _buffer.AsSpan(_start.._end).CopyTo(_buffer);
        (_start, _end) = (0, _end - _start);
        if (_end == _buffer.Length)
            Array.Resize(ref _buffer, 2 * _end);
        var read = _client.Client.Receive(_buffer.AsSpan(_end));
        _end += read > 0 ? read : throw new IOException("The server closed the connection.");
    }
}
