using KvStore.Core.Flow;

namespace KvStore.Search.Live;

/// <summary>Makes heavy writers wait for the linking of their vectors. Used on the store's turn.</summary>
internal sealed class GraphPacing(BacklogCredit consumer)
{
    /// <summary>A query scans this many vectors in about a millisecond.</summary>
    public const int MaxDebt = 2048;

    // The indexes with a graph whose unread keys reach the limit, if each has a new vector.
    private readonly HashSet<LiveIndex> _behind = [];
    private long _debt;
    private long _linkedWhileBehind;

    /// <summary>Closes the write window at once, or all waiting batches would pass before the next turn.</summary>
    public void OnWrite(LiveIndex index)
    {
        if (!IsBehind(index) || !(_behind.Contains(index) || GraphUpkeep.HasGraph(index.Schema)))
            return;
        _behind.Add(index);
        consumer.Report(consumer.LimitBytes);
    }

    /// <summary>Counts a change of a graph's debt, and the points that it has linked.</summary>
    public void Count(int debt, long linked)
    {
        _debt += debt;
        _linkedWhileBehind += linked;
        if (linked > 0 && (_debt >= MaxDebt || _behind.Count > 0))
            consumer.RenewPatience();
    }

    /// <summary>Tells the write window of the graphs, and of the size of all indexes' unread keys.</summary>
    public void Report(long keyBytes)
    {
        _behind.RemoveWhere(index => !IsBehind(index));
        // Light writers alone may outrun the linking, so a heavy batch passes now and then.
        var holds = (_debt >= MaxDebt || _behind.Count > 0) && _linkedWhileBehind < MaxDebt;
        if (!holds)
            _linkedWhileBehind = 0;
        consumer.Report(holds ? consumer.LimitBytes : keyBytes);
    }

    private bool IsBehind(LiveIndex index) =>
        _debt + index.LagOf(fields: 0) >= MaxDebt && index is { BuiltFields: > 0, IsRetired: false };
}
