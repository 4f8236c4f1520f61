using System.Runtime.CompilerServices;
using KvStore.Search.Model;

namespace KvStore.Search.Indexing.Storage;

/// <summary>
/// A sorted set as a B+tree. Unlike <see cref="SortedSet{T}"/>, it has no object for each item, and can estimate the
/// size of a range without visiting it.
/// </summary>
internal sealed class BTree<T>
    where T : struct, IComparable<T>
{
    /// <summary>A node is split at this size. A larger one would move more bytes with each change.</summary>
    private const int Fanout = 64;

    /// <summary>A node's header and fields, and its parent's reference to it.</summary>
    private const int NodeBytes = 52;

    // Null while the tree is empty.
    private Node? _root;
    private long _nodes;

    public long Bytes => _nodes * (NodeBytes + (Fanout * Unsafe.SizeOf<T>()));

    /// <summary>False if the item was present.</summary>
    public bool Add(T item)
    {
        if (_root is null)
            (_root, _nodes) = (new(), 1);
        var isAdded = Add(_root, item);
        if (_root.Count == Fanout)
        {
            _root = new Node { Children = [_root], Total = _root.Total, Count = 1 };
            _nodes++;
            Split(_root, 0);
        }

        return isAdded;
    }

    /// <summary>False if the item was absent.</summary>
    public bool Remove(T item)
    {
        if (_root is null || !Remove(_root, item))
            return false;
        for (; _root.Children is [var only]; _nodes--)
            _root = only;
        if (_root.Total == 0)
            (_root, _nodes) = (null, 0);
        return true;
    }

    public bool Contains(T item)
    {
        var node = _root;
        while (node?.Children is { } children)
            node = children[node.ChildOf(item)];
        return node?.Search(item) >= 0;
    }

    /// <summary>Visits the items from a bound upwards, until the visitor returns false.</summary>
    public void Visit(T from, Func<T, bool> visitor) => _ = _root is null || Visit(_root, from, visitor);

    /// <summary>About how many items are at least the first bound and below the second.</summary>
    public long Estimate(T from, T to) => _root is not null && from.CompareTo(to) < 0 ? Estimate(_root, from, to) : 0;

    private static long Estimate(Node node, T from, T to)
    {
        if (node.Children is not { } children)
            return node.CountBelow(to) - node.CountBelow(from);
        var (first, last) = (node.ChildOf(from), node.ChildOf(to));
        if (first == last)
            return Estimate(children[first], from, to);
        var between = (last - first - 1) * node.Total / node.Count;
        return Estimate(children[first], from, to) + between + Estimate(children[last], from, to);
    }

    private static bool Visit(Node node, T from, Func<T, bool> visitor)
    {
        for (var i = node.Children is null ? node.CountBelow(from) : node.ChildOf(from); i < node.Count; i++)
        {
            if (!(node.Children is null ? visitor(node.Items[i]) : Visit(node.Children[i], from, visitor)))
                return false;
        }

        return true;
    }

    private bool Add(Node node, T item)
    {
        if (node.Children is { } children)
        {
            var at = node.ChildOf(item);
            if (!Add(children[at].Prefetched(), item))
                return false;
            if (children[at].Count == Fanout)
                Split(node, at);
        }
        else
        {
            var at = node.Search(item);
            if (at >= 0)
                return false;
            node.Insert(~at, item);
        }

        node.Total++;
        return true;
    }

    private bool Remove(Node node, T item)
    {
        if (node.Children is { } children)
        {
            var at = node.ChildOf(item);
            if (!Remove(children[at].Prefetched(), item))
                return false;
            if (children[at].Count < Fanout / 3 && !TryMerge(node, at))
                TryMerge(node, at + 1);
        }
        else
        {
            var at = node.Search(item);
            if (at < 0)
                return false;
            node.RemoveAt(at);
        }

        node.Total--;
        return true;
    }

    private void Split(Node parent, int at)
    {
        const int half = Fanout / 2;
        var left = parent.Children![at];
        var right = new Node { Children = left.Children?[half..] };
        right.Append(left.Items[half..]);
        right.Total = right.Children?.Sum(child => child.Total) ?? half;
        left.Items[half..].Clear();
        left.Count = half;
        left.Children?.RemoveRange(half, half);
        left.Total -= right.Total;
        parent.Insert(at + 1, right.Items[0]);
        parent.Children.Insert(at + 1, right);
        _nodes++;
    }

    // Merges a child into the one before it.
    private bool TryMerge(Node parent, int at)
    {
        var children = parent.Children!;
        if (at == 0 || at == children.Count || children[at - 1].Count + children[at].Count >= Fanout)
            return false;
        var (left, right) = (children[at - 1], children[at]);
        left.Append(right.Items);
        left.Children?.AddRange(right.Children!);
        left.Total += right.Total;
        parent.RemoveAt(at);
        children.RemoveAt(at);
        _nodes--;
        return true;
    }

    [InlineArray(Fanout)]
    private struct Slots
    {
        private T _first;
    }

    /// <summary>The items of a leaf, or the lower bounds of a branch's children.</summary>
    private sealed class Node
    {
        private Slots _slots;

        public List<Node>? Children { get; init; }

        public int Count { get; set; }

        /// <summary>The number of items in the subtree.</summary>
        public long Total { get; set; }

        public Span<T> Items => _slots[..Count];

        /// <summary>Loads all items at once. A binary search would wait for one cache line after another.</summary>
        public Node Prefetched()
        {
            CpuCache.Load(ref _slots, Unsafe.SizeOf<Slots>());
            return this;
        }

        public int Search(T item, int start = 0) => Items[start..].BinarySearch(item);

        public int CountBelow(T item) => Search(item) is var at && at < 0 ? ~at : at;

        // The first bound is skipped, because the leftmost child has none.
        public int ChildOf(T item) => Search(item, 1) is var at && at < 0 ? ~at : at + 1;

        public void Insert(int at, T item)
        {
            Items[at..].CopyTo(_slots[(at + 1)..]);
            _slots[at] = item;
            Count++;
        }

        public void RemoveAt(int at)
        {
            Items[(at + 1)..].CopyTo(_slots[at..]);
            _slots[--Count] = default;
        }

        public void Append(ReadOnlySpan<T> items)
        {
            items.CopyTo(_slots[Count..]);
            Count += items.Length;
        }
    }
}
