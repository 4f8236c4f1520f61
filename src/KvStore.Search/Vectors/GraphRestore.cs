using KvStore.Search.Model;

namespace KvStore.Search.Vectors;

/// <summary>
/// Makes a graph from a saved one and the points that exist now. A saved node whose vector is gone is left out, and
/// its neighbours are linked to each other as after a removal.
/// </summary>
internal sealed class GraphRestore
{
    // Bounds the search for the other side of a region whose points are all gone.
    private const int MaxCrossedNodes = 256;

    private readonly SavedNode[] _saved;

    // These are by saved number.
    private readonly Point?[] _points;
    private readonly int[] _numbers;
    private readonly bool[] _hasLostLinks;
    private int _next;

    private GraphRestore(Graph graph, SavedNode[] saved, Point?[] points, int missing)
    {
        (Graph, _saved, _points, Missing) = (graph, saved, points, missing);
        _hasLostLinks = new bool[saved.Length];
        _numbers = [.. points.Select((p, i) => p is null ? Point.None : graph.Place(p, saved[i].Layers.Length))];
        for (var node = 0; node < saved.Length; node++)
        {
            for (var layer = 0; layer < saved[node].Layers.Length; layer++)
                CopyLinks(node, layer);
        }
    }

    /// <summary>Complete once <see cref="TryMend"/> has returned false.</summary>
    public Graph Graph { get; }

    /// <summary>The number of saved nodes that were left out.</summary>
    public int Missing { get; }

    /// <summary>Fills an empty graph. Null if half of the saved nodes are gone, and a new graph is better.</summary>
    public static GraphRestore? Begin(Graph graph, SavedNode[] saved, Point[] points)
    {
        // Two vectors with one digest could only get each other's links: distances come from the points.
        var byDigest = new Dictionary<ulong, Point>(points.Length);
        foreach (var point in points)
            byDigest.TryAdd(point.Digest, point);
        var found = Array.ConvertAll(saved, node => byDigest.Remove(node.Digest, out var point) ? point : null);
        var missing = found.Count(static point => point is null);
        return 2L * missing < saved.Length ? new(graph, saved, found, missing) : null;
    }

    /// <summary>Mends the next node that has lost a link; false if there is none.</summary>
    public bool TryMend(Budget budget)
    {
        var node = Array.IndexOf(_hasLostLinks, true, _next);
        if (node < 0)
            return false;
        _next = node + 1;
        for (var layer = 0; layer < _saved[node].Layers.Length; layer++)
            Graph.Mend(_numbers[node], layer, BeyondMissing(node, layer), budget);
        var links = _saved[node].Layers[0];
        // With most of its neighbours gone, theirs say too little about its surroundings.
        if (2 * links.Count(target => _points[target] is null) > links.Length)
            Graph.Connect(_numbers[node], budget);
        return true;
    }

    private void CopyLinks(int node, int layer)
    {
        foreach (var target in _saved[node].Layers[layer])
        {
            if (_points[node] is not null && _points[target] is not null)
                Graph.Link(_numbers[node], _numbers[target], layer);
            else if (_points[node] is not null || _points[target] is not null)
                _hasLostLinks[_points[node] is null ? target : node] = true;
        }
    }

    // The nodes that it reached through missing ones, breadth first.
    private List<int> BeyondMissing(int node, int layer)
    {
        var (seen, open, found) = (new HashSet<int> { node }, new Queue<int>([node]), new List<int>());
        var enough = 2 * Graph.MaxLinks(layer);
        for (var left = MaxCrossedNodes; left > 0 && found.Count < enough && open.TryDequeue(out var from); left--)
        {
            foreach (var target in _saved[from].Layers[layer].Where(seen.Add))
            {
                if (_points[target] is null)
                    open.Enqueue(target);
                else
                    found.Add(_numbers[target]);
            }
        }
        return found;
    }
}
