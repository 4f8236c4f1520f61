using KvStore.Core.Memory;

namespace KvStore.Core.Storage.Pages;

/// <summary>
/// The pages of a partition by rising id, which is the order of walks. A member only ever moves to a page with a higher
/// id, so a walk may show it twice but cannot miss it. A page that begins with a new member gets the lowest id, so a
/// walk ends although a queue keeps growing.
/// </summary>
internal sealed unsafe class PageTable(Arena arena)
{
    // Ids grow in both directions from here, and fit in a cursor.
    private const ulong MiddleId = 1UL << 47;
    private const int MinSlots = 8;

    // In use from _first to _end. A removed page leaves its id with a null address until the slots are packed.
    private (ulong Id, nint Page)[] _slots = [];
    private int _first;
    private int _end;
    private int _walked;
    private ulong _lowest = MiddleId;
    private ulong _highest = MiddleId;

    public int Count { get; private set; }

    /// <summary>Adds a page where no running walk will come to.</summary>
    public void AddFirst(Page* page)
    {
        if (_first == 0)
            Pack();
        _slots[--_first] = (page->Id = --_lowest, (nint)page);
        Count++;
    }

    /// <summary>Adds a page where every running walk will come to.</summary>
    public void AddLast(Page* page)
    {
        if (_end == _slots.Length)
            Pack();
        _slots[_end++] = (page->Id = ++_highest, (nint)page);
        Count++;
    }

    /// <summary>Has every running walk come to a page, once more if it has passed it.</summary>
    public void MoveLast(Page* page)
    {
        if (page->Id == _highest)
            return;
        Remove(page);
        AddLast(page);
    }

    public void Remove(Page* page)
    {
        _slots[IndexOf(page->Id)].Page = 0;
        if (--Count == 0)
            Clear();
        else if (Count < (_end - _first) / 2)
            Pack();
    }

    /// <summary>Exchanges the ids of two pages.</summary>
    public void Swap(Page* one, Page* other)
    {
        (one->Id, other->Id) = (other->Id, one->Id);
        _slots[IndexOf(one->Id)].Page = (nint)one;
        _slots[IndexOf(other->Id)].Page = (nint)other;
    }

    /// <summary>The page with the lowest id from this one on; null if there is none.</summary>
    public Page* From(ulong id)
    {
        // A walk asks for the id after the one that it was given.
        var at = _walked >= _first && _walked < _end && _slots[_walked].Id == id - 1 ? _walked + 1 : IndexOf(id);
        while (at < _end && _slots[at].Page == 0)
            at++;
        _walked = at;
        return at < _end ? (Page*)_slots[at].Page : null;
    }

    /// <summary>Forgets all pages. Ids are not used again, because a walk may be running.</summary>
    public void Clear()
    {
        Use([]);
        (_first, _end, Count) = (0, 0, 0);
    }

    /// <summary>Uses no id of another table, over which a walk may be running. This one must be empty.</summary>
    public void Succeed(PageTable other) => (_lowest, _highest) = (other._lowest, other._highest);

    private int IndexOf(ulong id)
    {
        var (low, high) = (_first, _end);
        while (low < high)
        {
            var middle = (low + high) >> 1;
            (low, high) = _slots[middle].Id < id ? (middle + 1, high) : (low, middle);
        }
        return low;
    }

    // Drops the holes, and leaves room at both ends.
    private void Pack()
    {
        var room = Math.Max(Count / 4, MinSlots / 2);
        var (slots, end) = (new (ulong, nint)[Count + (2 * room)], room);
        foreach (var slot in _slots.AsSpan(_first, _end - _first))
        {
            if (slot.Page != 0)
                slots[end++] = slot;
        }
        Use(slots);
        (_first, _end) = (room, end);
    }

    private void Use((ulong, nint)[] slots)
    {
        arena.TableBytes += (slots.Length - _slots.Length) * 2L * sizeof(ulong);
        _slots = slots;
    }
}
