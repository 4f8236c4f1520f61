using KvStore.Core.Log.Reading;

namespace KvStore.Core.Log.Retention;

/// <summary>The limits of the kept files.</summary>
/// <param name="SinceMs">The earliest Unix time that should stay restorable.</param>
/// <param name="MaxBytes">The configured size; 0 for automatic.</param>
/// <param name="RoomBytes">The size that the disk can spare.</param>
public sealed record HistoryLimits(long SinceMs, long MaxBytes, long RoomBytes);

/// <summary>The outcome of pruning.</summary>
/// <param name="OldestMs">When the next span to expire was replaced; null without kept files.</param>
/// <param name="Evicted">The spans that were deleted for space.</param>
/// <param name="IsForRoom">Whether the disk's room was a lower limit than the size.</param>
/// <param name="OldestBase">The file with which the history now begins; null if none is readable.</param>
public readonly record struct PruningResult(long? OldestMs, int Evicted, bool IsForRoom, string? OldestBase);

/// <summary>
/// Deletes kept files by whole spans, oldest first. A span is a base, which is a snapshot or the log's beginning, and
/// the segments before the next base. Files that no base leads to are deleted too.
/// </summary>
public static class Pruning
{
    /// <summary>The automatic size is at least this.</summary>
    public const long AutomaticBytes = 1L << 30;

    /// <summary>Deletes the files beyond the limits.</summary>
    public static PruningResult Run(IHistoryFolder folder, ReplicaId replica, HistoryLimits limits)
    {
        ArgumentNullException.ThrowIfNull(folder);
        ArgumentNullException.ThrowIfNull(limits);
        var files = folder.List();
        var entries = ReadHeaders(folder, files, replica);
        var spans = FindSpans(files, entries).Select(static span => span.Files.FindAll(IsKept))
            .Where(static kept => kept.Count > 0).ToList();
        spans.RemoveRange(0, spans.FindLastIndex(span => KeptAtMs(span) < limits.SinceMs) + 1);
        var sizes = spans.ConvertAll(static span => span.Sum(static file => file.Length));
        // By the kept files and not by the live data, so that a flush does not lower the limit.
        var size = limits.MaxBytes > 0 ? limits.MaxBytes : Math.Max(AutomaticBytes, 2 * sizes.DefaultIfEmpty().Max());
        var evicted = 0;
        for (var bytes = sizes.Sum(); bytes > Math.Clamp(limits.RoomBytes, 0, size); evicted++)
            bytes -= sizes[evicted];
        spans.RemoveRange(0, evicted);
        var deleted = files.Where(IsKept).Except(spans.SelectMany(static span => span)).ToHashSet();
        folder.Delete(deleted.Select(static file => file.Name));
        var oldest = FindSpans(files, entries.FindAll(entry => !deleted.Contains(entry.File))).FirstOrDefault();
        return new(spans.Min(KeptAtMs), evicted, limits.RoomBytes < size, oldest.Base);
    }

    /// <summary>Deletes all kept files.</summary>
    public static void Clear(IHistoryFolder folder)
    {
        ArgumentNullException.ThrowIfNull(folder);
        folder.Delete(folder.List().Where(IsKept).Select(static file => file.Name));
    }

    private static bool IsKept(StoredFile file) => file.KeptAtMs is not null;

    // A span goes on past a damaged snapshot, so its last file may have been replaced long after its base.
    private static long? KeptAtMs(List<StoredFile> span) => span.Max(static file => file.KeptAtMs);

    // Oldest first. A span ends early at a lost segment, since its moments before that are still restorable.
    private static List<(string Base, List<StoredFile> Files)> FindSpans(
        IReadOnlyList<StoredFile> files, List<Entry> entries)
    {
        var chain = new SegmentChain();
        var stored = entries.ToDictionary(static e => e.File.Name, StringComparer.Ordinal);
        foreach (var (file, header) in entries.Where(static e => e.Header.Kind == LogFileKind.Segment))
            chain.Add(new(header.Number, header, file.Length));
        // A folder that was put back from a copy may have kept files of a later state.
        var current = files.Max(static f => !IsKept(f) && LogFormat.TrySnapshot(f.Name, out var n) ? n : (long?)0);
        var end = chain.Files.Where(s => !IsKept(stored[s.Name].File)).Max(static s => (long?)s.Number) ?? 0;
        var spans = new List<(string, List<StoredFile>)>();
        var snapshots = entries.Where(e => e.Header.Kind == LogFileKind.Snapshot && e.Header.Number <= current);
        foreach (var snapshot in snapshots.Reverse().Append<Entry?>(null))
        {
            var log = chain.Forward(snapshot?.Header.Before.Segment ?? 0);
            if (log.FirstOrDefault() is not { } first || first.Number > end)
                continue;
            List<StoredFile> span = [.. log.TakeWhile(s => s.Number < end).Select(s => stored[s.Name].File)];
            spans.Insert(0, snapshot is null ? (first.Name, span) : (snapshot.File.Name, [snapshot.File, .. span]));
            end = first.Number;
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
            IDiskFile? file = null;
            try
            {
                file = folder.Open(stored.Name);
                if (LogHeader.TryRead(file, kind, number, replica, out var header))
                    entries.Add(new(stored, header));
            }
            catch (Exception error) when (error is CorruptLogException or UnauthorizedAccessException
                || (error is IOException && file is not null))
            {
                // A foreign or unreadable file belongs to no span. A lack of descriptors only ends this run.
            }
            finally
            {
                file?.Dispose();
            }
        }
        return [.. entries.OrderBy(static entry => entry.Header.Number)];
    }

    private sealed record Entry(StoredFile File, LogHeader Header);
}
