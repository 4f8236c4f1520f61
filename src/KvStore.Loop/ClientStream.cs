using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace KvStore.Loop;

/// <summary>
/// A client's socket, whose reads and writes wait on a <see cref="PollLoop"/> and complete there. Unlike a peer's
/// <see cref="PolledStream"/>, it gets one read each time that the loop serves its sockets. Use only the asynchronous
/// methods that take memory, and end with <see cref="DisposeAsync"/>.
/// </summary>
public sealed class ClientStream : NetworkStream
{
    /// <summary>After so many bytes the loop's other sockets have their turn, though the client takes more.</summary>
    private const int MaxSentAtOnce = 1024 * 1024;

    private readonly SocketWatch _watch;
    private bool _isReadable;
    private int _sentBytes;

    /// <summary>Takes over a connected socket, and holds the loop.</summary>
    public ClientStream(Socket socket, PollLoop loop)
        : base(socket, ownsSocket: true)
    {
        socket.Blocking = false;
        Loop = loop;
        _watch = new SocketWatch(loop, socket);
    }

    /// <summary>The loop on which it waits.</summary>
    public PollLoop Loop { get; }

    /// <summary>While true, reads complete on the thread pool: a TLS handshake would block the loop for 1 ms.</summary>
    public bool IsHandshaking { get; set; }

    /// <summary>Whether the next read would find the end of the input. Called from any thread.</summary>
    public bool IsClosedByClient()
    {
        try
        {
            return Socket.Receive(stackalloc byte[1], SocketFlags.Peek, out var error) == 0
                && error != SocketError.WouldBlock;
        }
        catch (ObjectDisposedException)
        {
            return true;
        }
    }

    /// <inheritdoc/>
    /// <remarks>A read of no bytes waits for input. Closing the stream ends a read as the end of input does.</remarks>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (_isReadable || await _watch.Until(PollEvents.Read, cancellationToken))
        {
            if (IsHandshaking && PollLoop.Current is not null)
                await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            _isReadable = buffer.IsEmpty;
            if (buffer.IsEmpty)
                return 0;
            if (TryReceive(buffer.Span, out var count))
                return count;
        }
        cancellationToken.ThrowIfCancellationRequested();
        return 0;
    }

    /// <inheritdoc/>
    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (!buffer.IsEmpty)
        {
            var portion = buffer[..Math.Min(buffer.Length, MaxSentAtOnce)];
            var count = Socket.Send(portion.Span, SocketFlags.None, out var error);
            if (error is not (SocketError.Success or SocketError.WouldBlock))
                throw Ended(error);
            buffer = buffer[count..];
            _sentBytes += count;
            if (error == SocketError.Success && _sentBytes < MaxSentAtOnce)
                continue;
            _sentBytes = 0;
            if (!await _watch.Until(PollEvents.Write, cancellationToken))
                throw Ended(SocketError.OperationAborted);
        }
    }

    /// <summary>Calls a reader on the loop, once, when there may be input. Use it instead of the other reads.</summary>
    public void WhenReadable(Action reader) => _watch.When(PollEvents.Read, reader);

    /// <summary>Reads for such a reader; false if there is no input yet. No bytes are the end of the input.</summary>
    /// <exception cref="IOException">The connection has failed.</exception>
    public bool TryRead(Span<byte> buffer, out int count)
    {
        count = 0;
        return !_watch.GoesOn() || TryReceive(buffer, out count);
    }

    /// <summary>Ends all waits. The socket may be closed once this completes.</summary>
    public Task StopWatchingAsync() => _watch.CloseAsync();

    /// <inheritdoc/>
    public override async ValueTask DisposeAsync()
    {
        await StopWatchingAsync();
        await base.DisposeAsync();
    }

    private bool TryReceive(Span<byte> buffer, out int count)
    {
        count = Socket.Receive(buffer, SocketFlags.None, out var error);
        if (error is not (SocketError.Success or SocketError.WouldBlock))
            throw Ended(error);
        return error == SocketError.Success;
    }

    private static IOException Ended(SocketError error) =>
        new($"The client's connection has ended: {error}.", new SocketException((int)error));
}
