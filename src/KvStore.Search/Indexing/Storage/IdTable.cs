using System.Runtime.InteropServices;
using KvStore.Search.Model;

namespace KvStore.Search.Indexing.Storage;

/// <summary>An item of an <see cref="IdTable{T}"/>.</summary>
internal abstract class Named(int id, string name)
{
    public int Id => id;

    public string Name => name;
}

/// <summary>
/// Items by name and by a small id. The lowest free id is reused first, so the table can shrink. Names are found by
/// linear probing, because a dictionary cannot overlap the cache misses of several lookups.
/// </summary>
internal sealed class IdTable<T>
    where T : Named
{
    /// <summary>A smaller table is not worth shrinking.</summary>
    private const int MinCapacity = 32;

    private readonly List<T?> _byId = [];
    private readonly BTree<int> _free = new();

    // A power of two, and at most half full.
    private Slot[] _slots = new Slot[2];

    public int Count { get; private set; }

    /// <summary>All ids are below this.</summary>
    public int End => _byId.Count;

    /// <summary>Without the items and their names.</summary>
    public long Bytes => (((long)_slots.Length + _byId.Capacity) * sizeof(long)) + _free.Bytes;

    private int Mask => _slots.Length - 1;

    public T? this[int id] => _byId[id];

    public T? Find(string name)
    {
        var hash = HashOf(name);
        for (var at = Probe(hash, hash); !_slots[at].IsEmpty; at = Probe(hash, at + 1))
        {
            if (_byId[_slots[at].Id] is { } item && item.Name == name)
                return item;
        }

        return null;
    }

    /// <summary>Loads the items that probably have these names into the processor's cache, and returns them.</summary>
    public void Prefetch(ReadOnlySpan<string> names, Span<T?> items)
    {
        Span<int> numbers = stackalloc int[names.Length];
        for (var i = 0; i < names.Length; i++)
            CpuCache.Load(ref _slots[(numbers[i] = HashOf(names[i])) & Mask]);
        for (var i = 0; i < names.Length; i++)
            numbers[i] = _slots[Probe(numbers[i], numbers[i])].Id;
        for (var i = 0; i < names.Length; i++)
            CpuCache.Load(items[i] = numbers[i] < 0 ? null : _byId[numbers[i]]);
        foreach (var item in items[..names.Length])
            CpuCache.Load(item?.Name);
    }

    /// <summary>Takes an id for an item that is then added.</summary>
    public int Reserve()
    {
        if (Count < End)
            return TakeLowestFree();
        _byId.Add(null);
        return End - 1;
    }

    public void Add(T item)
    {
        if (++Count > _slots.Length / 2)
            Resize(2 * _slots.Length);
        Put(new(HashOf(item.Name), item.Id + 1));
        _byId[item.Id] = item;
    }

    public void Remove(T item)
    {
        var gap = HashOf(item.Name) & Mask;
        while (_slots[gap].Id != item.Id)
            gap = (gap + 1) & Mask;
        // A later slot of the run moves into the gap, unless that is before the slot where its probe begins.
        for (var at = (gap + 1) & Mask; !_slots[at].IsEmpty; at = (at + 1) & Mask)
        {
            if (((at - _slots[at].Hash) & Mask) >= ((at - gap) & Mask))
                (_slots[gap], gap) = (_slots[at], at);
        }

        (_slots[gap], _byId[item.Id]) = (default, null);
        _free.Add(item.Id);
        while (_byId is [.., null])
        {
            _byId.RemoveAt(End - 1);
            _free.Remove(End);
        }

        if (_slots.Length > MinCapacity + (8L * --Count))
            Resize(_slots.Length / 2);
        if (_byId.Capacity > MinCapacity + (4L * End))
            _byId.Capacity = 2 * End;
    }

    // Its seed is random, so a client cannot choose names that collide.
    private static int HashOf(string name) => name.GetHashCode(StringComparison.Ordinal);

    // The next slot that has this hash or is empty.
    private int Probe(int hash, int at)
    {
        while (_slots[at & Mask] is { IsEmpty: false } slot && slot.Hash != hash)
            at++;
        return at & Mask;
    }

    private void Put(Slot slot)
    {
        var at = slot.Hash & Mask;
        while (!_slots[at].IsEmpty)
            at = (at + 1) & Mask;
        _slots[at] = slot;
    }

    private void Resize(int length)
    {
        (var old, _slots) = (_slots, new Slot[length]);
        foreach (var slot in old)
        {
            if (!slot.IsEmpty)
                Put(slot);
        }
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

    [StructLayout(LayoutKind.Auto)]
    private readonly record struct Slot(int Hash, int IdPlusOne)
    {
        public int Id => IdPlusOne - 1;

        public bool IsEmpty => IdPlusOne == 0;
    }
}
