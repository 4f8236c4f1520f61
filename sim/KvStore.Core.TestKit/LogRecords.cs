using KvStore.Core.Binary;
using KvStore.Core.Log;

namespace KvStore.Core.TestKit;

/// <summary>Frames records, for tests that write log files by hand.</summary>
public static class LogRecords
{
    /// <summary>The bytes of a record at a place in a segment or snapshot.</summary>
    public static byte[] Encode(LogPosition at, LogRecordKind kind, ReadOnlySpan<byte> payload)
    {
        var record = new ByteWriter();
        LogRecord.Begin(record);
        record.Rest(payload);
        LogRecord.Complete(record, at.Segment, at.Offset, kind, synced: default);
        return record.ToArray();
    }
}
