using System.Net.Sockets;

namespace KvStore.Loop;

/// <summary>
/// A socket whose reads wait on a <see cref="PollLoop"/>, and complete there. It has one reader, which uses
/// <see cref="ReadAsync(Memory{byte}, CancellationToken)"/>, and ends with <see cref="DisposeAsync"/>.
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
        _watch = new SocketWatch(loop, (int)socket.Handle);
    }

    /// <summary>Waits on another loop from the next read on. Called by the reader, between two reads.</summary>
    public async Task MoveToAsync(PollLoop loop)
    {
        await _watch.CloseAsync();
        (_watch, _allowance) = (new SocketWatch(loop, (int)Socket.Handle), 0);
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
    public override async ValueTask DisposeAsync()
    {
        await _watch.CloseAsync();
        await base.DisposeAsync();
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
            _ => throw new IOException($"The connection has ended: {error}.", new SocketException((int)error)),
        };
    }
}
