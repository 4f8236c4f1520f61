using KvStore.Core.Log;
using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Storage;

namespace KvStore.Node.Log;

/// <summary>
/// Puts a <see cref="TimeItem"/> before the first item of each millisecond and before a flush, and logs each
/// <see cref="FlushMarkerItem"/>. A marker is never written alone, so it causes no write or sync.
/// </summary>
internal sealed class TimeMarkers(Replica replica, bool isEnabled)
{
    private FlushVersions? _flushes;
    private long _clockMs;
    private long _markedMs;

    /// <summary>Whether the history is turned on.</summary>
    public bool IsActive => isEnabled;

    /// <summary>The marker that ends a snapshot.</summary>
    public IEnumerable<LogItem> Trailer => MayMark ? [new TimeItem(Math.Max(replica.NowMs, _markedMs))] : [];

    // During a repair the log lacks writes that clients have seen. Without markers, it does not cover that time.
    private bool MayMark => IsActive && !replica.Persistence.Salvage.IsRunning;

    /// <summary>Appends an item, and its marker if it needs one.</summary>
    public void Append(LogWriter writer, LogItem item)
    {
        // An older build must meet this item before any marker.
        if (MayMark && item is not ProtocolItem)
            Mark(writer, item);
        writer.Append(item);
    }

    private void Mark(LogWriter writer, LogItem item)
    {
        var (nowMs, flushes) = (replica.NowMs, replica.Data.Flushes);
        var isFlush = !ReferenceEquals(flushes, _flushes ??= flushes) && item is MutationsItem or FlushVersionItem;
        if (isFlush)
            _flushes = flushes;
        if (item is MutationsItem { Message: var message })
        {
            // One turn may have several flushes.
            isFlush |= message.BeginsWithFlush;
            while (replica.Writes.FlushMarkers.TryTake(message, out var marker))
            {
                writer.AppendUncounted(marker);
                isFlush = true;
            }
        }
        if (nowMs == _clockMs && !isFlush)
            return;
        // A flush gets a later time than the items before it, so that there is a moment between them.
        _markedMs = nowMs < _clockMs ? nowMs : Math.Max(nowMs, _markedMs + (isFlush ? 1 : 0));
        _clockMs = nowMs;
        writer.AppendUncounted(new TimeItem(_markedMs));
    }
}
