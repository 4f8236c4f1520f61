using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using KvStore.Loop;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace KvStore.Node.Polling;

/// <summary>
/// A client's socket as Kestrel sees it: a pipe that the loop fills, and one that is sent from whichever thread has
/// flushed it. Both run their reader on the thread that wrote, so that a request, its commands and the reply are one
/// stack on the loop.
/// </summary>
internal sealed class PollConnection : DefaultConnectionContext, IPolled, IThreadPoolWorkItem
{
    /// <summary>
    /// Of what a client has sent, so much is read ahead of the commands. A longer request is taken in nevertheless,
    /// since its reader examines all there is. One read must not reach it, or the socket would not be watched for its
    /// end while a command of that read blocks.
    /// </summary>
    private const int MaxReadAheadBytes = ReadSize.MaxBytes + (256 * 1024);

    /// <summary>A flush of replies waits for the client once it has so many still to take.</summary>
    private const int MaxUnsentBytes = 64 * 1024;

    /// <summary>Half a megabyte: more than a socket takes at once.</summary>
    private const int MaxBlocksPerSend = 32;

    /// <summary>After so many bytes others have their turn, though the client would take more.</summary>
    private const int MaxSentAtOnce = 1024 * 1024;

    private readonly TimeSpan _linger;
    private readonly Socket _socket;
    private readonly int _file;
    private readonly PollLoop _loop;
    private readonly Pipe _input;
    private readonly Pipe _output;
    private readonly ReadSize _readSize = new();
    private readonly CancellationTokenSource _gone = new();
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _sending;
    private long _sentAtOnce;

    // Used on the loop only.
    private long _name;
    private PollEvents _watched;
    private bool _hasEnded;

    // Set by any thread, which then posts the connection to the loop.
    private volatile TaskCompletionSource? _writable;
    private volatile bool _isFull;
    private volatile bool _isDisposed;
    private volatile ConnectionAbortedException? _aborted;

    public PollConnection(Socket socket, PollLoop loop, BlockPool pool, long id, bool handshakes, TimeSpan linger)
        : base(id.ToString(System.Globalization.CultureInfo.InvariantCulture))
    {
        _socket = socket;
        _file = (int)socket.Handle;
        _loop = loop;
        _linger = linger;
        var scheduler = handshakes ? new LoopScheduler() : PipeScheduler.Inline;
        _input = NewPipe(pool, scheduler, MaxReadAheadBytes);
        _output = NewPipe(pool, scheduler, MaxUnsentBytes);
        Transport = new DuplexPipe(_input.Reader, _output.Writer);
        LocalEndPoint = socket.LocalEndPoint;
        RemoteEndPoint = socket.RemoteEndPoint;
        ConnectionClosed = _gone.Token;
        Features.Set(this);
        Features.Set(loop);
        Features.Set(_readSize);
        Features.Set(scheduler as LoopScheduler);
        Features.Set<IMemoryPoolFeature>(new MemoryPoolFeature(pool));
        loop.Hold();
        _sending = SendAsync();
    }

    /// <summary>
    /// Called on the loop when the input ends, and so before any command that another client sends afterwards.
    /// </summary>
    public Action? InputEnded { get; set; }

    /// <summary>Whether the next read would find the end of the input. Called from any thread.</summary>
    public bool IsClosedByClient()
    {
        try
        {
            return _socket.Receive(stackalloc byte[1], SocketFlags.Peek, out var error) == 0
                && error != SocketError.WouldBlock;
        }
        catch (ObjectDisposedException)
        {
            return true;
        }
    }

    /// <inheritdoc/>
    public void OnReady(PollEvents events)
    {
        if ((events & ~PollEvents.Read) != PollEvents.None && _writable is { } writable)
        {
            _writable = null;
            writable.TrySetResult();
        }
        if ((events & ~PollEvents.Write) != PollEvents.None && !_hasEnded && !_isFull)
            Read();
        Watch();
    }

    /// <inheritdoc/>
    /// <remarks>
    /// Called on the loop to begin, and after another thread has changed what the connection waits for.
    /// </remarks>
    void IThreadPoolWorkItem.Execute()
    {
        if (_closed.Task.IsCompleted)
            return;
        // Read once: what another thread sets meanwhile comes with a call of its own, and the socket must not be closed
        // while it is watched.
        var (isDisposed, aborted) = (_isDisposed, _aborted);
        if (isDisposed || aborted is not null)
        {
            EndInput(aborted);
            Interlocked.Exchange(ref _writable, null)?.TrySetCanceled();
        }
        Watch();
        // An aborted one is reset at once, whatever its code still waits for: the client learns of it, and what it has
        // not taken is given up.
        if (aborted is not null)
            _socket.Close(timeout: 0);
        if (!isDisposed)
            return;
        _socket.Close();
        _loop.Release();
        _closed.TrySetResult();
    }

    /// <inheritdoc/>
    public override void Abort(ConnectionAbortedException abortReason)
    {
        _aborted = abortReason;
        _output.Reader.CancelPendingRead();
        _loop.Post(this);
    }

    /// <inheritdoc/>
    public override async ValueTask DisposeAsync()
    {
        await _input.Reader.CompleteAsync();
        await _output.Writer.CompleteAsync();
        try
        {
            await _sending.WaitAsync(_linger);
        }
        catch (TimeoutException)
        {
            Abort(new ConnectionAbortedException("The client did not take its last replies."));
            await _sending;
        }
        _isDisposed = true;
        _loop.Post(this);
        await _closed.Task;
        await base.DisposeAsync();
    }

    private static Pipe NewPipe(BlockPool pool, PipeScheduler scheduler, int pauseBytes) => new(new PipeOptions(
        pool,
        readerScheduler: scheduler,
        writerScheduler: scheduler,
        pauseWriterThreshold: pauseBytes,
        resumeWriterThreshold: pauseBytes / 2,
        useSynchronizationContext: false));

    private void Read()
    {
        // No more room than has arrived, or a client that trickles would get a large array for each byte.
        var room = _input.Writer.GetSpan(_readSize.Take() is > 0 and var most ? Math.Min(most, _socket.Available) : 0);
        var count = _socket.Receive(room, SocketFlags.None, out var error);
        if (error == SocketError.WouldBlock)
            return;
        if (error != SocketError.Success || count == 0)
        {
            EndInput(
                error == SocketError.Success ? null : new ConnectionResetException($"The client is gone: {error}."));
            return;
        }
        _input.Writer.Advance(count);
        // Runs the connection's code to where it next waits for something.
        var flush = _input.Writer.FlushAsync();
        if (!flush.IsCompleted)
        {
            _isFull = true;
            _ = ReadOnAsync(flush);
        }
        else if (flush.Result.IsCompleted)
        {
            EndInput(null);
        }
    }

    private async Task ReadOnAsync(ValueTask<FlushResult> flush)
    {
        await flush;
        _isFull = false;
        _loop.Post(this);
    }

    private void EndInput(Exception? error)
    {
        if (_hasEnded)
            return;
        _hasEnded = true;
        InputEnded?.Invoke();
        _input.Writer.Complete(error);
        // Its listeners are not to run here, where they would keep all others waiting.
        ThreadPool.UnsafeQueueUserWorkItem(static gone => gone.Cancel(), _gone, preferLocal: false);
    }

    /// <summary>
    /// Has the loop watch for what is waited for, and for nothing else: what is not taken would be reported for ever.
    /// </summary>
    private void Watch()
    {
        var wanted = (_hasEnded || _isFull ? PollEvents.None : PollEvents.Read)
            | (_writable is null ? PollEvents.None : PollEvents.Write);
        if (_isDisposed || _aborted is not null)
            wanted = PollEvents.None;
        if (wanted == _watched)
            return;
        if (_watched == PollEvents.None)
            _name = _loop.Watch(_file, wanted, this);
        else if (wanted == PollEvents.None)
            _loop.Forget(_file, _name);
        else
            _loop.Change(_file, wanted, _name);
        _watched = wanted;
    }

    private async Task SendAsync()
    {
        var roundEnd = new RoundEnd(_loop);
        while (true)
        {
            var read = await _output.Reader.ReadAsync();
            // Waking a client costs more than a short reply. Replies that leave together share the wake-up.
            if (read.Buffer.Length < BlockPool.BlockBytes)
                await roundEnd;
            if (!await TrySendAsync(read.Buffer))
            {
                await _output.Reader.CompleteAsync(new ConnectionResetException("The client takes no more."));
                return;
            }
            _output.Reader.AdvanceTo(read.Buffer.End);
            if (read.IsCompleted || _aborted is not null)
                break;
        }
        await _output.Reader.CompleteAsync();
    }

    private async ValueTask<bool> TrySendAsync(ReadOnlySequence<byte> bytes)
    {
        while (!bytes.IsEmpty && _aborted is null)
        {
            var sent = Send(bytes, out var error);
            if (error == SocketError.Success)
            {
                bytes = bytes.Slice(sent);
                _sentAtOnce += sent;
                if (_sentAtOnce < MaxSentAtOnce)
                    continue;
            }
            else if (error != SocketError.WouldBlock)
            {
                return false;
            }
            _sentAtOnce = 0;
            var writable = new TaskCompletionSource();
            _writable = writable;
            _loop.Post(this);
            try
            {
                await writable.Task;
            }
            catch (OperationCanceledException)
            {
                return false;
            }
        }
        return _aborted is null;
    }

    private int Send(ReadOnlySequence<byte> bytes, out SocketError error)
    {
        try
        {
            return bytes.IsSingleSegment
                ? _socket.Send(bytes.FirstSpan, SocketFlags.None, out error)
                : _socket.Send(FirstBlocks(bytes), SocketFlags.None, out error);
        }
        catch (ObjectDisposedException)
        {
            error = SocketError.ConnectionAborted;
            return 0;
        }
    }

    /// <summary>As many blocks as go with one call: a large reply would else take a call for each.</summary>
    private static List<ArraySegment<byte>> FirstBlocks(ReadOnlySequence<byte> bytes)
    {
        var blocks = new List<ArraySegment<byte>>(MaxBlocksPerSend);
        foreach (var block in bytes)
        {
            if (blocks.Count == MaxBlocksPerSend)
                break;
            if (MemoryMarshal.TryGetArray(block, out var array))
                blocks.Add(array);
        }
        return blocks;
    }

    private sealed class DuplexPipe(PipeReader input, PipeWriter output) : IDuplexPipe
    {
        public PipeReader Input { get; } = input;

        public PipeWriter Output { get; } = output;
    }

    private sealed class MemoryPoolFeature(BlockPool pool) : IMemoryPoolFeature
    {
        public MemoryPool<byte> MemoryPool { get; } = pool;
    }
}
