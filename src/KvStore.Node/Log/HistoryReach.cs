using KvStore.Commands.Views;
using KvStore.Core.Log;
using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Node.Reporting;

namespace KvStore.Node.Log;

/// <summary>Follows the node's oldest restorable moment, and notices when a lack of space has moved it.</summary>
internal sealed class HistoryReach(
    IDisk disk, TimeSpan retention, Replica replica, TimeMarkers markers, OperatorLog log)
{
    // Null until the history begins. Pruning adds the kept files.
    private long? _fromMs = markers.IsActive ? StartOf(disk) : null;

    // The limit that has moved it last; null for the retention or a purge.
    private string? _limit;
    private bool _isLogged;

    /// <summary>Whole spans are deleted, so it counts as shortened only below half of the retention.</summary>
    public HistorySpan Span
    {
        get
        {
            var seconds = Math.Max((replica.NowMs - _fromMs) ?? 0, 0) / 1000;
            return new(seconds, (long)retention.TotalSeconds, 2 * seconds < retention.TotalSeconds ? _limit : null);
        }
    }

    public void Tick()
    {
        if (markers.IsActive)
            _fromMs ??= replica.NowMs;
    }

    /// <summary>Takes the oldest moment after a deletion, and the limit that has caused it early, if any.</summary>
    public void MoveTo(long? fromMs, string? limit)
    {
        if (fromMs is null || !markers.IsActive)
            return;
        if (fromMs > _fromMs)
            (_limit, _isLogged) = (limit, _isLogged && limit is not null);
        _fromMs = fromMs;
        if (_isLogged || Span.Concern is not { } concern)
            return;
        _isLogged = true;
        log.HistoryShortened(concern.Text);
    }

    private static long? StartOf(IDisk disk) =>
        (disk.Files.FirstOrDefault(static name => name == LogFormat.SegmentName(1))
            ?? disk.Files.LastOrDefault(static name => LogFormat.TrySnapshot(name, out _))) is { } oldest
            ? BaseTime.Of(oldest, disk.Open)
            : null;
}
