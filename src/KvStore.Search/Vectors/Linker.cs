using KvStore.Search.Model;

namespace KvStore.Search.Vectors;

/// <summary>
/// Brings a graph up to date with the points of a field, in the background. One thread at a time may link, save or
/// restore, while others add, remove and search. They share only the queues, and no distance is computed in the lock.
/// </summary>
internal sealed class Linker(VectorSpace space, VectorOptions options)
{
    // Guards the queues, the counts, the reference to the graph, and each point's Place and IsRemoved.
    private readonly Lock _lock = new();
    private readonly List<Point> _unlinked = [];
    private readonly Queue<Point> _removed = [];
    private Graph? _graph;
    private int _points;
    private GraphRestore? _restore;

    /// <summary>False while there are so few points that a scan is as fast.</summary>
    public bool NeedsGraph { get; private set; }

    /// <summary>The number of points that wait for their links.</summary>
    public int Unlinked => NeedsGraph ? _unlinked.Count : 0;

    /// <summary>The unlinked points that writers have caused, as opposed to a build.</summary>
    public int Debt { get; private set; }

    /// <summary>The number of points that have ever been linked or restored.</summary>
    public long Linked { get; private set; }

    /// <summary>The nodes added and removed since the last attempt to save.</summary>
    public long Unsaved { get; private set; }

    public int Nodes => _graph?.Count ?? 0;

    public bool HasWork =>
        _restore is not null || (NeedsGraph ? _unlinked.Count + _removed.Count > 0 : _graph is not null);

    public void Add(Point point)
    {
        lock (_lock)
        {
            Enqueue(point);
            Debt++;
            NeedsGraph |= ++_points > VectorIndex.ScanSize;
        }
    }

    public void Remove(Point point)
    {
        lock (_lock)
        {
            point.IsRemoved = true;
            NeedsGraph &= --_points >= VectorIndex.ScanSize / 2;
            if (point.Place == Point.None)
                _removed.Enqueue(point);
            else
                Dequeue(point);
        }
    }

    /// <summary>Counts the points that are unlinked now as a build.</summary>
    public void ClearDebt()
    {
        lock (_lock)
            Debt = 0;
    }

    /// <summary>Every point is in one of the two, and stays there while the linking goes on.</summary>
    public (Graph? Graph, Point[] Unlinked) View()
    {
        lock (_lock)
            return (_graph, _unlinked.ToArray());
    }

    /// <summary>Works for about so many steps of a <see cref="Budget"/>, and returns those that it took.</summary>
    public long Link(long maxSteps = long.MaxValue)
    {
        var budget = new Budget();
        try
        {
            for (; HasWork && budget.Steps < maxSteps; budget.Spend())
                Step(budget);
            return budget.Steps;
        }
        catch
        {
            // A change may be half done.
            DiscardGraph();
            throw;
        }
    }

    /// <summary>Begins with a saved graph, unless most of its points are gone. Call it before any linking.</summary>
    public void Restore(SavedNode[] saved) =>
        _restore = GraphRestore.Begin(new(space, options), saved, View().Unlinked);

    /// <summary>The nodes to save. Enumerate them before the linking goes on.</summary>
    public IEnumerable<SavedNode> Save()
    {
        Unsaved = 0;
        return _graph?.Export() ?? [];
    }

    private void Step(Budget budget)
    {
        if (_restore is not null)
        {
            if (!_restore.TryMend(budget))
                Publish(_restore);
        }
        // Once two thirds are removed, it is cheaper to link the rest again, and that frees the memory at once.
        else if (!NeedsGraph || 3L * _removed.Count > 2L * Nodes)
        {
            DiscardGraph();
        }
        else
        {
            // Removals go faster, since they hold memory that is no longer counted.
            UnlinkNext(budget);
            UnlinkNext(budget);
            LinkNext(budget);
        }
    }

    private void LinkNext(Budget budget)
    {
        Point point;
        lock (_lock)
        {
            if (_unlinked.Count == 0)
                return;
            point = _unlinked[^1];
            _graph ??= new(space, options);
        }
        _graph.Add(point, budget);
        Unsaved++;
        OnLinked(point);
    }

    private void UnlinkNext(Budget budget)
    {
        Point? point;
        lock (_lock)
        {
            if (!_removed.TryDequeue(out point))
                return;
            if (_removed.Count < _removed.Capacity / 8)
                _removed.TrimExcess();
        }
        _graph!.Remove(point, budget);
        Unsaved++;
    }

    private void Publish(GraphRestore restore)
    {
        lock (_lock)
            _graph = restore.Graph;
        foreach (var point in restore.Graph.Points)
            OnLinked(point);
        (_restore, Unsaved) = (null, restore.Missing);
    }

    private void OnLinked(Point point)
    {
        lock (_lock)
        {
            Linked++;
            if (point.IsRemoved)
                _removed.Enqueue(point);
            else
                Dequeue(point);
        }
    }

    private void DiscardGraph()
    {
        foreach (var point in _graph?.Points ?? [])
        {
            lock (_lock)
            {
                if (point is { IsRemoved: false, Place: Point.None })
                    Enqueue(point);
            }
        }
        lock (_lock)
        {
            (_graph, _restore, Unsaved) = (null, null, 0);
            _removed.Clear();
            _removed.TrimExcess();
        }
    }

    private void Enqueue(Point point)
    {
        _unlinked.Add(point);
        point.Place = _unlinked.Count - 1;
    }

    private void Dequeue(Point point)
    {
        var last = _unlinked[^1];
        (_unlinked[point.Place], last.Place) = (last, point.Place);
        _unlinked.RemoveAt(_unlinked.Count - 1);
        (point.Place, Debt) = (Point.None, Math.Max(0, Debt - 1));
        if (_unlinked.Count < _unlinked.Capacity / 8)
            _unlinked.TrimExcess();
    }
}
