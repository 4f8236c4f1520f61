using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.Search.Model;

namespace KvStore.Search.Indexing.Tables;

/// <summary>
/// A B+tree of ids, sorted by a number and then by name. An id may have several numbers. It must keep its name while
/// it is in the tree.
/// </summary>
internal sealed class BTree(Column names)
{
    /// <summary>A node is split at this size. A larger one would move more bytes with each change.</summary>
    private const int Fanout = 64;

    /// <summary>The size of a node that is left with just a little room.</summary>
    private const int NearlyFull = 60;

    // Null while the tree is empty. No node is empty.
    private Node? _root;
    private long _nodes;

    public long Bytes => Costs.ObjectBytes + (_nodes * (Costs.ObjectBytes + Unsafe.SizeOf<Slots>()));

    /// <summary>False if the pair was present.</summary>
    public bool Add(long number, int id)
    {
        if (_root is null)
            (_root, _nodes) = (new(), 1);
        var isAdded = Add(_root, new(number, id, names, names[id]), isRightmost: true);
        if (_root.Count == Fanout)
        {
            var child = _root;
            _root = new Node { Children = [child], Total = child.Total };
            _root.Append(child.Items[..1]);
            _nodes++;
            Split(_root, 0, Fanout / 2);
        }

        return isAdded;
    }

    /// <summary>False if the pair was absent.</summary>
    public bool Remove(long number, int id)
    {
        if (_root is null || !Remove(_root, new(number, id, names, names[id])))
            return false;
        for (; _root.Children is [var only]; _nodes--)
            _root = only;
        if (_root.Total == 0)
            (_root, _nodes) = (null, 0);
        return true;
    }

    /// <summary>Visits the pairs from a number and a name upwards, until the visitor returns false.</summary>
    public void Visit(long number, ReadOnlySpan<byte> name, Func<long, int, bool> visitor) =>
        _ = _root is null || Visit(_root, new(number, NameTable.None, names, name), visitor);

    /// <summary>The greatest number below a bound.</summary>
    public long? Before(long bound)
    {
        for (var node = _root; node?.CountBelow(StartOf(bound)) - 1 is int at and >= 0; node = node.Children[at])
        {
            if (node!.Children is null)
                return node.Items[at].Number;
        }

        return null;
    }

    /// <summary>About how many numbers are at least the first bound and below the second.</summary>
    public long Estimate(long from, long to) =>
        _root is not null && from < to ? Estimate(_root, StartOf(from), StartOf(to)) : 0;

    private static long Estimate(Node node, in Target from, in Target to)
    {
        if (node.Children is not { } children)
            return node.CountBelow(to) - node.CountBelow(from);
        var (first, last) = (node.ChildOf(from), node.ChildOf(to));
        if (first == last)
            return Estimate(children[first], from, to);
        var between = (last - first - 1) * node.Total / node.Count;
        return Estimate(children[first], from, to) + between + Estimate(children[last], from, to);
    }

    private static bool Visit(Node node, in Target from, Func<long, int, bool> visitor)
    {
        for (var i = node.Children is null ? node.CountBelow(from) : node.ChildOf(from); i < node.Count; i++)
        {
            var (number, id) = node.Items[i];
            if (!(node.Children is null ? visitor(number, id) : Visit(node.Children[i], from, visitor)))
                return false;
        }

        return true;
    }

    private Target StartOf(long number) => new(number, NameTable.None, names, []);

    private bool Add(Node node, in Target target, bool isRightmost)
    {
        if (node.Children is { } children)
        {
            var at = node.ChildOf(target);
            var child = children[at].Prefetched();
            isRightmost &= at == node.Count - 1;
            if (!Add(child, target, isRightmost))
                return false;
            node.Items[at] = child.Items[0];
            // Ascending numbers, such as times, would leave all nodes half empty.
            if (child.Count == Fanout)
                Split(node, at, isRightmost && child.Items[^1] == target.Item ? NearlyFull : Fanout / 2);
        }
        else
        {
            var at = node.Search(target);
            if (at >= 0)
                return false;
            node.Insert(~at, target.Item);
        }

        node.Total++;
        return true;
    }

    private bool Remove(Node node, in Target target)
    {
        if (node.Children is { } children)
        {
            var at = node.ChildOf(target);
            var child = children[at].Prefetched();
            if (!Remove(child, target))
                return false;
            if (child.Count > 0)
                node.Items[at] = child.Items[0];
            if (child.Count == 0)
                Detach(node, at);
            else if (child.Count < Fanout / 2 && !TryMerge(node, at))
                TryMerge(node, at + 1);
        }
        else
        {
            var at = node.IndexOf(target.Item);
            if (at < 0)
                return false;
            node.RemoveAt(at);
        }

        node.Total--;
        return true;
    }

    private void Split(Node parent, int at, int kept)
    {
        var left = parent.Children![at];
        var right = new Node { Children = left.Children?[kept..] };
        right.Append(left.Items[kept..]);
        right.Total = right.Children?.Sum(child => child.Total) ?? right.Count;
        left.Count = kept;
        left.Children?.RemoveRange(kept, right.Count);
        left.Total -= right.Total;
        parent.Insert(at + 1, right.Items[0]);
        parent.Children.Insert(at + 1, right);
        _nodes++;
    }

    // Merges a child into the one before it.
    private bool TryMerge(Node parent, int at)
    {
        var children = parent.Children!;
        if (at == 0 || at == children.Count || children[at - 1].Count + children[at].Count > NearlyFull)
            return false;
        var (left, right) = (children[at - 1], children[at]);
        left.Append(right.Items);
        left.Children?.AddRange(right.Children!);
        left.Total += right.Total;
        Detach(parent, at);
        return true;
    }

    private void Detach(Node parent, int at)
    {
        parent.RemoveAt(at);
        parent.Children!.RemoveAt(at);
        _nodes--;
    }

    [StructLayout(LayoutKind.Sequential, Pack = 4)]
    private readonly record struct Item(long Number, int Id);

    /// <summary>The place that a search looks for.</summary>
    private readonly ref struct Target(long number, int id, Column names, ReadOnlySpan<byte> name)
    {
        private readonly ReadOnlySpan<byte> _name = name;

        public Item Item => new(number, id);

        public int CompareName(int other) => other == id ? 0 : _name.SequenceCompareTo(names[other]);
    }

    [InlineArray(Fanout)]
    private struct Slots
    {
        private Item _first;
    }

    /// <summary>
    /// The items of a leaf, or the first item of each child. A removed item cannot stay as a bound: it has no name.
    /// </summary>
    private sealed class Node
    {
        private Slots _slots;

        public List<Node>? Children { get; init; }

        public int Count { get; set; }

        /// <summary>The number of items in the subtree.</summary>
        public long Total { get; set; }

        public Span<Item> Items => _slots[..Count];

        /// <summary>Loads all items at once. A binary search would wait for one cache line after another.</summary>
        public Node Prefetched()
        {
            CpuCache.Load(ref _slots, Unsafe.SizeOf<Slots>());
            return this;
        }

        /// <summary>The target's position, or the complement of where it belongs.</summary>
        public int Search(in Target target)
        {
            var items = Items;
            var number = target.Item.Number;
            var low = CountBelow(number);
            var high = low < items.Length && items[low].Number == number ? items.Length : low;
            while (low < high)
            {
                var middle = (low + high) >> 1;
                var item = items[middle];
                var order = number < item.Number ? -1 : target.CompareName(item.Id);
                if (order == 0)
                    return middle;
                if (order < 0)
                    high = middle;
                else
                    low = middle + 1;
            }

            return ~low;
        }

        /// <summary>Compares no names, which would have to be loaded.</summary>
        public int IndexOf(Item item)
        {
            var items = Items;
            for (var at = CountBelow(item.Number); at < items.Length; at++)
            {
                if (items[at].Id == item.Id)
                    return items[at] == item ? at : -1;
            }

            return -1;
        }

        public int CountBelow(in Target target) => Search(target) is var at && at < 0 ? ~at : at;

        public int ChildOf(in Target target) => Search(target) is var at && at < 0 ? Math.Max(0, ~at - 1) : at;

        public void Insert(int at, Item item)
        {
            Items[at..].CopyTo(_slots[(at + 1)..]);
            _slots[at] = item;
            Count++;
        }

        public void RemoveAt(int at)
        {
            Items[(at + 1)..].CopyTo(_slots[at..]);
            Count--;
        }

        public void Append(ReadOnlySpan<Item> items)
        {
            items.CopyTo(_slots[Count..]);
            Count += items.Length;
        }

        // A binary search without a branch that would be mispredicted.
        private int CountBelow(long number)
        {
            var items = Items;
            var below = 0;
            for (var count = items.Length + 1; count > 1; count -= count >> 1)
                below += (count >> 1) & -Unsafe.BitCast<bool, byte>(items[below + (count >> 1) - 1].Number < number);
            return below;
        }
    }
}
