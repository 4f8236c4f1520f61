using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using System.Security.Authentication;

namespace KvStore.Actors.Remoting;

/// <summary>
/// One channel to one node: a queue, and one loop that connects when there is something to send, shakes hands, and then
/// sends whatever is queued in one go, again and again. It alone writes to the connection, which is what keeps the
/// order; what an actor's turn has queued while the loop waited is sent by the turn's own thread at its end.
/// </summary>
internal sealed class TcpChannel : IEndOfTurn
{
    /// <summary>What a node says in some ten seconds to another that does not answer.</summary>
    private const int MaxStaleBytes = 8 * 1024;

    private readonly TcpTransport _transport;
    private readonly Address _remote;
    private readonly Channel _channel;
    private readonly SendQueue _queue;
    private readonly CancellationTokenSource _abort = new();
    private readonly Task _running;

    // Written by the thread that disconnects or by the watcher of the current connection, read by the loop.
    private volatile string? _lost;
    private volatile CancellationTokenSource? _connection;
    private bool _wasConnected;

    // Null while there is no connection. The loop changes it, and not while it waits for the queue.
    private volatile Stream? _stream;

    // What a turn has begun to send, and the connection did not take at once.
    private volatile Task? _unfinished;

    public TcpChannel(TcpTransport transport, Address remote, Channel channel)
    {
        _transport = transport;
        _remote = remote;
        _channel = channel;
        var settings = transport.Settings;
        _queue = new SendQueue(
            settings.MaxFrameBytes,
            settings.MaxMessageBytes,
            channel == Channel.Control ? settings.ControlBufferBytes : settings.DataBufferBytes);
        _running = RunAsync();
    }

    /// <summary>Who answered the last handshake.</summary>
    public PeerIdentity? Peer { get; private set; }

    // Heartbeats don't wait for the end of a turn, which may be a long one.
    private bool IsLent => _channel == Channel.Data && _stream is not null;

    public WriteResult Write(
        string recipient, string? sender, int serializerId, string manifest, ReadOnlySpan<byte> payload) =>
        _queue.Write(recipient, sender, serializerId, manifest, payload, IsLent ? this : null);

    void IEndOfTurn.OnTurnEnded()
    {
        if (!_queue.TryClaim())
            return;
        if (_stream is { } stream && _connection is { } connection)
        {
            var sending = SendAsync(stream, connection.Token);
            if (!sending.IsCompletedSuccessfully)
                _unfinished = sending;
        }
        _queue.GiveBack(isUnfinished: _unfinished is not null);
    }

    public void Disconnect(string reason)
    {
        if (_connection is not { } connection)
        {
            // At once: what is queued from now on is for the next connection.
            DropQueued();
            return;
        }
        _lost = reason;
        CancelQuietly(connection);
        _queue.Interrupt();
    }

    /// <summary>Sends what is queued to a peer that is connected, and ends, by force after the given time.</summary>
    [SuppressMessage("Usage", "VSTHRD003", Justification = "No synchronization context.")]
    public async Task CloseAsync(TimeSpan flush)
    {
        _queue.Close();
        if (_connection is null)
            await _abort.CancelAsync();
        try
        {
            await _running.WaitAsync(flush, _transport.Time);
        }
        catch (TimeoutException)
        {
            await _abort.CancelAsync();
            await _running;
        }
        _abort.Dispose();
    }

    private async Task RunAsync()
    {
        var backoff = _transport.Settings.ReconnectMin;
        while (true)
        {
            await _queue.WaitAsync();
            if (_queue.IsClosed || _abort.IsCancellationRequested)
                break;
            if (!_queue.HasFrames && _lost is null)
                continue;
            if (_lost is not null)
            {
                // Disconnected while there was no connection: what was queued was meant for a node that is gone.
                _lost = null;
                DropQueued();
                continue;
            }
            var failure = await ServeAsync();
            if (failure is null)
            {
                // A short pause here too, or a peer that accepts and closes would be dialled without end.
                backoff = _transport.Settings.ReconnectMin;
                if (!_queue.IsClosed && !await PauseAsync(backoff))
                    break;
                continue;
            }
            _transport.Handler.OnFailed(_remote, inbound: false, failure);
            // Old heartbeats and gossip are worth nothing to a node that comes up at last; data may be. The latest
            // stay, so that there is something to call for.
            if (_channel == Channel.Control && _queue.QueuedBytes > MaxStaleBytes)
                DropQueued();
            if (!await PauseAsync(backoff))
                break;
            backoff = backoff * 2 > _transport.Settings.ReconnectMax ? _transport.Settings.ReconnectMax : backoff * 2;
        }
        DropQueued();
    }

    /// <summary>
    /// One connection from its beginning to its end. Returns why it never came to be; null when it did.
    /// </summary>
    private async Task<string?> ServeAsync()
    {
        Stream stream;
        FrameReader reader;
        PeerIdentity peer;
        using var connection = CancellationTokenSource.CreateLinkedTokenSource(_abort.Token);
        using (var patience = new CancellationTokenSource(_transport.Settings.ConnectTimeout, _transport.Time))
        using (var either = CancellationTokenSource.CreateLinkedTokenSource(_abort.Token, patience.Token))
        {
            try
            {
                (_, stream, reader, peer) = await ConnectAsync(either.Token);
            }
            catch (OperationCanceledException)
            {
                return _abort.IsCancellationRequested
                    ? "closed"
                    : "no answer in time";
            }
            catch (TlsFailedException e)
            {
                _transport.Counters.AddTlsFailure();
                return e.Message;
            }
            catch (Exception e) when (e is SocketException or IOException)
            {
                return e.Message;
            }
            catch (AuthenticationException e)
            {
                _transport.Counters.AddRefused();
                return e.Message;
            }
            catch (RefusedException e)
            {
                _transport.Counters.AddRefused();
                DropQueued();
                return e.Message;
            }
            catch (Exception e) when (e is FormatException or ProtocolVersionException)
            {
                _transport.Counters.AddMalformed();
                return e.Message;
            }
        }
        Peer = peer;
        _transport.Counters.AddConnect(_wasConnected);
        _wasConnected = true;
        _connection = connection;
        _transport.Handler.OnConnected(peer, _channel, inbound: false);
        var watching = WatchAsync(stream, reader, connection.Token);
        var reason = await PumpAsync(stream, connection.Token);
        _connection = null;
        await connection.CancelAsync();
        await stream.DisposeAsync();
        await watching;
        _lost = null;
        // Frames queued by now count on names that this connection's peer knew.
        DropQueued();
        _transport.Handler.OnDisconnected(peer, _channel, inbound: false, reason);
        return null;
    }

    private async Task<PeerCall> ConnectAsync(CancellationToken cancellation)
    {
        using var patience = new CancellationTokenSource(_transport.Settings.DialTimeout, _transport.Time);
        using var dialling = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellation);
        return await PeerCall.OpenAsync(
            _transport.Settings, new Hello(_channel, _transport.Self, _remote), dialling.Token, cancellation);
    }

    private async Task<string> PumpAsync(Stream stream, CancellationToken cancellation)
    {
        _stream = stream;
        try
        {
            while (true)
            {
                if (_unfinished is { } begun)
                {
                    _unfinished = null;
                    await begun;
                }
                if (_lost is { } reason)
                    return reason;
                // Asked first: what was queued before the close is there by then.
                var isClosed = _queue.IsClosed;
                if (_queue.HasFrames)
                    await SendAsync(stream, cancellation);
                else if (isClosed)
                    return "closed";
                else
                    await _queue.WaitAsync();
            }
        }
        catch (OperationCanceledException)
        {
            return _lost ?? "closed";
        }
        catch (Exception e) when (e is IOException or SocketException or ObjectDisposedException)
        {
            return _lost ?? e.Message;
        }
        finally
        {
            _stream = null;
        }
    }

    /// <summary>Sends all that is queued.</summary>
    private async Task SendAsync(Stream stream, CancellationToken cancellation)
    {
        var batch = _queue.Take(out var frames);
        try
        {
            await stream.WriteAsync(batch, cancellation);
        }
        catch
        {
            _transport.Counters.AddDropped(frames);
            throw;
        }
        _queue.Sent();
        _transport.Counters.AddOut(frames, batch.Length);
    }

    /// <summary>The peer has nothing more to say after its Accept, so whatever comes is its end.</summary>
    private async Task WatchAsync(Stream stream, FrameReader reader, CancellationToken cancellation)
    {
        try
        {
            var count = await stream.ReadAsync(reader.Room(), cancellation);
            if (count > 0)
                _transport.Counters.AddMalformed();
            _lost ??= count == 0 ? "the peer closed the connection" : "the peer spoke out of turn";
        }
        catch (OperationCanceledException)
        {
            return;
        }
        catch (Exception e) when (e is IOException or SocketException or ObjectDisposedException)
        {
            _lost ??= e.Message;
        }
        CancelQuietly(_connection);
        _queue.Interrupt();
    }

    private async Task<bool> PauseAsync(TimeSpan pause)
    {
        try
        {
            await Task.Delay(pause, _transport.Time, _abort.Token);
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    private void DropQueued() => _transport.Counters.AddDropped(_queue.Drop());

    private static void CancelQuietly(CancellationTokenSource? source)
    {
        try
        {
            source?.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The connection has just ended by itself, which is what was wanted.
        }
    }
}
