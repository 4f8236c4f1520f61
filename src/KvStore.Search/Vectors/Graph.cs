using KvStore.Search.Model;

namespace KvStore.Search.Vectors;

/// <summary>
/// An HNSW graph (Malkov and Yashunin, arXiv:1603.09320). The paper has no removal. Here a removed node's neighbours
/// are linked to each other, so that it leaves neither a tombstone nor a gap.
/// </summary>
/// <remarks>
/// One thread changes it while others search it, without a lock. A search may therefore follow a link to a node that is
/// gone or has been replaced. That only changes its path, since it measures the points that it finds.
/// </remarks>
internal sealed partial class Graph(VectorSpace space, VectorOptions options)
{
    /// <summary>Enough for 16 million nodes at the smallest M.</summary>
    public const int MaxLayers = 24;

    // A node's entry and arrays, and both ends of a link, with their average spare room.
    private const int NodeBytes = 170;
    private const int LinkBytes = 9;

    // However large M is, few nodes have more diverse neighbours.
    private const int MaxExpectedLinks = 128;

    // Without this bound, the work of a removal would grow with the cube of M.
    private const int MaxRepairLinks = 16;

    private const int None = -1;

    private readonly int _m = Math.Max(2, options.M);
    private readonly Random _random = new(1);
    private readonly Stack<int> _freeNodes = [];

    // It never shrinks. A free entry has two nulls.
    private volatile (Point? Point, Links[]? Layers)[] _nodes = [];
    private volatile int _entry = None;

    public int Count { get; private set; }

    public IEnumerable<Point> Points => _nodes.Select(static node => node.Point).OfType<Point>();

    /// <summary>The expected memory of a node, whose lowest layer is about five eighths full.</summary>
    public static int BytesPerNode(VectorOptions options) =>
        NodeBytes + (LinkBytes * (int)Math.Min(options.M * 5L / 4, MaxExpectedLinks));

    public int MaxLinks(int layer) => layer == 0 ? 2 * _m : _m;

    public void Add(Point point, Budget budget)
    {
        var height = 1;
        while (height < MaxLayers && _random.Next(_m) == 0)
            height++;
        var node = Allocate(point, height);
        if (_entry != None)
            Connect(node, budget);
        OfferAsEntry(node);
    }

    /// <summary>Adds a node without links, and returns its number.</summary>
    public int Place(Point point, int height)
    {
        OfferAsEntry(Allocate(point, height));
        return point.Node;
    }

    public void Remove(Point point, Budget budget)
    {
        var node = point.Node;
        if (node == _entry)
            _entry = Count == 1 ? None : Enumerable.Range(0, _nodes.Length).Where(n => n != node).MaxBy(HeightOf);
        for (var layer = HeightOf(node) - 1; layer >= 0; layer--)
            Bypass(node, layer, budget);
        _nodes[node] = default;
        _freeNodes.Push(node);
        Count--;
    }

    /// <summary>The nodes, numbered without gaps.</summary>
    public IEnumerable<SavedNode> Export()
    {
        var next = 0;
        var numbers = Array.ConvertAll(_nodes, node => node.Point is null ? None : next++);
        return _nodes.Where(static node => node.Point is not null)
            .Select(node => new SavedNode(node.Point!.Digest, Array.ConvertAll(node.Layers!, Renumber)));

        int[] Renumber(Links links)
        {
            var targets = links.Outgoing.Nodes.ToArray();
            foreach (ref var target in targets.AsSpan())
                target = numbers[target];
            return targets;
        }
    }

    /// <summary>Searches for a node's neighbours, and links it with them.</summary>
    public void Connect(int node, Budget budget)
    {
        var walk = new Walk(PointOf(node), Math.Max(_m, options.EfConstruction), budget);
        var neighbours = new List<int>[Math.Min(HeightOf(node), HeightOf(_entry))];
        var start = Descend(walk, neighbours.Length - 1)!.Value;
        for (var layer = neighbours.Length - 1; layer >= 0; layer--)
        {
            var nearest = Explore(walk, start, layer)!;
            (neighbours[layer], start) = (Diverse(node, nearest, _m), nearest[0]);
        }
        // From the bottom, so that a concurrent search does not descend into a dead end.
        for (var layer = 0; layer < neighbours.Length; layer++)
            LinkBothWays(node, neighbours[layer], layer);
    }

    /// <summary>Links a node that has lost a neighbour with the best of its other ones and some candidates.</summary>
    public void Mend(int node, int layer, IEnumerable<int> candidates, Budget budget)
    {
        int[] linked = [.. LinksOf(node, layer).Outgoing.Nodes];
        var nearest = ByDistance(node, [.. linked.Union(candidates)]);
        // Choosing among them takes about two more distances for each.
        budget.Spend(3L * nearest.Length * space.Steps);
        LinkBothWays(node, Diverse(node, nearest, Math.Min(_m, MaxRepairLinks)), layer);
    }

    public void Link(int source, int target, int layer)
    {
        ref var outgoing = ref LinksOf(source, layer).Outgoing;
        if (outgoing.Nodes.Contains(target))
            return;
        outgoing.Add(target);
        LinksOf(target, layer).Incoming.Add(source);
        if (outgoing.Count > MaxLinks(layer))
            Prune(source, layer, MaxLinks(layer));
    }

    private int Allocate(Point point, int height)
    {
        var (nodes, node) = (_nodes, _freeNodes.TryPop(out var free) ? free : Count);
        if (node == nodes.Length)
            Array.Resize(ref nodes, Math.Max(VectorIndex.ScanSize, node + (node / 2)));
        nodes[node] = (point, new Links[height]);
        _nodes = nodes;
        Count++;
        return point.Node = node;
    }

    private void OfferAsEntry(int node)
    {
        if (_entry == None || HeightOf(node) > HeightOf(_entry))
            _entry = node;
    }

    private void Bypass(int node, int layer, Budget budget)
    {
        int[] sources = [.. LinksOf(node, layer).Incoming.Nodes], targets = [.. LinksOf(node, layer).Outgoing.Nodes];
        foreach (var source in sources)
            Unlink(source, node, layer);
        foreach (var target in targets)
            Unlink(node, target, layer);
        foreach (var neighbour in sources.Union(targets))
            Mend(neighbour, layer, targets, budget);
    }

    private void LinkBothWays(int node, List<int> neighbours, int layer)
    {
        foreach (var neighbour in neighbours)
        {
            Link(node, neighbour, layer);
            Link(neighbour, node, layer);
        }
    }

    private void Unlink(int source, int target, int layer)
    {
        LinksOf(source, layer).Outgoing.Remove(target);
        LinksOf(target, layer).Incoming.Remove(source);
    }

    private void Prune(int node, int layer, int maxLinks)
    {
        var neighbours = ByDistance(node, LinksOf(node, layer).Outgoing.Nodes);
        var kept = Diverse(node, neighbours, maxLinks);
        var room = maxLinks - kept.Count;
        foreach (var (_, neighbour) in neighbours)
        {
            // Without its last incoming link, a node could not be found.
            if (!kept.Contains(neighbour) && (LinksOf(neighbour, layer).Incoming.Count > 1 || room-- <= 0))
                Unlink(node, neighbour, layer);
        }
    }

    // The paper's heuristic: a candidate is skipped if it is better reached through one that is already chosen.
    private List<int> Diverse(int self, (double Distance, int Node)[] nearestFirst, int count)
    {
        List<int> chosen = [];
        foreach (var (distance, node) in nearestFirst)
        {
            if (chosen.Count < count && node != self
                && !IsAnyNearer(chosen, PointOf(node), space.ClearlyBelow(distance)))
                chosen.Add(node);
        }
        return chosen;
    }

    private bool IsAnyNearer(List<int> nodes, Point point, double distance)
    {
        foreach (var node in nodes)
        {
            if (space.Distance(point, PointOf(node), distance) < distance)
                return true;
        }
        return false;
    }

    private (double Distance, int Node)[] ByDistance(int node, ReadOnlySpan<int> others)
    {
        var sorted = new (double, int)[others.Length];
        for (var i = 0; i < others.Length; i++)
            sorted[i] = (space.Distance(PointOf(node), PointOf(others[i])), others[i]);
        Array.Sort(sorted);
        return sorted;
    }

    private Point PointOf(int node) => _nodes[node].Point!;

    private int HeightOf(int node) => _nodes[node].Layers?.Length ?? 0;

    private ref Links LinksOf(int node, int layer) => ref _nodes[node].Layers![layer];
}
