using System.Buffers;
using KvStore.Commands.Values.Rdb;

namespace KvStore.Migration.Export;

/// <summary>Passes the bytes of an RDB file on through a small buffer, and sums them up.</summary>
internal sealed class RdbOutput(Stream file) : IBufferWriter<byte>
{
    private const int BufferBytes = 64 * 1024;

    private byte[] _buffer = new byte[BufferBytes];
    private int _length;
    private ulong _flushed;

    /// <summary>The CRC-64 of all bytes so far.</summary>
    public ulong Checksum => Crc64.Of(_buffer.AsSpan(0, _length), _flushed);

    public void Advance(int count) => _length += count;

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (_buffer.Length - _length < Math.Max(sizeHint, 1))
            Flush();
        if (_buffer.Length < sizeHint)
            _buffer = new byte[sizeHint];
        return _buffer.AsMemory(_length);
    }

    public void Flush()
    {
        _flushed = Checksum;
        file.Write(_buffer, 0, _length);
        _length = 0;
    }
}
