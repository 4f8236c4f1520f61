using KvStore.Core.Log;
using KvStore.Core.Replication.LogItems;

namespace KvStore.History.Replay;

/// <summary>
/// Finds the time from which a file gives moments, without replaying it. Null if it has no time marker.
/// </summary>
internal static class StartTimes
{
    public static async Task<long?> OfSegmentAsync(
        IHistorySource source, HistoryFile file, long number, CancellationToken cancellation)
    {
        var records = new RecordFile(source, file, number, LogHeader.Size);
        while (await records.ReadAsync(cancellation) is (LogRecordKind.Batch, var payload))
        {
            if (BaseTime.InBatch(payload) is { } unixMs)
                return unixMs;
        }
        return null;
    }

    public static async Task<long?> OfSnapshotAsync(
        IHistorySource source, HistoryFile file, CancellationToken cancellation)
    {
        var trailer = new byte[BaseTime.TrailerBytes];
        await source.ReadAsync(file.Name, Math.Max(file.Length - trailer.Length, 0), trailer, cancellation);
        return BaseTime.InTrailer(trailer);
    }
}
