using System.Runtime.InteropServices;
using KvStore.Search.Model;

namespace KvStore.Search.Vectors;

/// <summary>A search of a graph for the <paramref name="Ef"/> points that are nearest to a target.</summary>
internal readonly record struct Walk(Point Target, int Ef, Budget Budget)
{
    /// <summary>Points within this distance are wanted too, however many they are.</summary>
    public double Radius { get; init; } = double.NegativeInfinity;

    /// <summary>A point without an accepted document is crossed, but not returned.</summary>
    public Func<int, bool>? Accepts { get; init; }

    public int MaxVisits { get; init; } = int.MaxValue;
}

internal sealed partial class Graph
{
    // After this much of a vector, the processor's own prefetcher takes over.
    private const int PrefetchBytes = 4096;

    /// <summary>Null if the walk used up its visits or reached too few points.</summary>
    public Point[]? Search(in Walk walk) =>
        Descend(walk, 0) is { } start && Explore(walk, start, 0) is { } found && found.Length >= walk.Ef
            ? [.. found.Select(entry => _nodes[entry.Node].Point).OfType<Point>()]
            : null;

    private (double Distance, int Node)? Descend(in Walk walk, int toLayer)
    {
        var entry = _entry;
        if (entry == None || _nodes[entry].Point is not { } point)
            return null;
        var nearest = (space.Distance(walk.Target, point), entry);
        for (var layer = HeightOf(entry) - 1; layer > toLayer; layer--)
            nearest = Explore(new Walk(walk.Target, 1, walk.Budget), nearest, layer)![0];
        return nearest;
    }

    // Best-first search of one layer. The result has the nearest node first.
    private (double Distance, int Node)[]? Explore(in Walk walk, (double Distance, int Node) start, int layer)
    {
        using var frontier = Frontier.Rent(_nodes.Length, walk.Ef, walk.Radius);
        frontier.Visit([start.Node]);
        frontier.Add(start.Node, start.Distance, IsWanted(walk, _nodes[start.Node].Point));
        while (frontier.TryTake(out var current))
        {
            if (_nodes[current].Layers is not { } layers || layer >= layers.Length)
                continue;
            var neighbours = frontier.Visit(layers[layer].Outgoing.Nodes);
            if (frontier.Visits > walk.MaxVisits)
                return null;
            walk.Budget.Spend((neighbours.Length + 1L) * space.Steps);
            // Most of a search is spent waiting for memory, so the next vector loads while one is compared.
            foreach (var node in neighbours)
                Prefetch(node, CpuCache.LineBytes);
            for (var i = 0; i < neighbours.Length; i++)
            {
                if (i + 1 < neighbours.Length)
                    Prefetch(neighbours[i + 1], PrefetchBytes);
                var node = neighbours[i];
                if (_nodes[node].Point is not { } point)
                    continue;
                var distance = space.Distance(walk.Target, point, frontier.Limit);
                if (frontier.Admits(distance))
                    frontier.Add(node, distance, IsWanted(walk, point));
            }
        }
        return frontier.TakeResults();
    }

    private static bool IsWanted(in Walk walk, Point? point) =>
        walk.Accepts is null || point?.HasAny(walk.Accepts) == true;

    private void Prefetch(int node, int maxBytes)
    {
        if (_nodes[node].Point?.Blob is { } blob)
            CpuCache.Load(ref MemoryMarshal.GetArrayDataReference(blob), Math.Min(blob.Length, maxBytes));
    }
}
