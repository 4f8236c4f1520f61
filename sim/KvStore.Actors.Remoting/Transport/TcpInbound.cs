using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using KvStore.Loop;

namespace KvStore.Actors.Remoting;

/// <summary>One connection that another node, or anyone at all, has made to this one.</summary>
internal sealed class TcpInbound
{
    private readonly TcpTransport _transport;
    private readonly Socket _socket;
    private readonly CancellationTokenSource _abort;
    private readonly FrameReader _reader = new(Frames.MaxHandshakeBytes);
    private readonly EndPoint? _caller;
    private Stream? _stream;

    // What the reader's buffer has beyond its usual size, and has claimed of the transport's budget.
    private int _bufferBytesHeld;

    // When bytes came last. Written by the loop of this connection, read by a newer one of the same peer.
    private long _heardAt;

    public TcpInbound(TcpTransport transport, Socket socket, CancellationToken closing)
    {
        _transport = transport;
        _socket = socket;
        _caller = socket.RemoteEndPoint;
        _heardAt = transport.Time.GetTimestamp();
        _abort = CancellationTokenSource.CreateLinkedTokenSource(closing);
    }

    /// <summary>Completes when the connection is gone and its last frame handled.</summary>
    public Task Completion { get; private set; } = Task.CompletedTask;

    public void Start() => Completion = RunAsync();

    public void Abort() => _abort.Cancel();

    private async Task RunAsync()
    {
        // So that the connection is known to its owner before anything happens on it.
        await Task.Yield();
        try
        {
            var plain = _transport.ControlLoop is { } loop
                ? new PolledStream(_socket, loop)
                : new NetworkStream(_socket, ownsSocket: true);
            _stream = plain;
            if (await GreetAsync(plain) is not var (stream, hello))
                return;
            if (hello.Channel == Channel.Data && plain is PolledStream polled)
                await polled.MoveToAsync(_transport.Settings.DataLoop!);
            await ServeAsync(stream, hello);
        }
        catch (Exception e) when (e is IOException or SocketException or ObjectDisposedException or OperationCanceledException)
        {
            // It ended before it said which node it is, so there is no name to log.
        }
        finally
        {
            if (_stream is not null)
                await _stream.DisposeAsync();
            _socket.Dispose();
            _transport.Forget(this);
            _abort.Dispose();
        }
    }

    /// <summary>
    /// True once nothing can come from this connection any more: it has ended, or nothing has come for so long that the
    /// peer is not there. False when the peer speaks meanwhile.
    /// </summary>
    public async Task<bool> FallsSilentAsync(CancellationToken cancellation)
    {
        var heardAt = Volatile.Read(ref _heardAt);
        var left = _transport.Settings.LongestSilence - _transport.Time.GetElapsedTime(heardAt);
        if (left > TimeSpan.Zero)
            await Task.WhenAny(Completion, Task.Delay(left, _transport.Time, cancellation));
        return Completion.IsCompleted || Volatile.Read(ref _heardAt) == heardAt;
    }

    private async Task<(Stream Stream, Hello Hello)?> GreetAsync(NetworkStream plain)
    {
        using var patience = new CancellationTokenSource(_transport.Settings.HandshakeTimeout, _transport.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(_abort.Token, patience.Token);
        HandshakeStream? handshake = null;
        Hello hello;
        try
        {
            _stream = await TcpStreams.AcceptAsync(plain, _transport.Settings, either.Token);
            handshake = new HandshakeStream(_stream, _reader, _transport.Settings.Secret);
            hello = await handshake.ListenAsync(either.Token);
        }
        catch (OperationCanceledException) when (patience.IsCancellationRequested)
        {
            _transport.Counters.AddHandshakeTimeout();
            Report($"no handshake within {_transport.Settings.HandshakeTimeout.TotalSeconds} s");
            return null;
        }
        catch (TlsFailedException e)
        {
            _transport.Counters.AddTlsFailure();
            Report(e.Message);
            return null;
        }
        catch (AuthenticationException e)
        {
            _transport.Counters.AddRefused();
            Report(e.Message);
            return null;
        }
        catch (FormatException e)
        {
            _transport.Counters.AddMalformed();
            Report(_reader.BeginsLikeTls ? "the peer uses TLS, but this node has enable-ssl off" : e.Message);
            return null;
        }
        catch (ProtocolVersionException e)
        {
            await RefuseAsync(handshake!, remote: null, e.Message);
            return null;
        }
        var objection = Handshake.Judge(hello, _transport.Self) ?? _transport.Handler.Objection(hello.Sender);
        if (objection is null && !await _transport.TryReplaceAsync(hello, this, _abort.Token))
            objection = $"{hello.Sender.Address} is connected, and speaks";
        if (objection is not null)
        {
            await RefuseAsync(handshake, hello.Sender.Address, objection);
            return null;
        }
        await handshake.AcceptAsync(_transport.Self, _abort.Token);
        return (_stream, hello);
    }

    private void Report(string reason) =>
        _transport.Handler.OnFailed(remote: null, inbound: true, $"{reason} ({_caller})");

    private async Task RefuseAsync(HandshakeStream handshake, Address? remote, string reason)
    {
        _transport.Counters.AddRefused();
        if (remote is null)
            Report(reason);
        else
            _transport.Handler.OnFailed(remote, inbound: true, reason);
        await handshake.RefuseAsync(reason, _abort.Token);
    }

    private async Task ServeAsync(Stream stream, Hello hello)
    {
        var peer = hello.Sender;
        string reason;
        _transport.Handler.OnConnected(peer, hello.Channel, inbound: true);
        try
        {
            reason = await ReceiveAsync(stream, peer);
        }
        catch (FormatException e)
        {
            _transport.Counters.AddMalformed();
            reason = e.Message;
        }
        catch (Exception e) when (e is IOException or SocketException or ObjectDisposedException)
        {
            reason = e.Message;
        }
        catch (OperationCanceledException)
        {
            reason = "closed, or replaced by a newer connection";
        }
        _transport.Handler.OnDisconnected(peer, hello.Channel, inbound: true, reason);
    }

    private async Task<string> ReceiveAsync(Stream stream, PeerIdentity peer)
    {
        var assembly = new ChunkAssembly(_transport.Settings.MaxMessageBytes, _transport.Reassembly);
        var messages = new MessageFrameReader(assembly);
        _reader.Trust(_transport.Settings.MaxFrameBytes);
        try
        {
            HandleReceived(messages, peer);
            while (true)
            {
                var room = _reader.Room();
                if (!TryHoldBuffer(_reader.BufferBytes - FrameReader.UsualBytes))
                {
                    _transport.Counters.AddUnassembled();
                    return $"frames that are still arriving hold {_transport.FrameBuffers.HeldBytes} bytes already";
                }
                var count = await stream.ReadAsync(room, _abort.Token);
                if (count == 0)
                    return "the peer closed the connection";
                Volatile.Write(ref _heardAt, _transport.Time.GetTimestamp());
                _reader.Received(count);
                _transport.Counters.AddIn(0, count);
                HandleReceived(messages, peer);
            }
        }
        finally
        {
            if (assembly.IsMissingParts)
                _transport.Counters.AddUnassembled();
            assembly.Close();
            TryHoldBuffer(0);
        }
    }

    private bool TryHoldBuffer(int bytes)
    {
        if (bytes > _bufferBytesHeld && !_transport.FrameBuffers.TryClaim(bytes - _bufferBytesHeld))
            return false;
        if (bytes < _bufferBytesHeld)
            _transport.FrameBuffers.Release(_bufferBytesHeld - bytes);
        _bufferBytesHeld = bytes;
        return true;
    }

    private void HandleReceived(MessageFrameReader messages, PeerIdentity peer)
    {
        var handled = 0;
        try
        {
            while (_reader.TryRead(out var frame))
            {
                if (messages.TryRead(frame, out var message, out var wasSkipped))
                {
                    handled++;
                    if (frame[0] == (byte)FrameKind.Part)
                        _transport.Counters.AddReassembled();
                    _transport.Handler.OnFrame(peer, message);
                }
                else if (wasSkipped)
                {
                    _transport.Counters.AddUnassembled();
                }
                messages.Done();
            }
        }
        finally
        {
            _transport.Counters.AddIn(handled, 0);
        }
    }
}
