namespace KvStore.Search.Vectors;

/// <summary>The links of one node in one layer. A removal needs the incoming ones to repair the graph.</summary>
internal struct Links
{
    public NodeList Outgoing;
    public NodeList Incoming;
}

/// <summary>Node numbers in no order. A <see cref="List{T}"/> would cost another object and cache miss.</summary>
internal struct NodeList
{
    private int[]? _nodes;

    public int Count { get; private set; }

    /// <summary>During a change, another thread may miss a number or get an outdated one.</summary>
    public readonly ReadOnlySpan<int> Nodes =>
        _nodes is { } nodes ? nodes.AsSpan(0, Math.Min(Count, nodes.Length)) : default;

    public void Add(int node)
    {
        if (_nodes is null || Count == _nodes.Length)
            Array.Resize(ref _nodes, Count + Math.Max(8, Count / 4));
        _nodes[Count++] = node;
    }

    public void Remove(int node)
    {
        _nodes![Nodes.IndexOf(node)] = _nodes[Count - 1];
        Count--;
    }
}
