namespace KvStore.Search.Live;

/// <summary>The keys that were indexed again since a query selected its hits.</summary>
/// <param name="isOver">True once the query has ended.</param>
internal sealed class ReindexedKeys(Func<bool> isOver)
{
    // Shared with other queries, and merged only if this one asks.
    private readonly Queue<List<string>> _batches = new();
    private HashSet<string>? _keys;

    public bool IsOver => isOver();

    public void Add(List<string> batch) => _batches.Enqueue(batch);

    public void Clear()
    {
        _batches.Clear();
        _keys = null;
    }

    public bool Contains(string key)
    {
        while (_batches.TryDequeue(out var batch))
            (_keys ??= new(StringComparer.Ordinal)).UnionWith(batch);
        return _keys?.Contains(key) == true;
    }
}
