using System.Buffers;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Values.Rdb;

/// <summary>
/// Takes the type and the value of a <see cref="DumpPayload"/>. It keeps all of them for a reply, or passes them on in
/// parts for a file.
/// </summary>
internal sealed class DumpOutput : IBufferWriter<byte>
{
    /// <summary>Every part but the last has at least this size.</summary>
    public const int PartBytes = 64 * 1024;

    private ArrayBufferWriter<byte> _buffer = new();
    private long _passedBytes;

    /// <summary>The reply whose limit applies; null if none does.</summary>
    public ReplyWriter? Reply { get; init; }

    /// <summary>Takes the parts. Without it, the payload stays in memory.</summary>
    public Action<ReadOnlySpan<byte>>? OnPart { get; init; }

    /// <summary>The bytes so far, without a footer.</summary>
    public long Length => _passedBytes + _buffer.WrittenCount;

    /// <summary>True until a part is passed on.</summary>
    public bool IsWhole => _passedBytes == 0;

    /// <summary>An output that only measures.</summary>
    public static DumpOutput Discarding() => new() { OnPart = static _ => { } };

    /// <inheritdoc cref="ReplyWriter.ThrowIfTooLong"/>
    public void ThrowIfTooLong(long bytes) => Reply?.ThrowIfTooLong(bytes);

    /// <summary>Begins the payload of an RDB type. A writer may begin again before the first part is full.</summary>
    public DumpOutput Begin(byte type, long expectedBytes = 0)
    {
        if (!IsWhole)
            throw new InvalidOperationException("A dump began again after a part of it was written.");
        _buffer = DumpPayload.Begin(type, OnPart is null ? (int)expectedBytes : 0);
        return this;
    }

    /// <summary>The payload with its footer, if it <see cref="IsWhole"/>.</summary>
    public ReadOnlySpan<byte> Seal() => DumpPayload.Seal(_buffer);

    /// <summary>Passes on the rest.</summary>
    public void Flush()
    {
        OnPart!(_buffer.WrittenSpan);
        _passedBytes += _buffer.WrittenCount;
        _buffer.ResetWrittenCount();
    }

    public void Advance(int count)
    {
        _buffer.Advance(count);
        if (OnPart is not null && _buffer.WrittenCount >= PartBytes)
            Flush();
    }

    public Memory<byte> GetMemory(int sizeHint = 0) => _buffer.GetMemory(sizeHint);

    public Span<byte> GetSpan(int sizeHint = 0) => _buffer.GetSpan(sizeHint);
}
