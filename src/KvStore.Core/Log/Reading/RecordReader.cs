namespace KvStore.Core.Log.Reading;

internal enum ReadOutcome
{
    /// <summary>A valid record.</summary>
    Record,

    /// <summary>The file ends exactly here.</summary>
    EndOfFile,

    /// <summary>A length of 0: the end, if nothing but zeros follows.</summary>
    Blank,

    /// <summary>Bytes that are no record of this place.</summary>
    Damage,
}

/// <summary>
/// Reads the records of a file one behind the other. Every chunk of the file gets memory of its own, so that items may
/// point into it for as long as a caller holds them.
/// </summary>
internal sealed class RecordReader(IDiskFile file, long number, long offset)
{
    /// <summary>
    /// Below what the runtime keeps as a large object, which only full collections give back. A greater record gets
    /// what it needs.
    /// </summary>
    private const int ChunkBytes = 64 * 1024;

    private byte[] _chunk = [];
    private int _at;
    private int _count;

    /// <summary>Where the next record begins; behind the last one that was valid.</summary>
    public long Offset { get; private set; } = offset;

    public ReadOutcome Read(out LogRecord record, out ReadOnlyMemory<byte> payload)
    {
        record = default;
        payload = default;
        if (!Ensure(sizeof(int)))
            return _count == 0 ? ReadOutcome.EndOfFile : ReadOutcome.Damage;
        if (Chunk[..sizeof(int)].IndexOfAnyExcept((byte)0) < 0)
            return ReadOutcome.Blank;
        if (!Ensure(LogRecord.HeadBytes)
            || !LogRecord.TryReadHead(Chunk, number, Offset, out record)
            || !Ensure(record.Size))
            return ReadOutcome.Damage;
        if (!record.Matches(Chunk, number, Offset))
            return ReadOutcome.Damage;
        payload = _chunk.AsMemory(_at + LogRecord.HeadBytes, record.Size - LogRecord.HeadBytes);
        _at += record.Size;
        _count -= record.Size;
        Offset += record.Size;
        return ReadOutcome.Record;
    }

    private ReadOnlySpan<byte> Chunk => _chunk.AsSpan(_at, _count);

    private bool Ensure(int bytes)
    {
        if (_count >= bytes)
            return true;
        var left = file.Length - Offset;
        if (left < bytes && left <= _count)
            return false;
        _chunk = GC.AllocateUninitializedArray<byte>((int)Math.Min(left, Math.Max(bytes, ChunkBytes)));
        _at = 0;
        _count = file.Read(Offset, _chunk);
        return _count >= bytes;
    }
}
