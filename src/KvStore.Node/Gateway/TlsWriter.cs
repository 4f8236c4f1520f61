using System.Buffers;
using System.IO.Pipelines;
using System.Net.Security;

namespace KvStore.Node.Gateway;

/// <summary>
/// The output of a connection, which is encrypted synchronously into the transport's pipe, one record at a time. A
/// flush is that pipe's, and so is the backpressure.
/// </summary>
/// <param name="ssl">Writes to <paramref name="transport"/> without flushing it.</param>
/// <param name="transport">The bytes to the client.</param>
internal sealed class TlsWriter(SslStream ssl, PipeWriter transport) : PipeWriter
{
    // The most plaintext in a record.
    private const int RecordBytes = 16 * 1024;

    private byte[]? _buffer;
    private int _length;

    /// <inheritdoc/>
    public override Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (_buffer is not null && _buffer.Length - _length < Math.Max(sizeHint, 1))
            Encrypt();
        _buffer ??= ArrayPool<byte>.Shared.Rent(Math.Max(sizeHint, RecordBytes));
        return _buffer.AsMemory(_length);
    }

    /// <inheritdoc/>
    public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    /// <inheritdoc/>
    public override void Advance(int bytes) => _length += bytes;

    /// <inheritdoc/>
    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        Encrypt();
        return transport.FlushAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public override void CancelPendingFlush() => transport.CancelPendingFlush();

    /// <inheritdoc/>
    public override void Complete(Exception? exception = null) => transport.Complete(exception);

    private void Encrypt()
    {
        if (_buffer is null)
            return;
        if (_length > 0)
            ssl.Write(_buffer.AsSpan(0, _length));
        ArrayPool<byte>.Shared.Return(_buffer);
        (_buffer, _length) = (null, 0);
    }
}
