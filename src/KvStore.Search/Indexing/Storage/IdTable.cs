namespace KvStore.Search.Indexing.Storage;

/// <summary>Items by name and by a small id. The lowest free id is reused first, so the table can shrink.</summary>
internal sealed class IdTable<T>
    where T : class
{
    /// <summary>An entry and a bucket of the dictionary.</summary>
    private const int NameBytes = 28;

    /// <summary>A smaller table is not worth shrinking.</summary>
    private const int MinCapacity = 32;

    private readonly Dictionary<string, T> _byName = new(StringComparer.Ordinal);
    private readonly List<T?> _byId = [];
    private readonly BTree<int> _free = new();

    public int Count => _byName.Count;

    /// <summary>All ids are below this.</summary>
    public int End => _byId.Count;

    /// <summary>Without the items and their names.</summary>
    public long Bytes => ((long)_byName.Capacity * NameBytes) + ((long)_byId.Capacity * nint.Size) + _free.Bytes;

    public T? this[int id] => _byId[id];

    public T? Find(string name) => _byName.TryGetValue(name, out var item) ? item : null;

    /// <summary>Takes an id for an item that is then added.</summary>
    public int Reserve()
    {
        if (Count < End)
            return TakeLowestFree();
        _byId.Add(null);
        return End - 1;
    }

    public void Add(int id, string name, T item)
    {
        _byName.Add(name, item);
        _byId[id] = item;
    }

    public void Remove(int id, string name)
    {
        _byName.Remove(name);
        _byId[id] = null;
        _free.Add(id);
        while (_byId is [.., null])
        {
            _byId.RemoveAt(End - 1);
            _free.Remove(End);
        }

        if (_byName.Capacity > MinCapacity + (4L * Count))
            _byName.TrimExcess(2 * Count);
        if (_byId.Capacity > MinCapacity + (4L * End))
            _byId.Capacity = 2 * End;
    }

    private int TakeLowestFree()
    {
        var lowest = 0;
        _free.Visit(0, id =>
        {
            lowest = id;
            return false;
        });
        _free.Remove(lowest);
        return lowest;
    }
}
