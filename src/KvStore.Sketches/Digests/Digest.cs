using System.Runtime.InteropServices;

namespace KvStore.Sketches.Digests;

/// <summary>The mean of a number of neighbouring values.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct Centroid(double Mean, long Weight)
{
    public bool IsValid => Weight > 0 && double.IsFinite(Mean);

    public Centroid Join(Centroid other)
    {
        var weight = Weight + other.Weight;
        var mean = Mean + ((other.Mean - Mean) * other.Weight / weight);
        // The distance between two finite numbers can overflow.
        if (!double.IsFinite(mean))
            mean = double.Lerp(Mean, other.Mean, (double)other.Weight / weight);
        return new(Math.Clamp(mean, Mean, other.Mean), weight);
    }
}

/// <summary>
/// A merging t-digest (Dunning and Ertl, 2019) in memory: centroids, and then a buffer of values that are not yet
/// merged. The least and the greatest value always stay centroids of their own.
/// </summary>
internal sealed class Digest(long compression)
{
    private readonly List<Centroid> _nodes = [];
    private int _merged;
    private long _mergedWeight;
    private long _weight;
    private long _compressions;

    /// <summary>Loads stored nodes, without invalid ones and excess weight.</summary>
    public Digest(DigestHeader header, ReadOnlySpan<Centroid> nodes)
        : this(header.Compression)
    {
        _nodes.Capacity = nodes.Length;
        for (var i = 0; i < nodes.Length; i++)
        {
            if (nodes[i].IsValid && TryAppend(nodes[i]) && i < header.Merged)
                (_merged, _mergedWeight) = (_nodes.Count, _weight);
        }
        _compressions = header.Compressions;
    }

    public DigestHeader Header =>
        new(compression, _merged, _nodes.Count - _merged, _mergedWeight, _weight - _mergedWeight, _compressions);

    public ReadOnlySpan<Centroid> Nodes => CollectionsMarshal.AsSpan(_nodes);

    /// <summary>Adds a node, after merging a full buffer. False if the total weight would overflow.</summary>
    public bool TryAdd(Centroid node)
    {
        if (Header.Room <= 0)
            Compress();
        return TryAppend(node);
    }

    /// <summary>Sorts the nodes, and joins neighbours while they stay within the size of their quantile.</summary>
    public Digest Compress()
    {
        if (_nodes.Count == 0)
            return this;
        var nodes = CollectionsMarshal.AsSpan(_nodes);
        // After a partition, the header may count unsorted nodes as merged.
        if (_merged < nodes.Length || !IsSorted(nodes))
        {
            nodes.Sort(static (left, right) => left.Mean.CompareTo(right.Mean));
            CollectionsMarshal.SetCount(_nodes, JoinNeighbours(nodes));
            _compressions = Math.Max(_compressions, _compressions + 1);
        }
        (_merged, _mergedWeight) = (_nodes.Count, _weight);
        return this;
    }

    private static bool IsSorted(ReadOnlySpan<Centroid> nodes)
    {
        var at = 1;
        while (at < nodes.Length && nodes[at - 1].Mean <= nodes[at].Mean)
            at++;
        return at == nodes.Length;
    }

    private bool TryAppend(Centroid node)
    {
        if (node.Weight > long.MaxValue - _weight)
            return false;
        _nodes.Add(node);
        _weight += node.Weight;
        return true;
    }

    // The size of a centroid at quantile q is proportional to q(1 - q), with Redis's factor.
    private int JoinNeighbours(Span<Centroid> nodes)
    {
        var (total, before, last) = ((double)_weight, 0.0, 0);
        var scale = compression / (2 * Math.PI * total * Math.Log(total));
        foreach (var next in nodes[1..])
        {
            var weight = (double)nodes[last].Weight + next.Weight;
            var (from, to) = (before / total, (before + weight) / total);
            if (weight * scale <= Math.Min(from * (1 - from), to * (1 - to)))
            {
                nodes[last] = nodes[last].Join(next);
            }
            else
            {
                before += nodes[last].Weight;
                nodes[++last] = next;
            }
        }
        return last + 1;
    }
}
