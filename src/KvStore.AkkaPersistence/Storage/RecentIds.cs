namespace KvStore.AkkaPersistence;

/// <summary>A bounded set in two generations, which keeps at least the last <see cref="Capacity"/> ids.</summary>
internal sealed class RecentIds
{
    private const int Capacity = 100_000;

    private readonly Lock _gate = new();
    private HashSet<string> _young = new(StringComparer.Ordinal);
    private HashSet<string> _old = new(StringComparer.Ordinal);

    public void Add(string id)
    {
        lock (_gate)
        {
            if (_young.Add(id) && _young.Count == Capacity)
                (_old, _young) = (_young, new(StringComparer.Ordinal));
        }
    }

    public bool Contains(string id)
    {
        lock (_gate)
            return _young.Contains(id) || _old.Contains(id);
    }
}
