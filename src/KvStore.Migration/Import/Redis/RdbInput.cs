using KvStore.Commands.Values.Rdb;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Redis;

/// <summary>Buffers one pass over an RDB file, and computes the checksum of the bytes that were consumed.</summary>
internal sealed class RdbInput(Stream file) : IByteSource
{
    /// <summary>Makes system calls rare. The buffer grows to the longest string that is loaded.</summary>
    private const int InitialBufferBytes = 64 * 1024;

    private readonly long _fileLength = file.Length;
    private byte[] _buffer = new byte[InitialBufferBytes];
    private int _filled;
    private ulong _checksumBeforeBuffer;

    /// <summary>The offset in the file at which the buffer starts.</summary>
    public long Start { get; private set; }

    /// <summary>The offset of the record that is being read, for errors.</summary>
    public long RecordStart { get; set; }

    public long OffsetOf(int unread) => Start + _filled - unread;

    public ulong ChecksumUpTo(int unread) => Crc64.Of(_buffer.AsSpan(0, _filled - unread), _checksumBeforeBuffer);

    public ReadOnlySpan<byte> Refill(int unread, ulong length)
    {
        ThrowIfBeyondEnd(unread, length);
        (_checksumBeforeBuffer, Start) = (ChecksumUpTo(unread), OffsetOf(unread));
        var kept = _buffer.AsSpan(_filled - unread, unread);
        if (length > (ulong)_buffer.Length)
            _buffer = new byte[length];
        kept.CopyTo(_buffer);
        _filled = unread + file.ReadAtLeast(_buffer.AsSpan(unread), (int)length - unread, throwOnEndOfStream: false);
        return _filled >= (int)length ? _buffer.AsSpan(0, _filled) : throw Truncated(Start + _filled);
    }

    public ReadOnlySpan<byte> Skip(int unread, ulong length)
    {
        ThrowIfBeyondEnd(unread, length);
        // Skipped bytes count for the checksum, so they are read all the same.
        while (length > (ulong)unread)
        {
            length -= (ulong)unread;
            unread = Refill(0, 1).Length;
        }
        return _buffer.AsSpan(_filled - unread + (int)length, unread - (int)length);
    }

    public void OnMalformed(int unread) => throw DamagedInputException.AtByte(
        OffsetOf(unread), $"the record that starts at byte {RecordStart} is damaged");

    private void ThrowIfBeyondEnd(int unread, ulong length)
    {
        if (length > (ulong)Math.Max(0, _fileLength - OffsetOf(unread)))
            throw Truncated(_fileLength);
    }

    private DamagedInputException Truncated(long end) => DamagedInputException.AtByte(
        end, $"the file ends inside the record that starts at byte {RecordStart}; it is truncated or damaged");
}
