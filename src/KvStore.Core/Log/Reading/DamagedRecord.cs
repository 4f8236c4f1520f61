namespace KvStore.Core.Log.Reading;

/// <summary>A record with a valid head and a damaged payload. Its checksum still identifies the original.</summary>
public sealed class DamagedRecord
{
    /// <summary>It is kept in memory, and each candidate is checksummed in one turn.</summary>
    private const int MaxBytes = 32 * 1024 * 1024;

    private readonly LogRecord _head;
    private readonly long _number;
    private readonly byte[] _bytes;

    private DamagedRecord(string file, long number, long offset, LogRecord head, byte[] bytes) =>
        (File, _number, Offset, _head, _bytes) = (file, number, offset, head, bytes);

    /// <summary>The name of its file.</summary>
    public string File { get; }

    /// <summary>Where it begins in that file.</summary>
    public long Offset { get; }

    /// <summary>The items as they were read. Any of these bytes may be wrong.</summary>
    public ReadOnlyMemory<byte> Payload => _bytes.AsMemory(LogRecord.HeadBytes);

    /// <summary>The checksum of the original. It also covers the record's place.</summary>
    public uint Checksum => _head.Crc;

    /// <summary>Reads the record at an offset; null if it is intact, has no items, or is damaged otherwise.</summary>
    /// <exception cref="IOException">The file can't be read.</exception>
    public static DamagedRecord? At(IDiskFile file, long offset)
    {
        ArgumentNullException.ThrowIfNull(file);
        if (!LogFormat.TrySegment(file.Name, out var number) && !LogFormat.TrySnapshot(file.Name, out number))
            return null;
        Span<byte> start = stackalloc byte[LogRecord.HeadBytes];
        if (file.Read(offset, start) < start.Length || !LogRecord.TryReadHead(start, number, offset, out var head))
            return null;
        if (head.Size > MaxBytes || head.Kind is LogRecordKind.Seal or LogRecordKind.SnapshotEnd)
            return null;
        var bytes = new byte[head.Size];
        var isDamaged = file.Read(offset, bytes) == bytes.Length && !head.Matches(bytes, number, offset);
        return isDamaged ? new(file.Name, number, offset, head, bytes) : null;
    }

    /// <summary>Whether a payload has the checksum of the original.</summary>
    public bool IsOriginal(ReadOnlySpan<byte> payload)
    {
        var crc = LogRecord.CrcStart(_number, Offset, _head.Length);
        crc = Crc32c.Add(crc, _bytes.AsSpan(LogRecord.FrameBytes, LogRecord.MinLength));
        return payload.Length == Payload.Length && Crc32c.End(Crc32c.Add(crc, payload)) == Checksum;
    }

    /// <summary>Writes the original payload into the record's file, from the first wrong byte to the last.</summary>
    /// <exception cref="IOException">The file can't be written.</exception>
    public void Overwrite(IDiskFile file, ReadOnlySpan<byte> original)
    {
        ArgumentNullException.ThrowIfNull(file);
        var damaged = Payload.Span;
        var (from, to) = (damaged.CommonPrefixLength(original), original.Length);
        while (damaged[to - 1] == original[to - 1])
            to--;
        file.Write(Offset + LogRecord.HeadBytes + from, original[from..to]);
    }
}
