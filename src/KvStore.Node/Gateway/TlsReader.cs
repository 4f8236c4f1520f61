using System.Buffers;
using System.IO.Pipelines;
using System.Net.Security;
using System.Runtime.CompilerServices;

namespace KvStore.Node.Gateway;

/// <summary>
/// The decrypted input of a connection. Between requests it waits for the transport and not inside the
/// <see cref="SslStream"/>, whose read then completes synchronously. An idle connection has no buffer. The caller must
/// consume all of one read before the next.
/// </summary>
internal sealed class TlsReader(SslStream ssl, TlsRecordStream records) : PipeReader
{
    // More than the 16 KiB of a record, so that a single one never fills it.
    private const int BufferBytes = 32 * 1024;

    private byte[]? _buffer;
    private int _length;

    // True when the SslStream is known to have no complete record and no decrypted bytes.
    private bool _isDrained;

    /// <inheritdoc/>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        if (_length > 0)
            throw new InvalidOperationException("The previous read of the TLS connection was not fully consumed.");
        try
        {
            if (!_isDrained)
                _ = await ssl.ReadAsync(Memory<byte>.Empty, cancellationToken);
            else if (!records.TryAccept(await records.Input.ReadAsync(cancellationToken)))
                return new ReadResult(default, isCanceled: true, isCompleted: false);
            _buffer ??= ArrayPool<byte>.Shared.Rent(BufferBytes);
            _length = await ssl.ReadAsync(_buffer, cancellationToken);
        }
        catch (TlsRecordStream.ReadCanceledException)
        {
            return new ReadResult(default, isCanceled: true, isCompleted: false);
        }
        // It reads only when it has no complete record, so it cannot have had more than this one.
        _isDrained = records.RecordsInLastRead == 1;
        return new ReadResult(new(_buffer, 0, _length), isCanceled: false, isCompleted: _length == 0);
    }

    /// <inheritdoc/>
    public override void AdvanceTo(SequencePosition consumed)
    {
        if (_buffer is null || consumed.GetInteger() < _length)
            return;
        ArrayPool<byte>.Shared.Return(_buffer);
        (_buffer, _length) = (null, 0);
    }

    /// <inheritdoc/>
    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => AdvanceTo(consumed);

    /// <inheritdoc/>
    public override void CancelPendingRead() => records.Input.CancelPendingRead();

    /// <inheritdoc/>
    public override void Complete(Exception? exception = null) => records.Input.Complete(exception);

    /// <inheritdoc/>
    public override bool TryRead(out ReadResult result) => throw new NotSupportedException();
}
