using KvStore.History;

namespace KvStore.Backup.Undo;

/// <summary>A timeline as <c>kv history</c> and the console show it. Times are <see cref="MomentText"/>.</summary>
/// <param name="Spans">The periods that can be restored, oldest first.</param>
/// <param name="Flushes">The flushes, oldest first.</param>
/// <param name="Warnings">The nodes and files that could not be read.</param>
public sealed record HistoryOutline(
    IReadOnlyList<OutlinedSpan> Spans, IReadOnlyList<OutlinedFlush> Flushes, IReadOnlyList<string> Warnings)
{
    /// <summary>Reads the logs, and reports the progress in words.</summary>
    public static async Task<HistoryOutline> ReadAsync(
        IReadOnlyList<IHistorySource> sources, Action<string>? report, CancellationToken cancellation)
    {
        var timeline = await Timeline.ReadAsync(sources, momentMs: null, report, cancellation);
        var away = sources.Any(static source => source.IsRunningNode) ? timeline.Absences : [];
        return new(
            [.. timeline.Spans.Select(static s => new OutlinedSpan(MomentText.Of(s.From), MomentText.Of(s.To)))],
            [
                .. from flush in timeline.Flushes
                   let isRestorable = timeline.Spans.Any(span => span.From <= flush.At && flush.At <= span.To)
                   select new OutlinedFlush(MomentText.Of(flush.At), isRestorable, flush.Database),
            ],
            [.. timeline.Problems, .. away]);
    }
}

/// <summary>A period that can be restored, both ends included.</summary>
public sealed record OutlinedSpan(string From, string To);

/// <summary>A flush of one database, or with null of all. If possible, a restore to its time undoes it.</summary>
public sealed record OutlinedFlush(string At, bool Restorable, int? Db);
