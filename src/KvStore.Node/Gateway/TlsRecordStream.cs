using System.Buffers;
using System.IO.Pipelines;

namespace KvStore.Node.Gateway;

/// <summary>
/// The encrypted side of a connection, as the stream under an <c>SslStream</c>. It follows the boundaries of the
/// records that it passes on, so that <see cref="TlsReader"/> knows when it may wait for the transport itself.
/// A record is <c>type:u8 version:u16 length:u16 payload</c>, big-endian.
/// </summary>
internal sealed class TlsRecordStream(IDuplexPipe transport) : Stream
{
    private const int HeaderBytes = 5;

    // A read of the transport that has not been advanced yet.
    private ReadOnlySequence<byte> _received;
    private bool _hasReceived;
    private bool _hasSkippedBytes;

    private int _headerBytesSeen;
    private ushort _payloadBytesLeft;

    /// <summary>The bytes from the client.</summary>
    public PipeReader Input { get; } = transport.Input;

    /// <summary>The bytes to the client.</summary>
    public PipeWriter Output { get; } = transport.Output;

    /// <summary>How many records the last read completed.</summary>
    public int RecordsInLastRead { get; private set; }

    /// <inheritdoc/>
    public override bool CanRead => true;

    /// <inheritdoc/>
    public override bool CanWrite => true;

    /// <inheritdoc/>
    public override bool CanSeek => false;

    /// <inheritdoc/>
    public override long Length => throw new NotSupportedException();

    /// <inheritdoc/>
    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>
    /// Takes a result of <see cref="Input"/> for the next read; false to report a cancellation instead. Cancellations
    /// and bytes take turns, because every read of a busy subscriber is cancelled.
    /// </summary>
    public bool TryAccept(in ReadResult read)
    {
        if (read.IsCanceled && (!_hasSkippedBytes || read.Buffer.IsEmpty))
        {
            _hasSkippedBytes = !read.Buffer.IsEmpty;
            Input.AdvanceTo(read.Buffer.Start);
            return false;
        }
        if (read.IsCanceled)
            Input.CancelPendingRead();
        (_received, _hasReceived, _hasSkippedBytes) = (read.Buffer, true, false);
        return true;
    }

    /// <inheritdoc/>
    /// <exception cref="ReadCanceledException">The transport's pending read was cancelled.</exception>
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _hasReceived ? new(CopyTo(buffer.Span)) : ReceiveAsync(buffer, cancellationToken);

    /// <inheritdoc/>
    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        await Output.WriteAsync(buffer, cancellationToken);

    /// <summary>Never blocks: the bytes are sent when <see cref="Output"/> is flushed.</summary>
    public override void Write(ReadOnlySpan<byte> buffer) => Output.Write(buffer);

    /// <inheritdoc/>
    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    /// <inheritdoc/>
    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public override void Flush()
    {
    }

    /// <inheritdoc/>
    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    /// <inheritdoc/>
    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    /// <inheritdoc/>
    public override void SetLength(long value) => throw new NotSupportedException();

    private async ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken) =>
        TryAccept(await Input.ReadAsync(cancellationToken)) ? CopyTo(buffer.Span) : throw new ReadCanceledException();

    private int CopyTo(Span<byte> buffer)
    {
        // SslStream waits with an empty read before it rents a buffer.
        if (buffer.IsEmpty)
            return 0;
        var bytes = _received.Length > buffer.Length ? _received.Slice(0, buffer.Length) : _received;
        var count = (int)bytes.Length;
        bytes.CopyTo(buffer);
        (_received, _hasReceived) = (default, false);
        Input.AdvanceTo(bytes.End);
        RecordsInLastRead = CountRecordEnds(buffer[..count]);
        return count;
    }

    private int CountRecordEnds(ReadOnlySpan<byte> bytes)
    {
        var ends = 0;
        while (!bytes.IsEmpty)
        {
            // The last two bytes that are shifted in are the length.
            for (; _headerBytesSeen < HeaderBytes && !bytes.IsEmpty; _headerBytesSeen++, bytes = bytes[1..])
                _payloadBytesLeft = (ushort)((_payloadBytesLeft << 8) | bytes[0]);
            var skipped = Math.Min(_payloadBytesLeft, bytes.Length);
            _payloadBytesLeft -= (ushort)skipped;
            bytes = bytes[skipped..];
            if (_headerBytesSeen == HeaderBytes && _payloadBytesLeft == 0)
                (_headerBytesSeen, ends) = (0, ends + 1);
        }
        return ends;
    }

    /// <summary>Ends a read of the <c>SslStream</c>, which passes this type on and stays usable.</summary>
    internal sealed class ReadCanceledException() : IOException("The read was cancelled.");
}
