namespace KvStore.Core.Replication.Watching;

/// <summary>
/// Runs scans one at a time, so that they cannot hold up a sync, and in order, so that none starves. A session has at
/// most one, which bounds the queue. Used on the store's turn.
/// </summary>
/// <param name="run">Starts a scan, and calls the action in a later turn when it has ended.</param>
public sealed class ScanQueue(Action<WatchScan, Action> run)
{
    private readonly LinkedList<WatchScan> _waiting = [];
    private readonly Dictionary<WatchScan, LinkedListNode<WatchScan>> _places = new(ReferenceEqualityComparer.Instance);
    private WatchScan? _running;

    /// <summary>The number of scans that have ended.</summary>
    public long Ended { get; private set; }

    /// <summary>True while the scan waits or runs.</summary>
    public bool Contains(WatchScan scan) => ReferenceEquals(_running, scan) || _places.ContainsKey(scan);

    /// <summary>Runs the scan after all earlier ones.</summary>
    public void Add(WatchScan scan)
    {
        _places.Add(scan, _waiting.AddLast(scan));
        RunNext();
    }

    /// <summary>Drops the scan if it has not begun.</summary>
    public void Remove(WatchScan scan)
    {
        if (_places.Remove(scan, out var place))
            _waiting.Remove(place);
    }

    private void RunNext()
    {
        if (_running is not null || _waiting.First?.Value is not { } next)
            return;
        Remove(next);
        _running = next;
        run(next, OnEnded);
    }

    private void OnEnded()
    {
        (_running, Ended) = (null, Ended + 1);
        RunNext();
    }
}
