using System.Runtime.InteropServices;
using KvStore.Search.Model;

namespace KvStore.Search.Indexing.Tables;

/// <summary>
/// Gives keys or terms small ids. The lowest free id is reused first, so that columns stay dense. Names are found by
/// linear probing, because a dictionary needs an object for each, and cannot overlap the cache misses of lookups.
/// </summary>
internal sealed class NameTable
{
    public const int None = -1;

    // Between 44 % and 80 % full.
    private Slot[] _slots = new Slot[2];

    // A bit for each page of names that has no free id. The words before _firstOpen have all bits set.
    private ulong[] _fullPages = new ulong[1];
    private int _firstOpen;

    public Column Names { get; } = new();

    public int Count { get; private set; }

    public long Bytes => Costs.ObjectBytes + Names.Bytes + Costs.BytesOf(_slots) + Costs.BytesOf(_fullPages);

    public string this[int id] => Names.TextOf(id)!;

    /// <summary>A name, whose length is charged before it is copied.</summary>
    public string Decode(int id, Budget budget)
    {
        var name = Names.Share(id);
        budget.Spend(name.Length / Costs.DecodedBytesPerStep);
        return name.Decode()!;
    }

    public int Find(string name)
    {
        var hash = HashOf(name);
        var at = Probe(hash, HomeOf(hash));
        while (!_slots[at].IsEmpty && Names.Compare(_slots[at].Id, name) != 0)
            at = Probe(hash, After(at));
        return _slots[at].Id;
    }

    /// <summary>Loads what is needed to find names into the processor's cache, and gives their probable ids.</summary>
    public void Prefetch(ReadOnlySpan<string> names, Span<int> ids)
    {
        for (var i = 0; i < names.Length; i++)
            CpuCache.Load(ref _slots[HomeOf(ids[i] = HashOf(names[i]))]);
        for (var i = 0; i < names.Length; i++)
            Names.Prefetch(ids[i] = _slots[Probe(ids[i], HomeOf(ids[i]))].Id);
    }

    /// <summary>Adds a name that it does not have.</summary>
    public int Add(string name)
    {
        if (5L * ++Count > 4L * _slots.Length)
            Resize();
        if (_fullPages[^1] == ulong.MaxValue)
            Array.Resize(ref _fullPages, 2 * _fullPages.Length);
        _firstOpen += _fullPages.AsSpan(_firstOpen).IndexOfAnyExcept(ulong.MaxValue);
        var page = (64 * _firstOpen) + (int)ulong.TrailingZeroCount(~_fullPages[_firstOpen]);
        var id = (page * Column.PageIds) + (int)uint.TrailingZeroCount(~Names.IdsOf(page));
        Names.SetText(id, name);
        if (Names.IdsOf(page) == uint.MaxValue)
            _fullPages[_firstOpen] |= 1UL << page;
        Put(new(HashOf(name), id + 1));
        return id;
    }

    public void Remove(int id)
    {
        var gap = HomeOf(HashOf(this[id]));
        while (_slots[gap].Id != id)
            gap = After(gap);
        // A later slot of the run moves into the gap, unless that is before the slot where its probe begins.
        for (var at = After(gap); !_slots[at].IsEmpty; at = After(at))
        {
            if ((uint)(at - HomeOf(_slots[at].Hash)) >= (uint)(at - gap))
                (_slots[gap], gap) = (_slots[at], at);
        }

        _slots[gap] = default;
        Names.Remove(id);
        var page = id / Column.PageIds;
        _fullPages[page / 64] &= ~(1UL << page);
        _firstOpen = Math.Min(_firstOpen, page / 64);
        if (9L * (--Count + 4) < 4L * _slots.Length)
            Resize();
        if (Count == 0)
            Array.Resize(ref _fullPages, 1);
    }

    // Its seed is random, so a client cannot choose names that collide.
    private static int HashOf(string name) => name.GetHashCode(StringComparison.Ordinal);

    private int HomeOf(int hash) => (int)(((long)(uint)hash * _slots.Length) >> 32);

    private int After(int at) => at + 1 == _slots.Length ? 0 : at + 1;

    // The next slot that has this hash or is empty.
    private int Probe(int hash, int at)
    {
        while (_slots[at] is { IsEmpty: false } slot && slot.Hash != hash)
            at = After(at);
        return at;
    }

    private void Put(Slot slot)
    {
        var at = HomeOf(slot.Hash);
        while (!_slots[at].IsEmpty)
            at = After(at);
        _slots[at] = slot;
    }

    private void Resize()
    {
        (var old, _slots) = (_slots, new Slot[4 + (9L * Count / 5)]);
        foreach (var slot in old)
        {
            if (!slot.IsEmpty)
                Put(slot);
        }
    }

    [StructLayout(LayoutKind.Auto)]
    private readonly record struct Slot(int Hash, int IdPlusOne)
    {
        public int Id => IdPlusOne - 1;

        public bool IsEmpty => IdPlusOne == 0;
    }
}
