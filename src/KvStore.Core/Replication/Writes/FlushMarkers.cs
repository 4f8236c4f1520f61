using System.Diagnostics.CodeAnalysis;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Writes;

/// <summary>The markers of this replica's flushes, until the log takes them ahead of their mutations.</summary>
public sealed class FlushMarkers
{
    /// <summary>A node without history never takes them. The first of a round are enough to undo the rest.</summary>
    private const int MaxWaiting = 64;

    private readonly Queue<FlushMarkerItem> _waiting = [];

    /// <summary>Queues a <see cref="FlushMarkerItem"/>.</summary>
    public void Add(VersionStamp first, int? database)
    {
        if (_waiting.Count < MaxWaiting)
            _waiting.Enqueue(new(first, database));
    }

    /// <summary>Removes the oldest, if its flush is in a message that is about to be logged, or was before it.</summary>
    public bool TryTake(Mutations message, [NotNullWhen(true)] out FlushMarkerItem? marker) =>
        _waiting.TryPeek(out marker) && Reaches(message, marker.First.Clock) && _waiting.TryDequeue(out marker);

    private static bool Reaches(Mutations message, ulong clock)
    {
        for (var rest = message.Records.Span; !rest.IsEmpty;)
        {
            if (EntryRecord.Read(ref rest, message.Origin).WrittenClock >= clock)
                return true;
        }
        return false;
    }
}
