using KvStore.History;

namespace KvStore.Backup.Undo;

/// <summary>Finds the flush that <c>kv restore --until last-flush</c> undoes.</summary>
public static class LastFlush
{
    /// <summary>The flushes of a database, or with null of any, newest first, as far back as all are known.</summary>
    /// <exception cref="BackupException">There is none, or a later one may be unknown.</exception>
    public static async Task<IReadOnlyList<ListedFlush>> FindAsync(
        IReadOnlyList<IHistorySource> nodes, int? database, Action<string>? report, CancellationToken cancellation)
    {
        var timeline = await Timeline.ReadAsync(nodes, momentMs: null, report, cancellation);
        var flushes = timeline.Flushes.Where(f => database is null || (f.Database ?? database) == database).ToList();
        flushes.Reverse();
        var last = flushes.FirstOrDefault();
        // Only one node records a flush in slices, so without its history an earlier one would be undone instead.
        var late = last is null ? [] : timeline.BeginningAfter(last.At);
        var doubt = (last is null ? timeline.Problems : timeline.ProblemsSince(last.At)).Concat(timeline.Absences)
            .Concat(late.Select(static node => $"the history of {node} is too short")).FirstOrDefault();
        if (doubt is not null)
            throw new BackupException($"the last flush is uncertain: {doubt}; name a time, with help from kv history");
        return last is null
            ? throw new BackupException("the history has no such flush; name a time instead")
            : [.. flushes.TakeWhile(flush => !timeline.BeginningAfter(flush.At).Any())];
    }
}
