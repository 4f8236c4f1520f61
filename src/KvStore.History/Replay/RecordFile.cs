using KvStore.Core.Log;

namespace KvStore.History.Replay;

/// <summary>Reads and checks the records of one snapshot or segment of a source.</summary>
internal sealed class RecordFile(IHistorySource source, HistoryFile file, long number, long offset)
{
    /// <summary>Each read may be a request over the network. A longer record gets what it needs.</summary>
    private const int ChunkBytes = 1 << 20;

    private long _offset = offset;
    private byte[] _buffer = [];
    private Memory<byte> _unread;

    /// <summary>The position of the next record.</summary>
    public LogPosition Position => new(number, _offset);

    /// <summary>Reads a file's header; null if it is damaged or was never written.</summary>
    public static async Task<LogHeader?> ReadHeaderAsync(
        IHistorySource source, HistoryFile file, LogFileKind kind, long number, CancellationToken cancellation)
    {
        var reader = new RecordFile(source, file with { Length = Math.Min(file.Length, LogHeader.Size) }, number, 0);
        await reader.FillAsync(LogHeader.Size, cancellation);
        using var head = new Head(file.Name, reader._unread);
        return LogHeader.WriterOf(head) is { } writer && LogHeader.TryRead(head, kind, number, writer, out var header)
            ? header
            : null;
    }

    /// <summary>Returns the next record, which is valid until the next call; null if none was written.</summary>
    /// <exception cref="IOException">The bytes are not a record.</exception>
    public async ValueTask<(LogRecordKind Kind, ReadOnlyMemory<byte> Payload)?> ReadAsync(
        CancellationToken cancellation)
    {
        var hasHead = await FillAsync(LogRecord.HeadBytes, cancellation);
        if (!_unread.Span.ContainsAnyExcept((byte)0))
            return null;
        if (!hasHead || !LogRecord.TryReadHead(_unread.Span, number, _offset, out var record)
            || !await FillAsync(record.Size, cancellation) || !record.Matches(_unread.Span, number, _offset))
            throw Damage();
        var payload = _unread[LogRecord.HeadBytes..record.Size];
        _unread = _unread[record.Size..];
        _offset += record.Size;
        return (record.Kind, payload);
    }

    public IOException Damage() => new($"{file.Name} is damaged or cut off at offset {_offset}");

    private async ValueTask<bool> FillAsync(int bytes, CancellationToken cancellation)
    {
        if (_unread.Length >= bytes)
            return true;
        // A node's actors share the thread pool, and a folder's reads may never wait.
        await Task.Yield();
        cancellation.ThrowIfCancellationRequested();
        var wanted = (int)Math.Clamp(file.Length - _offset, 0, Math.Max(bytes, ChunkBytes));
        if (_buffer.Length < wanted)
            _buffer = new byte[wanted];
        _unread.CopyTo(_buffer);
        var count = _unread.Length;
        for (var read = 1; count < Math.Min(bytes, wanted) && read > 0; count += read)
            read = await source.ReadAsync(file.Name, _offset + count, _buffer.AsMemory(count..wanted), cancellation);
        _unread = _buffer.AsMemory(0, count);
        return count >= bytes;
    }

    private sealed class Head(string name, ReadOnlyMemory<byte> contents) : IDiskFile
    {
        public string Name => name;

        public long Length => contents.Length;

        public int Read(long offset, Span<byte> destination) =>
            contents.Span.TryCopyTo(destination) ? contents.Length : 0;

        public void Write(long offset, ReadOnlySpan<byte> bytes) => throw new NotSupportedException();

        public void Cut(long length) => throw new NotSupportedException();

        public void Dispose()
        {
        }
    }
}
