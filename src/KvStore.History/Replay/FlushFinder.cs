using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;

namespace KvStore.History.Replay;

/// <summary>Finds the items of a log in which flushes begin.</summary>
internal sealed class FlushFinder
{
    /// <summary>A marker stays here for good if a crash has lost its mutations, so the oldest are dropped.</summary>
    private const int MaxAnnounced = 128;

    private readonly List<FlushMarkerItem> _announced = [];

    /// <summary>The flushes that begin in an item. Call it for each item, in order.</summary>
    public FlushMarkerItem[] In(LogItem item)
    {
        switch (item)
        {
            case FlushMarkerItem marker:
                if (_announced.Count == MaxAnnounced)
                    _announced.RemoveAt(0);
                _announced.Add(marker);
                return [];
            case FlushVersionItem { Version.Clock: > 0 } flush:
                return [new(flush.Version, flush.Flush.Database)];
            case MutationsItem { Message: var message }:
                var found = _announced.Count > 0 ? TakeAnnounced(message) : [];
                return FlushesIn(message) is { } flushes ? [.. found, .. flushes] : found;
            default:
                return [];
        }
    }

    // The first of each database: a transaction is undone as a whole.
    private static IEnumerable<FlushMarkerItem>? FlushesIn(Mutations message)
    {
        List<FlushMarkerItem>? flushes = null;
        for (var rest = message.Records.Span; !rest.IsEmpty;)
        {
            var record = rest;
            if (EntryRecord.Skip(ref rest, out _) != RecordKind.Flush)
                continue;
            var (version, database) = EntryRecord.Read(ref record, message.Origin).Flush;
            (flushes ??= []).Add(new(version, database));
        }
        return flushes?.DistinctBy(static flush => flush.Database);
    }

    // An origin stamps in order, so a flush that it has passed without that mutation was undone.
    private FlushMarkerItem[] TakeAnnounced(Mutations message)
    {
        var own = _announced.FindAll(marker => marker.First.Incarnation == message.Origin);
        List<FlushMarkerItem> found = [];
        for (var rest = message.Records.Span; own.Count > 0 && !rest.IsEmpty;)
        {
            var clock = EntryRecord.Read(ref rest, message.Origin).WrittenClock;
            while (own is [var next, ..] && next.First.Clock <= clock)
            {
                if (next.First.Clock == clock)
                    found.Add(next);
                own.Remove(next);
                _announced.Remove(next);
            }
        }
        return [.. found];
    }
}
