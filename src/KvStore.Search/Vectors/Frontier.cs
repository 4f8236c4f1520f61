using System.Collections;
using System.Runtime.InteropServices;

namespace KvStore.Search.Vectors;

/// <summary>The state of a best-first search of a graph: visited nodes, those to expand, and the best so far.</summary>
internal sealed class Frontier : IDisposable
{
    // The buffers of a larger search are not kept for the thread's next one.
    private const int MaxKeptVisits = 16_384;

    private static readonly ThreadLocal<Frontier?> Spare = new();

    private readonly BitArray _isVisited = new(0);
    private readonly List<int> _visited = [];
    private readonly PriorityQueue<int, double> _open = new();

    // By negated distance, so that the farthest is first.
    private readonly PriorityQueue<int, double> _results = new();

    private int _nodes;
    private int _count;
    private double _radius;

    public int Visits => _visited.Count;

    /// <summary>Nodes beyond this distance cannot be results.</summary>
    public double Limit { get; private set; }

    /// <summary>Starts a search for the nearest <paramref name="count"/> nodes and all within a radius.</summary>
    public static Frontier Rent(int nodes, int count, double radius)
    {
        var frontier = Spare.Value ?? new Frontier();
        Spare.Value = null;
        if (frontier._isVisited.Length < nodes)
            frontier._isVisited.Length = 2 * nodes;
        (frontier._count, frontier._radius, frontier.Limit) = (count, radius, double.PositiveInfinity);
        frontier._nodes = nodes;
        return frontier;
    }

    /// <summary>Marks nodes as visited, and returns those that were not. It skips newer nodes.</summary>
    public ReadOnlySpan<int> Visit(ReadOnlySpan<int> nodes)
    {
        var start = _visited.Count;
        foreach (var node in nodes)
        {
            if (node >= _nodes || _isVisited[node])
                continue;
            _isVisited[node] = true;
            _visited.Add(node);
        }
        return CollectionsMarshal.AsSpan(_visited)[start..];
    }

    // A tie is not admitted, or a search among equidistant points would visit them all.
    public bool Admits(double distance) => distance < Limit || distance <= _radius || _results.Count < _count;

    public void Add(int node, double distance, bool isWanted)
    {
        _open.Enqueue(node, distance);
        if (!isWanted)
            return;
        _results.Enqueue(node, -distance);
        if (_results.Count > _count && Farthest > _radius)
            _results.Dequeue();
        if (_results.Count >= _count)
            Limit = Math.Max(Farthest, _radius);
    }

    public bool TryTake(out int node) => _open.TryDequeue(out node, out var distance) && distance <= Limit;

    public (double Distance, int Node)[] TakeResults()
    {
        var results = new (double, int)[_results.Count];
        while (_results.TryDequeue(out var node, out var negated))
            results[_results.Count] = (-negated, node);
        return results;
    }

    public void Dispose()
    {
        if (Visits > MaxKeptVisits)
            return;
        foreach (var node in _visited)
            _isVisited[node] = false;
        _visited.Clear();
        _open.Clear();
        _results.Clear();
        Spare.Value = this;
    }

    private double Farthest => _results.TryPeek(out _, out var negated) ? -negated : double.PositiveInfinity;
}
