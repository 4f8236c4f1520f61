namespace KvStore.Core.Log.Reading;

/// <summary>Checks and splits the records of one file. A subclass fetches the bytes.</summary>
internal abstract class RecordParser(long number, long offset)
{
    /// <summary>Where the next record begins, which is after the last valid one.</summary>
    public long Offset { get; private set; } = offset;

    /// <summary>The bytes that were fetched from <see cref="Offset"/> on.</summary>
    protected ReadOnlyMemory<byte> Unread { get; set; }

    /// <summary>After a failed parse: the bytes that another try needs; 0 if there is no record.</summary>
    protected int NeededBytes { get; private set; }

    protected bool TryParse(out LogRecord record, out ReadOnlyMemory<byte> payload)
    {
        (record, payload) = (default, default);
        var bytes = Unread.Span;
        NeededBytes = bytes.Length < LogRecord.HeadBytes ? LogRecord.HeadBytes
            : LogRecord.TryReadHead(bytes, number, Offset, out record) && bytes.Length < record.Size ? record.Size
            : 0;
        if (NeededBytes > 0 || record.Length == 0 || !record.Matches(bytes, number, Offset))
            return false;
        payload = Unread[LogRecord.HeadBytes..record.Size];
        (Unread, Offset) = (Unread[record.Size..], Offset + record.Size);
        return true;
    }
}
