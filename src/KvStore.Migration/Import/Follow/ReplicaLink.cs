using System.Buffers;
using System.Globalization;
using System.Text;
using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Migration.Import.Follow;

/// <summary>
/// A replica's connection to Redis or Valkey. Empty lines keep it alive while the source prepares a snapshot.
/// <code>
/// answer   = "+CONTINUE" [ id ] CRLF stream | "+FULLRESYNC" id offset CRLF snapshot stream
/// snapshot = "$" length CRLF rdb | "$EOF:" mark CRLF rdb mark                    the second is diskless
/// </code>
/// </summary>
internal sealed class ReplicaLink(Stream stream) : IDisposable
{
    private const int MarkBytes = 40;
    private const int MaxLineBytes = 1024;
    private const int BufferBytes = 256 * 1024;

    /// <summary>
    /// FAILOVER promotes any replica that has acknowledged exactly the source's offset, and WAIT counts it. No stream
    /// ends after one byte, whereas 0 is the offset of a source that has not sent anything yet.
    /// </summary>
    private const int AcknowledgedOffset = 1;

    /// <summary>Redis's default <c>repl-timeout</c>. An idle source sends PING every 10 s.</summary>
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    private readonly byte[] _buffer = new byte[BufferBytes];
    private readonly PeriodicTimer _acknowledgements = new(Tick);
    private Task<int>? _reading;

    public static async Task<ReplicaLink> OpenAsync(Endpoint source, TimeSpan timeout)
    {
        try
        {
            var options = source.Access.Options(timeout);
            return new((await Dialer.DialAsync(new(source.Host, source.Port), options, CancellationToken.None)).Stream);
        }
        catch (KvConnectionException error)
        {
            throw new NoConnectionException(error.Message);
        }
    }

    /// <summary>Returns where the stream starts. In the phase of copying, a snapshot comes first.</summary>
    public async Task<Checkpoint> SyncAsync(AccessOptions access, Checkpoint? stored)
    {
        if (access.Password is not null)
            await AskAsync("AUTH", access.User, access.Password);
        await AskAsync("REPLCONF", "capa", "eof", "capa", "psync2");
        // Otherwise Valkey uses an older format, and gives up at a field's deadline. Redis refuses the option.
        await SendAsync("REPLCONF", "version", "9.0.0");
        await ReadLineAsync();
        var exact = stored is { Phase: FollowPhase.Following } ? stored : null;
        var answer = await AskAsync("PSYNC", exact?.ReplicationId ?? "?", (exact?.Offset + 1) ?? -1);
        return answer.Split(' ') switch
        {
            ["+CONTINUE"] when exact is not null => exact,
            ["+CONTINUE", var id] when exact is not null => exact with { ReplicationId = id },
            ["+FULLRESYNC", var id, var offset] => new(FollowPhase.Copying, id, NumberOf(offset), Database: 0),
            _ => throw new FailedException($"the source answered PSYNC with '{answer}'"),
        };
    }

    /// <summary>Writes the snapshot to a seekable file.</summary>
    public async Task DownloadAsync(Stream file, Action<long> onProgress)
    {
        var header = await ReadLineAsync();
        var mark = header.StartsWith("$EOF:", StringComparison.Ordinal) ? Encoding.ASCII.GetBytes(header[5..]) : null;
        var length = mark is null ? NumberOf(header[1..]) : long.MaxValue;
        byte[] tail = [];
        // Nothing follows the mark until the first acknowledgement.
        while (file.Position < length && !(mark is not null && tail.AsSpan().SequenceEqual(mark)))
        {
            var count = await ReadAsync((int)Math.Min(BufferBytes, length - file.Position));
            await file.WriteAsync(_buffer.AsMemory(0, count));
            tail = [.. tail.Concat(_buffer[Math.Max(0, count - MarkBytes)..count]).TakeLast(MarkBytes)];
            onProgress(file.Position);
        }
        file.SetLength(file.Position - (mark?.Length ?? 0));
    }

    /// <summary>Sends a sign of life every second from now on, or the source would drop the link.</summary>
    public void StartAcknowledging() => _ = AcknowledgeAsync();

    /// <summary>The next bytes of the stream, valid until the next call; none if a second passes without any.</summary>
    public async Task<ReadOnlyMemory<byte>> ReceiveAsync()
    {
        _reading ??= ReadAsync(BufferBytes);
        try
        {
            var count = await _reading.WaitAsync(Tick);
            _reading = null;
            return _buffer.AsMemory(0, count);
        }
        catch (TimeoutException)
        {
            return default;
        }
    }

    public void Dispose()
    {
        _acknowledgements.Dispose();
        stream.Dispose();
    }

    private static long NumberOf(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw new FailedException($"the source sent '{text}' instead of a snapshot");

    private static NoConnectionException Lost(string cause) => new($"lost the source's stream: {cause}");

    private async Task AcknowledgeAsync()
    {
        try
        {
            do
            {
                await SendAsync("REPLCONF", "ACK", AcknowledgedOffset);
            }
            while (await _acknowledgements.WaitForNextTickAsync());
        }
        catch (Exception error) when (error is NoConnectionException or ObjectDisposedException)
        {
            // The next read reports it.
        }
    }

    private async Task<string> AskAsync(params KvValue[] words)
    {
        await SendAsync(words);
        var answer = await ReadLineAsync();
        return answer.Split(' ')[0] switch
        {
            "-LOADING" or "-BUSY" or "-NOMASTERLINK" => throw Lost(answer[1..]),
            ['-', ..] => throw new FailedException(
                $"the source refused {words[0]}: {answer[1..]}; if it allows no replicas, import without --follow"),
            _ => answer,
        };
    }

    private async Task SendAsync(params KvValue[] words)
    {
        var request = new ArrayBufferWriter<byte>();
        RequestWriter.Write(request, words);
        try
        {
            await stream.WriteAsync(request.WrittenMemory);
        }
        catch (IOException error)
        {
            throw Lost(Dialer.Reason(error));
        }
    }

    // Byte by byte, so that nothing after the line is consumed.
    private async Task<string> ReadLineAsync()
    {
        var line = new StringBuilder();
        while (line.Length < MaxLineBytes)
        {
            await ReadAsync(1);
            if (_buffer[0] == '\n' && line.Length > 0)
                return line.ToString();
            if (_buffer[0] is not ((byte)'\r' or (byte)'\n'))
                line.Append((char)_buffer[0]);
        }
        throw new FailedException($"the source sent a line of more than {MaxLineBytes} bytes");
    }

    private async Task<int> ReadAsync(int maxBytes)
    {
        using var silence = new CancellationTokenSource(MaxSilence);
        try
        {
            var count = await stream.ReadAsync(_buffer.AsMemory(0, maxBytes), silence.Token);
            return count > 0 ? count : throw Lost("it closed the connection");
        }
        catch (IOException error)
        {
            throw Lost(Dialer.Reason(error));
        }
        catch (OperationCanceledException)
        {
            throw Lost($"it was silent for {MaxSilence.TotalSeconds} s");
        }
    }
}
