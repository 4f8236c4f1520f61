using System.Buffers;
using System.Net.Security;
using System.Net.Sockets;
using KvStore.Engine.Dispatch;
using KvStore.Engine.Wire;
using KvStore.Loop;

namespace KvStore.Engine.Transport;

/// <summary>
/// The bounded send queue of one connection. Any thread adds messages; one writer at a time frames what is waiting and
/// writes it in one call. A message that does not fit is dropped: Akka.Remote delivers at most once, and a replica asks
/// for the mutations that it missed.
/// </summary>
internal sealed class FrameSender(
    Stream stream, Cork cork, long maxQueuedBytes, TransportCounters counters, PolledStream? network = null)
    : IThreadPoolWorkItem
{
    /// <summary>A frame's length, kind and checksum.</summary>
    public const int FrameOverheadBytes = Frames.LengthBytes + 1 + FrameChecksum.Bytes;

    /// <summary>Larger writes save no time; a larger message is written in slices.</summary>
    private const int MaxWriteBytes = 256 * 1024;

    /// <summary>TLS splits a larger write, and would wait between the parts; see <see cref="PolledStream"/>.</summary>
    private const int TlsRecordBytes = 16 * 1024;

    /// <summary>A larger write is worth a wake-up of its own.</summary>
    private const int MaxCorkedBytes = 1024;

    private readonly int _sliceBytes = stream is SslStream ? TlsRecordBytes : MaxWriteBytes;
    private readonly Lock _gate = new();
    private readonly Queue<(FrameKind Kind, ReadOnlyMemory<byte> Content)> _queue = new();
    private readonly List<(FrameKind Kind, ReadOnlyMemory<byte> Content)> _batch = [];
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _queuedBytes;
    private long _takenBytes;

    // Written by the writer, and read by any thread.
    private long _writtenBytes;
    private bool _isUrgentQueued;
    private bool _isWriting;
    private bool _isClosed;

    /// <summary>Completes when a write has failed, or the queue is closed and empty.</summary>
    public Task Ended => _ended.Task;

    /// <summary>The bytes that the stream has taken so far, and those that wait for it.</summary>
    public (long Sent, long Waiting) Bytes
    {
        get
        {
            var written = Volatile.Read(ref _writtenBytes);
            lock (_gate)
                return (written, _queuedBytes + _takenBytes - written);
        }
    }

    /// <summary>Queues a message, which must not change afterwards.</summary>
    /// <param name="message">The content of one frame.</param>
    /// <param name="turns">Where the write may wait for the end of a batch; null to write at once.</param>
    /// <param name="kind">The kind of the frame.</param>
    public void Send(ReadOnlyMemory<byte> message, LoopTurns? turns = null, FrameKind kind = FrameKind.Message)
    {
        lock (_gate)
        {
            if (_isClosed || _queuedBytes + message.Length > maxQueuedBytes)
            {
                counters.AddDropped(1);
                return;
            }
            _queue.Enqueue((kind, message));
            _queuedBytes += message.Length;
            // Of the peers that get a publication, this one has a client waiting.
            if (turns is { SendsMayWait: false } && _isWriting && !_isUrgentQueued)
                turns.SendFirst(this);
            _isUrgentQueued |= turns is not { SendsMayWait: true };
            if (_isWriting)
                return;
            _isWriting = true;
        }
        if (turns is null || !turns.TryDefer(this))
            Execute();
    }

    /// <summary>Accepts no more messages; those that are queued are still written.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            if (!_isWriting)
                _ended.TrySetResult();
        }
    }

    /// <summary>Starts the writer.</summary>
    public void Execute() => _ = WriteAsync();

    private async Task WriteAsync()
    {
        try
        {
            while (TakeBatch(out var mayWait) is > 0 and var bytes)
            {
                var buffer = ArrayPool<byte>.Shared.Rent(bytes);
                Frame(buffer);
                if (mayWait)
                    cork.Hold();
                for (var at = 0; at < bytes; at += _sliceBytes)
                {
                    var slice = buffer.AsMemory(at, Math.Min(_sliceBytes, bytes - at));
                    await stream.WriteAsync(slice);
                    if (network?.Drained is { IsCompletedSuccessfully: false } drained)
                    {
                        // Not on the control loop, where a long queue would delay heartbeats.
                        await NodeThreads.After(drained);
                        await drained;
                    }
                    Volatile.Write(ref _writtenBytes, _writtenBytes + slice.Length);
                }
                if (!mayWait)
                    cork.Release();
                ArrayPool<byte>.Shared.Return(buffer);
                counters.AddOut(_batch.Count, bytes);
            }
        }
        catch (Exception error) when (error is IOException or SocketException or ObjectDisposedException)
        {
            lock (_gate)
            {
                counters.AddDropped(_batch.Count + _queue.Count);
                _queue.Clear();
                _isClosed = true;
            }
            _ended.TrySetResult();
        }
    }

    // Returns the size of the batch as frames. With 0 the writer has ended, and the next message starts another.
    private int TakeBatch(out bool mayWait)
    {
        _batch.Clear();
        var bytes = 0;
        lock (_gate)
        {
            while (_queue.TryPeek(out var next) && (bytes == 0 || bytes + next.Content.Length <= MaxWriteBytes))
            {
                _batch.Add(_queue.Dequeue());
                _queuedBytes -= next.Content.Length;
                bytes += FrameOverheadBytes + next.Content.Length;
            }
            _takenBytes += bytes;
            mayWait = !_isUrgentQueued && bytes <= MaxCorkedBytes;
            _isUrgentQueued &= _queue.Count > 0;
            _isWriting = bytes > 0;
            if (!_isWriting && _isClosed)
                _ended.TrySetResult();
        }
        return bytes;
    }

    private void Frame(Span<byte> buffer)
    {
        foreach (var (kind, message) in _batch)
        {
            var frame = buffer[..(FrameOverheadBytes + message.Length)];
            frame[Frames.LengthBytes] = (byte)kind;
            message.Span.CopyTo(frame[(Frames.LengthBytes + 1)..]);
            FrameChecksum.Seal(frame);
            buffer = buffer[frame.Length..];
        }
    }
}
