namespace KvStore.Core.Log.Retention;

/// <summary>The limits of the kept files.</summary>
/// <param name="SinceMs">The earliest Unix time that should stay restorable.</param>
/// <param name="MaxBytes">The configured size; 0 for automatic.</param>
/// <param name="RoomBytes">The size that the disk can spare.</param>
public sealed record HistoryLimits(long SinceMs, long MaxBytes, long RoomBytes);

/// <summary>
/// Deletes kept files by whole spans, oldest first. A span is a base, which is a snapshot or the log's beginning, and
/// the segments before the next base. Files that do not lead to the current log are deleted too.
/// </summary>
public static class Pruning
{
    /// <summary>The automatic size is at least this.</summary>
    public const long AutomaticBytes = 1L << 30;

    /// <summary>Returns when the next span to expire was replaced, and how many spans were deleted for space.</summary>
    public static (long? OldestMs, int Evicted) Run(IHistoryFolder folder, ReplicaId replica, HistoryLimits limits)
    {
        ArgumentNullException.ThrowIfNull(folder);
        ArgumentNullException.ThrowIfNull(limits);
        var files = folder.List();
        var spans = FindSpans(ReadHeaders(folder, files, replica));
        spans.RemoveRange(0, spans.FindLastIndex(span => span[0].KeptAtMs < limits.SinceMs) + 1);
        var sizes = spans.ConvertAll(static span => span.Sum(static file => file.Length));
        // By the kept files and not by the live data, so that a flush does not lower the limit.
        var automatic = Math.Max(AutomaticBytes, 2 * sizes.DefaultIfEmpty().Max());
        var maxBytes = Math.Clamp(limits.RoomBytes, 0, limits.MaxBytes > 0 ? limits.MaxBytes : automatic);
        var evicted = 0;
        for (var bytes = sizes.Sum(); bytes > maxBytes; evicted++)
            bytes -= sizes[evicted];
        spans.RemoveRange(0, evicted);
        folder.Delete(files.Where(IsKept).Except(spans.SelectMany(static span => span)).Select(static f => f.Name));
        return (spans.Min(static span => span[0].KeptAtMs), evicted);
    }

    /// <summary>Deletes all kept files.</summary>
    public static void Clear(IHistoryFolder folder)
    {
        ArgumentNullException.ThrowIfNull(folder);
        folder.Delete(folder.List().Where(IsKept).Select(static file => file.Name));
    }

    private static bool IsKept(StoredFile file) => file.KeptAtMs is not null;

    // Returns the kept files of each span, its base first.
    private static List<List<StoredFile>> FindSpans(List<Entry> entries)
    {
        var segments = entries.Where(static e => e.Header.Kind == LogFileKind.Segment)
            .ToDictionary(static e => e.Header.Number);
        var snapshots = entries.Where(static e => e.Header.Kind == LogFileKind.Snapshot)
            .OrderByDescending(static e => e.Header.Number).SkipWhile(static e => IsKept(e.File)).ToList();
        var spans = new List<List<StoredFile>>();
        if (snapshots.Count == 0 || !segments.Remove(snapshots[0].Header.Before.Segment, out var first))
            return spans;
        foreach (var snapshot in snapshots.Skip(1).Append<Entry?>(null))
        {
            var from = snapshot?.Header.Before.Segment ?? 0;
            var span = new List<StoredFile>();
            while (first.Header.Number > from && segments.Remove(first.Header.Before.Segment, out var previous))
                span.Insert(0, (first = previous).File);
            if (from != (snapshot is null ? first.Header.Before.Segment : first.Header.Number))
                break;
            if (snapshot is not null)
                span.Insert(0, snapshot.File);
            if (span.FindAll(IsKept) is { Count: > 0 } kept)
                spans.Insert(0, kept);
        }
        return spans;
    }

    private static List<Entry> ReadHeaders(IHistoryFolder folder, IEnumerable<StoredFile> files, ReplicaId replica)
    {
        var entries = new List<Entry>();
        foreach (var stored in files.OrderBy(IsKept).DistinctBy(static file => file.Name, StringComparer.Ordinal))
        {
            var isSnapshot = !LogFormat.TrySegment(stored.Name, out var number)
                && LogFormat.TrySnapshot(stored.Name, out number);
            var kind = isSnapshot ? LogFileKind.Snapshot : LogFileKind.Segment;
            using var file = folder.Open(stored.Name);
            try
            {
                if (LogHeader.TryRead(file, kind, number, replica, out var header))
                    entries.Add(new(stored, header));
            }
            catch (Exception error) when (error is CorruptLogException or IOException)
            {
                // A foreign or unreadable file belongs to no span.
            }
        }
        return entries;
    }

    private sealed record Entry(StoredFile File, LogHeader Header);
}
