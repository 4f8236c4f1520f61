using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.DataTypes.Lists;

/// <summary>
/// The list under a key, which need not exist. Each element is a member named by its <see cref="ListPosition"/>. Every
/// method throws <see cref="WrongTypeException"/> for a key of another type, before it writes.
/// </summary>
internal readonly ref struct StoredList(IKeyspace keyspace, ReadOnlySpan<byte> key)
{
    private readonly ReadOnlySpan<byte> _key = key;
    private readonly ICollections _lists = keyspace.Collections(KeyType.List);

    /// <summary>The elements from head to tail. Valid until the next write.</summary>
    public MemberList Elements => _lists.Members(_key);

    /// <summary>The index of the element at one end of a list that is not empty.</summary>
    public static int IndexOf(ListEnd end, in MemberList elements) => end == ListEnd.Head ? 0 : elements.Count - 1;

    /// <summary>Enumerates <paramref name="count"/> elements from one end.</summary>
    public static MemberList.Enumerator From(ListEnd end, in MemberList elements, int count) =>
        end == ListEnd.Head ? elements.Forward(0, count) : elements.Backward(elements.Count - 1, count);

    /// <summary>Adds an element, which may point into the keyspace, and returns the new length.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public int Push(ListEnd end, ReadOnlySpan<byte> element)
    {
        if (_lists.OpenPlain(_key) is { } plain)
        {
            // A stackalloc would keep the runtime from optimising this method by its profile.
            var room = default(UInt128);
            var position = MemoryMarshal.AsBytes(new Span<UInt128>(ref room));
            ListPosition.WriteStamp(position, end, keyspace.NextStamp());
            if (plain.TryPush(position, element, end == ListEnd.Tail))
                return plain.Count + 1;
        }
        return Push(end, new OneElement(element));
    }

    /// <summary>Adds elements one after the other, and returns the new length.</summary>
    public int Push<TElements>(ListEnd end, TElements added)
        where TElements : IElements, allows ref struct
    {
        if (added.Count > 1 && _lists.WritesRuns(added.Count) && TryPushRun(end, added))
            return Elements.Count;
        var created = added.Count > 1 ? Create(end, added) : 0;
        if (created == added.Count)
            return created;
        var list = _lists.Open(_key);
        var elements = list.Members();
        Span<byte> positions = stackalloc byte[2 * ListPosition.MaxBytes];
        scoped var outermost = elements.Count == 0 ? [] : elements.NameAt(IndexOf(end, elements));
        var before = elements.Count - created;
        for (var i = created; i < added.Count; i++)
        {
            var position = positions.Slice(i % 2 * ListPosition.MaxBytes, ListPosition.MaxBytes);
            outermost = position[..ListPosition.Beyond(outermost, end, keyspace.NextStamp(), position)];
            if (!outermost.IsEmpty)
            {
                list.Add(outermost, added[i]);
                continue;
            }
            RenameAll(end == ListEnd.Head ? 0 : before + i, added[i]);
            outermost = Elements[end == ListEnd.Head ? 0 : before + i].Name;
        }
        return before + added.Count;
    }

    /// <summary>Adds an element so that it has this index, from 0 to the length of the list.</summary>
    public void Insert(int index, ReadOnlySpan<byte> element)
    {
        var elements = Elements;
        if (index == 0 || index == elements.Count)
            Push(index == 0 ? ListEnd.Head : ListEnd.Tail, element);
        else if (ListPosition.Between(elements[index - 1].Name, elements[index].Name, keyspace.NextStamp()) is { } free)
            _lists.Add(_key, free, element);
        else
            RenameNeighbours(index, element);
    }

    /// <summary>Changes the element at a position.</summary>
    public void Set(ReadOnlySpan<byte> position, ReadOnlySpan<byte> element) => _lists.Set(_key, position, element);

    /// <summary>Removes the element at a position.</summary>
    public void Remove(ReadOnlySpan<byte> position) => _lists.Delete(_key, position);

    /// <summary>Removes elements from one end; no more than the list has.</summary>
    public void Remove(ListEnd end, int count)
    {
        if (count > 0)
            _lists.DeleteRange(_key, end == ListEnd.Head ? 0 : Elements.Count - count, count, end == ListEnd.Tail);
    }

    // False, without a write, if the list has a position from a clock that was ahead.
    private bool TryPushRun<TElements>(ListEnd end, TElements added)
        where TElements : IElements, allows ref struct
    {
        var elements = Elements;
        var stamps = new VersionStamp[added.Count];
        foreach (ref var stamp in stamps.AsSpan())
            stamp = keyspace.NextStamp();
        Span<byte> position = stackalloc byte[ListPosition.MaxBytes];
        var outermost = elements.Count == 0 ? [] : elements.NameAt(IndexOf(end, elements));
        if (ListPosition.Beyond(outermost, end, stamps[0], position) != ListPosition.StampBytes)
            return false;
        using var batch = _lists.NewBatch();
        for (var i = 0; i < stamps.Length; i++)
        {
            var at = end == ListEnd.Tail ? i : stamps.Length - 1 - i;
            batch.Add(position[..ListPosition.Beyond([], end, stamps[at], position)], added[at]);
        }
        _lists.Write(_key, batch);
        return true;
    }

    // Returns how many of the elements a new list has taken. Stamps grow, so each position is beyond the last.
    private int Create<TElements>(ListEnd end, TElements added)
        where TElements : IElements, allows ref struct
    {
        using var created = _lists.Create(_key, added.Count);
        Span<byte> position = stackalloc byte[ListPosition.MaxBytes];
        var count = 0;
        while (created is not null && count < added.Count
            && created.TryAdd(position[..ListPosition.Beyond([], end, keyspace.NextStamp(), position)], added[count]))
            count++;
        return count;
    }

    // Doubles a window around the index until its elements can be spread out, as in the list-labeling problem.
    private void RenameNeighbours(int index, ReadOnlySpan<byte> element)
    {
        var elements = Elements;
        for (var reach = 1L; reach / 2 < elements.Count; reach *= 2)
        {
            var lower = (int)Math.Max(index - 1 - reach, 0);
            var upper = (int)Math.Min(index + reach, elements.Count - 1);
            var spread = ListPosition.Spread(
                elements[lower].Name, elements[upper].Name, upper - lower, keyspace.NextStamp);
            if (spread is not null)
            {
                Rename(lower + 1, spread, index, element);
                return;
            }
        }
        RenameAll(index, element);
    }

    private void RenameAll(int index, ReadOnlySpan<byte> element)
    {
        var positions = new byte[Elements.Count + 1][];
        for (var i = 0; i < positions.Length; i++)
            positions[i] = ListPosition.Next(keyspace.NextStamp());
        Rename(0, positions, index, element);
    }

    // Gives the positions to the elements from `first` on and to the new one. Adding before removing keeps the key,
    // and so its expiry, alive.
    private void Rename(int first, byte[][] positions, int index, ReadOnlySpan<byte> element)
    {
        var old = new List<byte[]>(positions.Length);
        var values = new List<byte[]>(positions.Length);
        foreach (var member in Elements.Forward(first, positions.Length - 1))
        {
            old.Add(member.Name.ToArray());
            values.Add(member.Value.ToArray());
        }
        values.Insert(index - first, element.ToArray());
        for (var i = 0; i < positions.Length; i++)
            _lists.Add(_key, positions[i], values[i]);
        foreach (var position in old)
            Remove(position);
    }

    private readonly ref struct OneElement(ReadOnlySpan<byte> element) : IElements
    {
        private readonly ReadOnlySpan<byte> _element = element;

        public int Count => 1;

        public ReadOnlySpan<byte> this[int index] => _element;
    }
}

/// <summary>Elements to add to a list.</summary>
internal interface IElements
{
    int Count { get; }

    ReadOnlySpan<byte> this[int index] { get; }
}
