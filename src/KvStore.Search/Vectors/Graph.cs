using KvStore.Search.Model;

namespace KvStore.Search.Vectors;

/// <summary>
/// An HNSW graph (Malkov and Yashunin, arXiv:1603.09320). The paper has no removal. Here a removed node's neighbours
/// are linked to each other, so that it leaves neither a tombstone nor a gap.
/// </summary>
internal sealed partial class Graph(VectorSpace space, VectorOptions options)
{
    // A node's arrays, and both ends of a link, with their average spare room.
    private const int NodeBytes = 150;
    private const int LinkBytes = 9;
    private const int TableBytesPerNode = 20;

    // Enough for 16 million nodes at the smallest M.
    private const int MaxLayers = 24;

    // Without this bound, the work of a removal would grow with the cube of M.
    private const int MaxRepairLinks = 16;

    private const int None = -1;

    private readonly int _m = Math.Max(2, options.M);
    private readonly Random _random = new(1);
    private readonly List<(Point Point, Links[] Layers)> _nodes = [];
    private readonly Stack<int> _freeNodes = [];
    private int _entry = None;
    private long _links;

    public long Bytes => ((long)_nodes.Capacity * TableBytesPerNode)
        + ((long)(_nodes.Count - _freeNodes.Count) * NodeBytes) + (_links * LinkBytes);

    public void Add(Point point)
    {
        var height = 1;
        while (height < MaxLayers && _random.Next(_m) == 0)
            height++;
        if (!_freeNodes.TryPop(out var node))
        {
            node = _nodes.Count;
            _nodes.Add(default);
        }
        point.Node = node;
        _nodes[node] = (point, new Links[height]);
        if (_entry != None)
            Connect(node);
        if (_entry == None || height > HeightOf(_entry))
            _entry = node;
    }

    public void Remove(Point point)
    {
        var node = point.Node;
        for (var layer = 0; layer < HeightOf(node); layer++)
            Bypass(node, layer);
        _nodes[node] = (null!, []);
        _freeNodes.Push(node);
        if (node == _entry)
            _entry = _freeNodes.Count == _nodes.Count ? None : Enumerable.Range(0, _nodes.Count).MaxBy(HeightOf);
    }

    private void Connect(int node)
    {
        var walk = new Walk(_nodes[node].Point, Math.Max(_m, options.EfConstruction), new Budget());
        var top = Math.Min(HeightOf(node), HeightOf(_entry)) - 1;
        var start = Descend(walk, top);
        for (var layer = top; layer >= 0; layer--)
        {
            var nearest = Explore(walk, start, layer)!;
            foreach (var neighbour in Diverse(nearest, _m))
            {
                Link(node, neighbour, layer);
                Link(neighbour, node, layer);
            }
            start = nearest[0];
        }
    }

    private void Bypass(int node, int layer)
    {
        int[] sources = [.. LinksOf(node, layer).Incoming.Nodes], targets = [.. LinksOf(node, layer).Outgoing.Nodes];
        foreach (var source in sources)
            Unlink(source, node, layer);
        foreach (var target in targets)
            Unlink(node, target, layer);
        foreach (var neighbour in sources.Union(targets))
        {
            int[] linked = [.. LinksOf(neighbour, layer).Outgoing.Nodes];
            var candidates = ByDistance(neighbour, [.. linked.Union(targets).Where(other => other != neighbour)]);
            foreach (var other in Diverse(candidates, Math.Min(_m, MaxRepairLinks)))
            {
                Link(neighbour, other, layer);
                Link(other, neighbour, layer);
            }
        }
    }

    private void Link(int source, int target, int layer)
    {
        ref var outgoing = ref LinksOf(source, layer).Outgoing;
        if (outgoing.Nodes.Contains(target))
            return;
        outgoing.Add(target);
        LinksOf(target, layer).Incoming.Add(source);
        _links++;
        var maxLinks = layer == 0 ? 2 * _m : _m;
        if (outgoing.Count > maxLinks)
            Prune(source, layer, maxLinks);
    }

    private void Unlink(int source, int target, int layer)
    {
        LinksOf(source, layer).Outgoing.Remove(target);
        LinksOf(target, layer).Incoming.Remove(source);
        _links--;
    }

    private void Prune(int node, int layer, int maxLinks)
    {
        var neighbours = ByDistance(node, LinksOf(node, layer).Outgoing.Nodes);
        var kept = Diverse(neighbours, maxLinks);
        var room = maxLinks - kept.Count;
        foreach (var (_, neighbour) in neighbours)
        {
            // Without its last incoming link, a node could not be found.
            if (!kept.Contains(neighbour) && (LinksOf(neighbour, layer).Incoming.Count > 1 || room-- <= 0))
                Unlink(node, neighbour, layer);
        }
    }

    // The paper's heuristic: a candidate is skipped if it is better reached through one that is already chosen.
    private List<int> Diverse((double Distance, int Node)[] nearestFirst, int count)
    {
        List<int> chosen = [];
        foreach (var (distance, node) in nearestFirst)
        {
            if (chosen.Count < count && !IsAnyNearer(chosen, _nodes[node].Point, space.ClearlyBelow(distance)))
                chosen.Add(node);
        }
        return chosen;
    }

    private bool IsAnyNearer(List<int> nodes, Point point, double distance)
    {
        foreach (var node in nodes)
        {
            if (space.Distance(point, _nodes[node].Point, distance) < distance)
                return true;
        }
        return false;
    }

    private (double Distance, int Node)[] ByDistance(int node, ReadOnlySpan<int> others)
    {
        var sorted = new (double, int)[others.Length];
        for (var i = 0; i < others.Length; i++)
            sorted[i] = (space.Distance(_nodes[node].Point, _nodes[others[i]].Point), others[i]);
        Array.Sort(sorted);
        return sorted;
    }

    private int HeightOf(int node) => _nodes[node].Layers.Length;

    private ref Links LinksOf(int node, int layer) => ref _nodes[node].Layers[layer];
}
