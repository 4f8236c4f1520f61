using KvStore.Core.Log;
using KvStore.Core.Log.Reading;

namespace KvStore.History.Replay;

/// <summary>Reads the records of one snapshot or segment of a source.</summary>
internal sealed class RecordFile(IHistorySource source, HistoryFile file, long number, long offset)
    : RecordParser(number, offset)
{
    /// <summary>Each read may be a request over the network. A longer record gets what it needs.</summary>
    private const int ChunkBytes = 1 << 20;

    private byte[] _buffer = [];

    /// <summary>Reads and checks the header of a file.</summary>
    /// <exception cref="CorruptLogException">It is damaged or was never written.</exception>
    public static async Task<LogHeader> ReadHeaderAsync(
        IHistorySource source, HistoryFile file, LogFileKind kind, long number, CancellationToken cancellation)
    {
        var reader = new RecordFile(source, file with { Length = Math.Min(file.Length, LogHeader.Size) }, number, 0);
        await reader.FillAsync(LogHeader.Size, cancellation);
        return LogHeader.TryParse(reader.Unread.Span, file.Name, kind, number, replica: null, out var header)
            ? header
            : throw new CorruptLogException($"the header of {file.Name} is damaged") { File = file.Name };
    }

    /// <summary>Returns the next record, which is valid until the next call; null if none was written.</summary>
    /// <exception cref="CorruptLogException">The bytes are not a record.</exception>
    public async ValueTask<(LogRecordKind Kind, ReadOnlyMemory<byte> Payload)?> ReadAsync(
        CancellationToken cancellation)
    {
        do
        {
            if (TryParse(out var record, out var payload))
                return (record.Kind, payload);
        }
        while (NeededBytes > 0 && await FillAsync(NeededBytes, cancellation));
        return Unread.Span.ContainsAnyExcept((byte)0) ? throw Damage() : null;
    }

    /// <summary>Reads a snapshot up to an offset. Returns that of the next record, or the maximum at the end.</summary>
    public async Task<long> CheckSnapshotAsync(long to, CancellationToken cancellation)
    {
        while (Offset < to || Offset == file.Length)
        {
            if ((await ReadAsync(cancellation) ?? throw Damage()).Kind == LogRecordKind.SnapshotEnd)
                return long.MaxValue;
        }
        return Offset;
    }

    public CorruptLogException Damage() =>
        new($"{file.Name} is damaged or cut off at offset {Offset}") { File = file.Name };

    private async ValueTask<bool> FillAsync(int bytes, CancellationToken cancellation)
    {
        // A node's actors share the thread pool, and a folder's reads may never wait.
        await Task.Yield();
        cancellation.ThrowIfCancellationRequested();
        var wanted = (int)Math.Clamp(file.Length - Offset, 0, Math.Max(bytes, ChunkBytes));
        if (_buffer.Length < wanted)
            _buffer = new byte[wanted];
        Unread.CopyTo(_buffer);
        var count = Unread.Length;
        for (var read = 1; count < Math.Min(bytes, wanted) && read > 0; count += read)
            read = await source.ReadAsync(file.Name, Offset + count, _buffer.AsMemory(count..wanted), cancellation);
        Unread = _buffer.AsMemory(0, count);
        return count >= bytes;
    }
}
