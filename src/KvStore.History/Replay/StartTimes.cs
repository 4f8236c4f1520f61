using KvStore.Core.Log;
using KvStore.Core.Replication.LogItems;

namespace KvStore.History.Replay;

/// <summary>
/// Finds the time from which a file gives moments, without replaying it. Null if it has no time marker.
/// </summary>
internal static class StartTimes
{
    public static Task<long?> OfSegmentAsync(
        IHistorySource source, HistoryFile file, long number, CancellationToken cancellation) =>
        FirstMarkerAsync(new(source, file, number, LogHeader.Size), LogRecordKind.Batch, cancellation);

    /// <summary>Skips from head to head, because the marker is in the last block.</summary>
    public static async Task<long?> OfSnapshotAsync(
        IHistorySource source, HistoryFile file, long number, CancellationToken cancellation)
    {
        var (head, lastBlock) = (new byte[LogRecord.HeadBytes], (long)LogHeader.Size);
        for (var offset = lastBlock; ;)
        {
            if (await source.ReadAsync(file.Name, offset, head, cancellation) < head.Length
                || !LogRecord.TryReadHead(head, number, offset, out var record))
                throw new IOException($"{file.Name} is damaged at offset {offset}");
            if (record.Kind != LogRecordKind.Block)
                return await FirstMarkerAsync(new(source, file, number, lastBlock), LogRecordKind.Block, cancellation);
            (lastBlock, offset) = (offset, offset + record.Size);
        }
    }

    private static async Task<long?> FirstMarkerAsync(
        RecordFile file, LogRecordKind kind, CancellationToken cancellation)
    {
        while (await file.ReadAsync(cancellation) is { } record && record.Kind == kind)
        {
            if (LogItemCodec.ReadAll(record.Payload).OfType<TimeItem>().FirstOrDefault() is { } marker)
                return marker.UnixMs;
        }
        return null;
    }
}
