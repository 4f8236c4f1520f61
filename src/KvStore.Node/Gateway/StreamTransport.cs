using System.Buffers;
using System.Net.Sockets;
using KvStore.Loop;
using KvStore.Node.Polling;

namespace KvStore.Node.Gateway;

/// <summary>
/// Turns a client's streams into messages: those of a socket, of TLS on one, or of pipes in this process. It reads
/// ahead of the commands, and so notices a client that leaves while its command blocks.
/// </summary>
/// <param name="input">From the client. A read of no bytes must wait for input.</param>
/// <param name="output">To the client; as a rule the same stream.</param>
/// <param name="network">The socket's stream, which is or lies below the others; null without a socket.</param>
/// <param name="ahead">Bounds the bytes that the actor has not released.</param>
internal sealed partial class StreamTransport(Stream input, Stream output, NetworkStream? network, ReadAhead ahead)
    : IClientTransport, IThreadPoolWorkItem
{
    /// <summary>A long send is written in portions, which tells a slow client from one that has stalled.</summary>
    private const int PortionBytes = 1024 * 1024;

    /// <summary>A read up to this size is copied, so that a short request does not occupy a whole buffer.</summary>
    private const int MaxCopiedBytes = 4 * 1024;

    /// <summary>A message's own memory, which counts too, or a trickling client could queue millions.</summary>
    private const int ChunkOverheadBytes = 64;

    /// <summary>Shorter replies wait for the end of the loop's round, to share the cost of waking the client.</summary>
    private const int MinImmediateBytes = 16 * 1024;

    private readonly ReadSize _readSize = new();
    private ConnectionInbox? _connection;
    private ReadOnlyMemory<byte> _unsent;
    private volatile bool _isStalled;
    private volatile bool _isClosed;
    private volatile bool _isDiscarding;

    // Raised by the actor and reset by the writer.
    private int _stalledChecks;

    // The reader waits for it while it may not read ahead.
    private TaskCompletionSource? _room;

    /// <summary>The loop on which the socket is read and written; null for none.</summary>
    public PollLoop? Loop { get; } = (network as ClientStream)?.Loop;

    /// <inheritdoc/>
    public bool IsStalled => _isStalled;

    private bool MayReadAhead => ahead.HasRoom || _isDiscarding;

    /// <inheritdoc/>
    public void Start(ConnectionInbox connection)
    {
        _connection = connection;
        if (_plain is null)
        {
            _ = ReadAsync();
            return;
        }
        connection.ReadsOn(_plain.Loop);
        _plain.WhenReadable(OnReadable);
    }

    /// <inheritdoc/>
    public void Release(ReadOnlySpan<Received> chunks, int requests)
    {
        var (bytes, held) = (0, 0);
        foreach (var chunk in chunks)
        {
            bytes += chunk.Length;
            held += chunk.Bytes.Length + ChunkOverheadBytes;
            if (chunk.Length > MaxCopiedBytes)
                ReturnBuffer(chunk.Bytes);
        }
        _readSize.Observe(bytes, requests);
        ahead.Add(-held);
        WakeReader();
    }

    /// <inheritdoc/>
    public void Pause(bool isPaused)
    {
        ahead.Pause(isPaused);
        WakeReader();
    }

    /// <inheritdoc/>
    public bool TryReadFurther(bool isLoggedIn)
    {
        ahead.OnStuck(isLoggedIn);
        WakeReader();
        return !ahead.IsExhausted;
    }

    /// <inheritdoc/>
    public int CountStall() => Interlocked.Increment(ref _stalledChecks);

    /// <inheritdoc/>
    public void DiscardInput()
    {
        _isDiscarding = true;
        Interlocked.Exchange(ref _room, null)?.SetResult();
    }

    /// <inheritdoc/>
    public void Send(ReadOnlyMemory<byte> bytes)
    {
        _unsent = bytes;
        if (Loop is null)
            Execute();
        else if (bytes.Length < MinImmediateBytes && PollLoop.Current == Loop && !Loop.IsEndingRound)
            Loop.AtEndOfRound(this);
        else
            Loop.Run(this);
    }

    /// <inheritdoc/>
    public void EndOutput()
    {
        try
        {
            network?.Socket.Shutdown(SocketShutdown.Send);
        }
        catch (SocketException)
        {
            Tell(Disconnected.Instance);
        }
    }

    /// <inheritdoc/>
    public bool IsClosedByClient() => network is ClientStream polled && polled.IsClosedByClient();

    /// <inheritdoc/>
    public async Task CloseAsync(bool isAbort)
    {
        if (!_isClosed)
            ahead.Close();
        _isClosed = true;
        if (network is ClientStream polled)
            await polled.StopWatchingAsync();
        if (isAbort)
            network?.Socket.Close(timeout: 0);
        await input.DisposeAsync();
        await output.DisposeAsync();
    }

    /// <summary>Sends what was put off to the loop.</summary>
    public void Execute() => _ = WriteAsync();

    private void WakeReader()
    {
        if (Volatile.Read(ref _room) is not null && ahead.HasRoom)
            Interlocked.Exchange(ref _room, null)?.SetResult();
    }

    private async Task ReadAsync()
    {
        try
        {
            while (!_isClosed)
            {
                // An idle connection has no buffer.
                _ = await input.ReadAsync(Memory<byte>.Empty);
                var buffer = RentBuffer();
                if (!Deliver(Chunk(buffer, await input.ReadAsync(buffer))))
                    return;
                if (!MayReadAhead)
                    await WaitForRoomAsync();
            }
        }
        catch (Exception error)
        {
            Fail(error);
        }
    }

    private byte[] RentBuffer() => ArrayPool<byte>.Shared.Rent(ahead.Bound(_readSize.Take()));

    private static void ReturnBuffer(byte[] buffer) => ArrayPool<byte>.Shared.Return(buffer);

    // False if no more is to be read.
    private bool Deliver(Received chunk)
    {
        if (chunk.Length == 0)
        {
            Tell(InputEnded.Instance);
            return false;
        }
        if (!_isDiscarding)
        {
            ahead.Add(chunk.Bytes.Length + ChunkOverheadBytes);
            Tell(chunk);
        }
        return !_isClosed;
    }

    private static Received Chunk(byte[] buffer, int length)
    {
        if (length > MaxCopiedBytes)
            return new Received(buffer, length);
        var copy = buffer.AsSpan(0, length).ToArray();
        ReturnBuffer(buffer);
        return new Received(copy, length);
    }

    private async Task WaitForRoomAsync()
    {
        // The reader must not continue within the actor's turn.
        var room = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Interlocked.Exchange(ref _room, room);
        // The actor may have made room before it could see that the reader waits.
        if (!MayReadAhead)
            await room.Task;
    }

    private async Task WriteAsync()
    {
        try
        {
            do
            {
                var length = Math.Min(_unsent.Length, PortionBytes);
                var writing = output.WriteAsync(_unsent[..length]);
                (_unsent, _isStalled) = (length < _unsent.Length ? _unsent[length..] : default, !writing.IsCompleted);
                await writing;
                Volatile.Write(ref _stalledChecks, 0);
            }
            while (!_unsent.IsEmpty);
            _isStalled = false;
            ahead.OnSent();
            // More input waits, so the loop's other sockets have their turn first.
            if (Loop is not null && ahead.HeldBytes > 0)
                Loop.Post(new Reminder(_connection!.Actor, Sent.Instance));
            else
                Tell(Sent.Instance);
        }
        catch (Exception error)
        {
            Fail(error);
        }
    }

    private void Fail(Exception error) =>
        Tell(error is IOException ? Disconnected.Instance : new Status.Failure(error));

    private void Tell(object message)
    {
        if (!_isClosed)
            _connection?.Tell(message);
    }
}
