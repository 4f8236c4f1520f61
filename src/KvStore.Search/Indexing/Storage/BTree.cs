using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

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

    /// <summary>A node, the header of its array, and its parent's reference to it.</summary>
    private const int NodeBytes = 88;

    private Node _root = new(0);
    private long _nodesBelowRoot;

    public long Bytes =>
        (_nodesBelowRoot * NodeBytes) + (((_nodesBelowRoot * Fanout) + _root.Capacity) * Unsafe.SizeOf<T>());

    /// <summary>False if the item was present.</summary>
    public bool Add(T item)
    {
        var isAdded = Add(_root, item);
        if (_root.Count == Fanout)
        {
            _root = new Node(0) { Children = [_root], Total = _root.Total };
            _root.Add(default);
            _nodesBelowRoot++;
            Split(_root, 0);
        }

        return isAdded;
    }

    /// <summary>False if the item was absent.</summary>
    public bool Remove(T item)
    {
        var isRemoved = Remove(_root, item);
        for (; _root.Children is [var only]; _nodesBelowRoot--)
            _root = only;
        return isRemoved;
    }

    public bool Contains(T item)
    {
        var node = _root;
        while (node.Children is { } children)
            node = children[node.ChildOf(item)];
        return node.Search(item) >= 0;
    }

    /// <summary>Visits the items from a bound upwards, until the visitor returns false.</summary>
    public void Visit(T from, Func<T, bool> visitor) => Visit(_root, from, visitor);

    /// <summary>About how many items are at least the first bound and below the second.</summary>
    public long Estimate(T from, T to) => from.CompareTo(to) < 0 ? Estimate(_root, from, to) : 0;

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
            if (!(node.Children is null ? visitor(node[i]) : Visit(node.Children[i], from, visitor)))
                return false;
        }

        return true;
    }

    private bool Add(Node node, T item)
    {
        if (node.Children is { } children)
        {
            var at = node.ChildOf(item);
            if (!Add(children[at], item))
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
            if (!Remove(children[at], item))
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
        var right = new Node(Fanout) { Children = left.Children?[half..] };
        right.AddRange(CollectionsMarshal.AsSpan(left)[half..]);
        right.Total = right.Children?.Sum(child => child.Total) ?? half;
        left.RemoveRange(half, half);
        left.Children?.RemoveRange(half, half);
        left.Total -= right.Total;
        parent.Insert(at + 1, right[0]);
        parent.Children.Insert(at + 1, right);
        _nodesBelowRoot++;
    }

    // Merges a child into the one before it.
    private bool TryMerge(Node parent, int at)
    {
        var children = parent.Children!;
        if (at == 0 || at == children.Count || children[at - 1].Count + children[at].Count >= Fanout)
            return false;
        var (left, right) = (children[at - 1], children[at]);
        left.AddRange(right);
        left.Children?.AddRange(right.Children!);
        left.Total += right.Total;
        parent.RemoveAt(at);
        children.RemoveAt(at);
        _nodesBelowRoot--;
        return true;
    }

    /// <summary>The items of a leaf, or the lower bounds of a branch's children.</summary>
    private sealed class Node(int capacity) : List<T>(capacity)
    {
        public List<Node>? Children { get; init; }

        /// <summary>The number of items in the subtree.</summary>
        public long Total { get; set; }

        public int Search(T item, int start = 0) => CollectionsMarshal.AsSpan(this)[start..].BinarySearch(item);

        public int CountBelow(T item) => Search(item) is var at && at < 0 ? ~at : at;

        // The first bound is skipped, because the leftmost child has none.
        public int ChildOf(T item) => Search(item, 1) is var at && at < 0 ? ~at : at + 1;
    }
}
