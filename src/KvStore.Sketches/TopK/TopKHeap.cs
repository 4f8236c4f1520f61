using System.IO.Hashing;
using System.Runtime.InteropServices;
using KvStore.Sketches.Blocks;

namespace KvStore.Sketches.TopK;

/// <summary>A place in the heap.</summary>
/// <param name="Id">Names the member that stores the item; 0 for a free place.</param>
/// <param name="Count">The item's count when it was last added.</param>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct HeapEntry(long Id, long Count)
{
    /// <summary>Stored sketches depend on this function, so it never changes.</summary>
    public static long IdOf(ReadOnlySpan<byte> item) => (long)XxHash3.HashToUInt64(item) | 1;
}

/// <summary>
/// The top items, as a binary min-heap. An item is a member of its own, so moving it rewrites only entries. After a
/// partition, an entry may be repeated or lack its item. An item may also lack its entry, and then competes for the top
/// with the count of its buckets.
/// </summary>
internal sealed class TopKHeap(SketchMembers members, int size, Func<ReadOnlySpan<byte>, uint> countOf)
{
    private readonly CellArray<HeapEntry> _entries = new(members, Part.Heap);

    public long LeastCount => _entries[0].Count;

    public bool HasEntry(ReadOnlySpan<byte> item) => Find(HeapEntry.IdOf(item)) >= 0;

    public bool Contains(ReadOnlySpan<byte> item)
    {
        var id = HeapEntry.IdOf(item);
        return members.TryRead(Part.Items, id, out _) && (Find(id) >= 0 || Ranked().Any(entry => entry.Id == id));
    }

    /// <summary>Sets an item's count. A new item takes the place of the least, which is returned.</summary>
    public byte[]? Set(ReadOnlySpan<byte> item, uint count)
    {
        var id = HeapEntry.IdOf(item);
        var (at, least) = (Find(id), _entries[0].Id);
        if (!members.TryRead(Part.Items, id, out _))
            members.Change(Part.Items, id, item.ToArray());
        Sink(Math.Max(at, 0), new(id, count));
        if (at >= 0 || !members.TryRead(Part.Items, least, out var stored) || Find(least) >= 0)
            return null;
        var expelled = stored.ToArray();
        members.Change(Part.Items, least, value: null);
        return expelled;
    }

    /// <summary>The entries that have a count, the greatest first.</summary>
    public IEnumerable<HeapEntry> Ranked()
    {
        var all = new HeapEntry[size];
        _entries.Read(0, all);
        var items = members.StoredIds(Part.Items).ToHashSet();
        var orphans = items.Except(all.Select(static entry => entry.Id))
            .Select(id => new HeapEntry(id, countOf(ItemOf(new(id, Count: 0)))));
        return all.Concat(orphans).Where(entry => entry.Count > 0 && items.Contains(entry.Id))
            .OrderByDescending(static entry => entry.Count).DistinctBy(static entry => entry.Id).Take(size);
    }

    /// <summary>All places. They are sorted again if a partition has left entries that match no item.</summary>
    public HeapEntry[] Repaired()
    {
        var all = new HeapEntry[size];
        _entries.Read(0, all);
        var ids = all.Select(static entry => entry.Id).Where(static id => id != 0).Order();
        if (ids.SequenceEqual(members.StoredIds(Part.Items).Order()))
            return all;
        HeapEntry[] ascending = [.. Ranked().Reverse()];
        return [.. new HeapEntry[size - ascending.Length], .. ascending];
    }

    public ReadOnlySpan<byte> ItemOf(HeapEntry entry) =>
        members.TryRead(Part.Items, entry.Id, out var item) ? item : default;

    private int Find(long id)
    {
        Span<HeapEntry> block = stackalloc HeapEntry[_entries.PerBlock];
        for (var first = 0; first < size; first += block.Length)
        {
            _entries.Read(first, block);
            for (var i = 0; i < Math.Min(block.Length, size - first); i++)
            {
                if (block[i].Id == id)
                    return first + i;
            }
        }
        return -1;
    }

    // Only the first step passes an equal count. That is Redis's order, which decides the item that is expelled next.
    private void Sink(int start, HeapEntry entry)
    {
        var at = start;
        for (var child = (2 * at) + 1; child < size; child = (2 * at) + 1)
        {
            if (child + 1 < size && _entries[child + 1].Count < _entries[child].Count)
                child++;
            var below = _entries[child];
            if (below.Count > entry.Count || (below.Count == entry.Count && at != start))
                break;
            _entries[at] = below;
            at = child;
        }
        _entries[at] = entry;
    }
}
