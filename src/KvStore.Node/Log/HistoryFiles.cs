using KvStore.Core;
using KvStore.Core.Log;
using KvStore.Serving.Views;

namespace KvStore.Node.Log;

/// <summary>Lists and reads the kept and current files on the disk's thread, up to the synced position.</summary>
internal sealed class HistoryFiles(WriteAheadLog log, HistoryRetention retention, ReplicaId folderId) : IHistoryFiles
{
    /// <summary>A sync may have to wait for one read.</summary>
    private const int MaxReadBytes = 1024 * 1024;

    /// <summary>Clients that disconnect could otherwise fill the queue of a hung disk.</summary>
    private const int MaxRequests = 16 * 1024;

    private readonly LogWriter _writer = log.Writer!;
    private readonly Queue<(long Items, DiskResult<HistoryListing> Result)> _listings = [];

    public string? Refusal => log.Markers.IsActive ? null : "kv.history.retention is 0";

    public LogPosition Synced => _writer.Synced;

    private bool IsFull => retention.Queue.Count + _listings.Count >= MaxRequests;

    public DiskResult<HistoryListing> List(bool syncsFirst)
    {
        if (IsFull)
            return new DiskResult<HistoryListing>().Fail(Overloaded());
        var result = new DiskResult<HistoryListing>();
        if (syncsFirst)
            log.RequestSync();
        _listings.Enqueue((syncsFirst ? _writer.ItemsWritten : 0, result));
        ListSynced();
        return result;
    }

    public DiskResult<byte[]> Read(string file, long offset, int count)
    {
        if (IsFull)
            return new DiskResult<byte[]>().Fail(Overloaded());
        if (EndOf(file, Synced) is not (> 0 and var end))
            return new DiskResult<byte[]>().Fail(new FileNotFoundException("no such segment or snapshot", file));
        var result = new DiskResult<byte[]>();
        Submit(result, folder =>
        {
            using var opened = folder.Open(file);
            var bytes = new byte[Math.Clamp(Math.Min(end, opened.Length) - offset, 0, Math.Min(count, MaxReadBytes))];
            Array.Resize(ref bytes, bytes.Length == 0 ? 0 : opened.Read(offset, bytes));
            return bytes;
        });
        return result;
    }

    public DiskResult<bool> Purge() => retention.Purge();

    /// <summary>Begins the listings whose sync is done, or cannot be done.</summary>
    public void ListSynced()
    {
        while (_listings.TryPeek(out var next) && (next.Items <= _writer.ItemsSynced || log.IsBlocked))
        {
            _listings.Dequeue();
            retention.Advance();
            var (synced, untilMs) = (Synced, log.CompleteUntilMs);
            Submit(next.Result, folder => new(List(folder, synced), untilMs, folderId));
        }
    }

    private static IOException Overloaded() => new("too many reads of the history are waiting for the disk");

    private static List<StoredFile> List(IHistoryFolder folder, LogPosition synced) =>
    [
        .. folder.List()
            .Select(file => file with { Length = LengthOf(file, synced) })
            .Where(static file => file.Length > 0)
            .OrderBy(static file => file.Name, StringComparer.Ordinal),
    ];

    // A truncated segment keeps its synced length, so that a reader notices the loss.
    private static long LengthOf(StoredFile file, LogPosition synced) =>
        EndOf(file.Name, synced) is < long.MaxValue and var end ? end : file.Length;

    // It is 0 for the spare segment, and for any name that is no segment or snapshot.
    private static long EndOf(string file, LogPosition synced) =>
        LogFormat.TrySnapshot(file, out _) ? long.MaxValue
        : !LogFormat.TrySegment(file, out var number) || number > synced.Segment ? 0
        : number == synced.Segment ? synced.Offset
        : long.MaxValue;

    private void Submit<T>(DiskResult<T> result, Func<IHistoryFolder, T> work)
    {
        T value = default!;
        retention.Queue.Add(folder => value = work(folder), error =>
        {
            if (error is null)
                result.Succeed(value);
            else
                result.Fail(error);
        });
    }
}
