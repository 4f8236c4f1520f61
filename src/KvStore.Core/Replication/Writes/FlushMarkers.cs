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

    /// <summary>Removes the oldest.</summary>
    public bool TryTake([NotNullWhen(true)] out FlushMarkerItem? marker) => _waiting.TryDequeue(out marker);
}
