using System.Buffers;
using System.Net.Sockets;

namespace KvStore.Loop;

/// <summary>
/// A peer's socket, which waits on a <see cref="PollLoop"/>. It has one reader and one writer. Use only the
/// asynchronous methods that take memory, and end with <see cref="DisposeAsync"/>.
/// </summary>
/// <remarks>
/// It must be the first to read the socket: once .NET has waited for one, every arrival wakes a thread of .NET too.
/// </remarks>
public sealed class PolledStream : NetworkStream
{
    /// <summary>
    /// After so many bytes the loop's other sockets have their turn. One peer brings what all its clients have written,
    /// and would fall behind with the share of one client.
    /// </summary>
    private const int MaxReadAtOnce = 1024 * 1024;

    private SocketWatch _watch;

    // So much may be read before the next wait.
    private int _allowance;

    /// <summary>Takes over a connected socket, and holds the loop.</summary>
    public PolledStream(Socket socket, PollLoop loop)
        : base(socket, ownsSocket: true)
    {
        socket.Blocking = false;
        _watch = new SocketWatch(loop, socket) { IsUrgent = true };
    }

    /// <summary>The loop on which reads complete.</summary>
    public PollLoop Loop => _watch.Loop;

    /// <summary>Completes when the socket has taken all of the last write. Read by the writer.</summary>
    public Task Drained { get; private set; } = Task.CompletedTask;

    /// <summary>
    /// While set, it runs the continuations of reads and writes in place of the loop, and <see cref="DisposeAsync"/>
    /// leaves the stream open for its owner to close. Set on the loop.
    /// </summary>
    public Action<Action>? Borrower
    {
        get => _watch.Borrower;
        set => _watch.Borrower = value;
    }

    /// <summary>Waits on another loop from the next read on. Called by the reader, between two reads.</summary>
    public async Task MoveToAsync(PollLoop loop)
    {
        await _watch.CloseAsync();
        (_watch, _allowance) = (new SocketWatch(loop, Socket) { IsUrgent = true }, 0);
    }

    /// <inheritdoc/>
    /// <remarks>
    /// A read of no bytes, by which TLS waits before it takes a buffer, ends at once. After a cancelled read the stream
    /// can only be closed.
    /// </remarks>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (!buffer.IsEmpty)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (_allowance <= 0)
            {
                if (!await _watch.Until(PollEvents.Read, cancellationToken))
                    throw new OperationCanceledException();
                _allowance = MaxReadAtOnce;
            }
            if (Receive(buffer.Span) is { } count)
                return count;
        }
        return 0;
    }

    /// <inheritdoc/>
    /// <remarks>
    /// Waits only for the previous write: bytes that the socket does not take are copied, and sent by the loop. A
    /// writer on another thread awaits <see cref="Drained"/> in between. Its writes then complete at once, so TLS above
    /// this stream has no continuation that .NET could queue to the thread pool, if each write fits in one TLS record.
    /// </remarks>
    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        await Drained;
        var count = Send(buffer.Span);
        if (count < buffer.Length)
            Drained = DrainAsync(buffer[count..], cancellationToken);
    }

    /// <summary>Ends all waits. Once this completes, the stream can be disposed without a wait.</summary>
    public Task StopWatchingAsync() => _watch.CloseAsync();

    /// <inheritdoc/>
    public override async ValueTask DisposeAsync()
    {
        if (Borrower is not null)
            return;
        await StopWatchingAsync();
        await base.DisposeAsync();
    }

    private static IOException Ended(SocketError error) =>
        new($"The connection has ended: {error}.", new SocketException((int)error));

    private async Task DrainAsync(ReadOnlyMemory<byte> rest, CancellationToken cancellation)
    {
        var copy = ArrayPool<byte>.Shared.Rent(rest.Length);
        rest.CopyTo(copy);
        for (var sent = 0; sent < rest.Length; sent += Send(copy.AsSpan(sent..rest.Length)))
        {
            if (!await _watch.Until(PollEvents.Write, cancellation))
                throw Ended(SocketError.OperationAborted);
        }
        ArrayPool<byte>.Shared.Return(copy);
    }

    private int Send(ReadOnlySpan<byte> bytes)
    {
        var count = Socket.Send(bytes, SocketFlags.None, out var error);
        return error is SocketError.Success or SocketError.WouldBlock ? count : throw Ended(error);
    }

    // Null where nothing is there.
    private int? Receive(Span<byte> buffer)
    {
        var count = Socket.Receive(buffer, SocketFlags.None, out var error);
        // A buffer with room left has taken all there was.
        _allowance = count == buffer.Length ? _allowance - count : 0;
        return error switch
        {
            SocketError.Success => count,
            SocketError.WouldBlock => null,
            _ => throw Ended(error),
        };
    }
}
