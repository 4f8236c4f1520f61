using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;

namespace KvStore.Core.Memory;

/// <summary>A position in the order of a <see cref="CountedTree"/>'s items.</summary>
internal interface ITreeProbe
{
    /// <summary>Whether an item sorts before this position.</summary>
    bool IsAfter(nint item);
}

/// <summary>
/// A sequence of pointers in an <see cref="Arena"/>: a B+tree whose branches count their items, so that access,
/// insertion and removal by rank take O(log n). It stores no keys; a caller that keeps the items sorted searches with
/// <see cref="LowerBound"/>. A tree of one leaf is a small array, and the default value is empty.
/// </summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct CountedTree
{
    // With its header a full leaf has 512 bytes, and every capacity 2^k - 1 fills a size class of the arena.
    private const int LeafCapacity = 63;
    private const int InnerCapacity = 31;

    private Node* _root;

    public readonly int Count => _root == null ? 0 : _root->Size;

    public readonly nint this[int rank] => LeafAt(ref rank)[rank];

    /// <summary>The leaf that has the item of a rank. The rank becomes its index in that leaf.</summary>
    public readonly Span<nint> LeafAt(scoped ref int rank)
    {
        CheckRank(rank, Count);
        var node = _root;
        while (node->Height > 0)
            node = Branches(node)[BranchAt(node, ref rank)].Child;
        return Elements<nint>(node);
    }

    /// <summary>How many items sort before a position.</summary>
    public readonly int LowerBound<TProbe>(scoped ref TProbe probe)
        where TProbe : ITreeProbe, allows ref struct
    {
        if (_root == null)
            return 0;
        var rank = 0;
        var node = _root;
        while (node->Height > 0)
        {
            var branches = Branches(node);
            var at = Math.Max(Search(&branches->First, sizeof(Branch), node->Count, ref probe) - 1, 0);
            for (var i = 0; i < at; i++)
                rank += branches[i].Size;
            node = branches[at].Child;
        }
        return rank + Search((nint*)(node + 1), sizeof(nint), node->Count, ref probe);
    }

    public void InsertAt(int rank, nint item, Arena arena)
    {
        CheckRank(rank, Count + 1);
        if (_root == null)
        {
            _root = NewNode(height: 0, capacity: 1, arena);
        }
        else if (_root->Height == 0 && _root->Count == _root->Capacity && _root->Capacity < LeafCapacity)
        {
            var larger = NewNode(height: 0, (2 * _root->Capacity) + 1, arena);
            MoveTail<nint>(_root, 0, larger);
            Free(_root, arena);
            _root = larger;
        }
        var sibling = Insert(_root, rank, item, isAtEnd: rank == 0 || rank == Count, arena);
        if (sibling == null)
            return;
        var root = NewNode(_root->Height + 1, InnerCapacity, arena);
        (Branches(root)[0], Branches(root)[1]) = (BranchTo(_root), BranchTo(sibling));
        (root->Count, root->Size) = (2, _root->Size + sibling->Size);
        _root = root;
    }

    public void RemoveAt(int rank, Arena arena)
    {
        CheckRank(rank, Count);
        Remove(_root, rank, arena);
        while (_root != null && _root->Count == (_root->Height > 0 ? 1 : 0))
        {
            var old = _root;
            _root = old->Height > 0 ? Branches(old)->Child : null;
            Free(old, arena);
        }
    }

    /// <summary>Frees the nodes, not the items.</summary>
    public void Clear(Arena arena)
    {
        if (_root != null)
            FreeAll(_root, arena);
        _root = null;
    }

    private static void CheckRank(int rank, int limit)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(rank);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(rank, limit);
    }

    // Returns the new right sibling if the node was split.
    private static Node* Insert(Node* node, int rank, nint item, bool isAtEnd, Arena arena)
    {
        if (node->Height == 0)
        {
            node->Size++;
            return Put(node, rank, item, isAtEnd, arena);
        }
        var at = BranchAt(node, ref rank);
        var child = Branches(node)[at].Child;
        var sibling = Insert(child, rank, item, isAtEnd, arena);
        Branches(node)[at] = BranchTo(child);
        node->Size++;
        return sibling == null ? null : Put(node, at + 1, BranchTo(sibling), isAtEnd, arena);
    }

    private static Node* Put<T>(Node* node, int at, T element, bool isAtEnd, Arena arena)
        where T : unmanaged
    {
        Node* sibling = null;
        var target = node;
        if (node->Count == node->Capacity)
        {
            // A split at either end of the sequence leaves the old node full, so that a queue wastes no room.
            var kept = isAtEnd ? at : node->Count / 2;
            sibling = NewNode(node->Height, node->Capacity, arena);
            MoveTail<T>(node, kept, sibling);
            if (at > kept || kept == node->Capacity)
            {
                target = sibling;
                at -= kept;
            }
        }
        target->Count++;
        var elements = Elements<T>(target);
        elements[at..^1].CopyTo(elements[(at + 1)..]);
        elements[at] = element;
        if (sibling != null)
        {
            Recount(node);
            Recount(sibling);
        }
        return sibling;
    }

    private static void Remove(Node* node, int rank, Arena arena)
    {
        if (node->Height == 0)
        {
            node->Size--;
            Take<nint>(node, rank);
            return;
        }
        var at = BranchAt(node, ref rank);
        var child = Branches(node)[at].Child;
        Remove(child, rank, arena);
        node->Size--;
        if (child->Count == 0)
        {
            Free(child, arena);
            Take<Branch>(node, at);
            return;
        }
        Branches(node)[at] = BranchTo(child);
        if (child->Count <= child->Capacity / 4 && !TryMerge(node, at, arena))
            TryMerge(node, at - 1, arena);
    }

    private static bool TryMerge(Node* parent, int at, Arena arena)
    {
        if (at < 0 || at + 1 >= parent->Count)
            return false;
        var left = Branches(parent)[at].Child;
        var right = Branches(parent)[at + 1].Child;
        if (left->Count + right->Count > left->Capacity)
            return false;
        if (left->Height == 0)
            MoveTail<nint>(right, 0, left);
        else
            MoveTail<Branch>(right, 0, left);
        Free(right, arena);
        Branches(parent)[at] = BranchTo(left);
        Take<Branch>(parent, at + 1);
        return true;
    }

    private static void Take<T>(Node* node, int at)
        where T : unmanaged
    {
        var elements = Elements<T>(node);
        elements[(at + 1)..].CopyTo(elements[at..]);
        node->Count--;
    }

    private static void MoveTail<T>(Node* from, int first, Node* to)
        where T : unmanaged
    {
        var moved = Elements<T>(from)[first..];
        to->Count += (byte)moved.Length;
        moved.CopyTo(Elements<T>(to)[^moved.Length..]);
        from->Count = (byte)first;
        Recount(to);
    }

    private static void Recount(Node* node)
    {
        node->Size = node->Height == 0 ? node->Count : 0;
        for (var i = 0; node->Height > 0 && i < node->Count; i++)
            node->Size += Branches(node)[i].Size;
    }

    // Counts from the nearer end. The rank may be the node's size, which leads to the end of the last branch.
    private static int BranchAt(Node* node, ref int rank)
    {
        var branches = Branches(node);
        var (at, rest) = (0, rank);
        if (rest < node->Size / 2)
        {
            while (rest >= branches[at].Size)
                rest -= branches[at++].Size;
        }
        else
        {
            at = node->Count - 1;
            for (rest -= node->Size - branches[at].Size; rest < 0;)
                rest += branches[--at].Size;
        }
        rank = rest;
        return at;
    }

    private static int Search<TProbe>(nint* first, int strideBytes, int count, scoped ref TProbe probe)
        where TProbe : ITreeProbe, allows ref struct
    {
        // Each comparison would wait for its item to come from memory. So the search takes two rounds, over every
        // eighth item and then over those between two of them, and fetches all items of a round at once.
        const int fan = 8;
        var start = fan * Round((byte*)first + ((fan - 1) * strideBytes), fan * strideBytes, count / fan, ref probe);
        var rest = Math.Min(fan - 1, count - start);
        return start + Round((byte*)first + (start * strideBytes), strideBytes, rest, ref probe);
    }

    private static int Round<TProbe>(byte* first, int strideBytes, int count, scoped ref TProbe probe)
        where TProbe : ITreeProbe, allows ref struct
    {
        for (var i = 0; Sse.IsSupported && i < count; i++)
        {
            // An item's name and score may lie in its second cache line.
            var item = *(byte**)(first + (i * strideBytes));
            Sse.Prefetch0(item + 16);
            Sse.Prefetch0(item + 64);
        }
        var (low, high) = (0, count);
        while (low < high)
        {
            var middle = (low + high) >> 1;
            if (probe.IsAfter(*(nint*)(first + (middle * strideBytes))))
                low = middle + 1;
            else
                high = middle;
        }
        return low;
    }

    private static Branch BranchTo(Node* node) => new()
    {
        Child = node,
        First = node->Height == 0 ? *(nint*)(node + 1) : Branches(node)->First,
        Size = node->Size,
    };

    private static Branch* Branches(Node* node) => (Branch*)(node + 1);

    private static Span<T> Elements<T>(Node* node)
        where T : unmanaged => new(node + 1, node->Count);

    private static int SizeOf(int height, int capacity) =>
        sizeof(Node) + (capacity * (height == 0 ? sizeof(nint) : sizeof(Branch)));

    private static Node* NewNode(int height, int capacity, Arena arena)
    {
        var node = (Node*)arena.Allocate(SizeOf(height, capacity));
        *node = new Node { Height = (byte)height, Capacity = (byte)capacity };
        return node;
    }

    private static void Free(Node* node, Arena arena) => arena.Free((byte*)node, SizeOf(node->Height, node->Capacity));

    private static void FreeAll(Node* node, Arena arena)
    {
        for (var i = 0; node->Height > 0 && i < node->Count; i++)
            FreeAll(Branches(node)[i].Child, arena);
        Free(node, arena);
    }

    /// <summary>
    /// The header of a node. Items follow it in a leaf, which has height 0, and branches in the others.
    /// </summary>
    [StructLayout(LayoutKind.Sequential, Size = 8)]
    private struct Node
    {
        public int Size;
        public byte Count;
        public byte Capacity;
        public byte Height;
    }

    [StructLayout(LayoutKind.Sequential)]
    private struct Branch
    {
        public Node* Child;
        public nint First;
        public int Size;
    }
}
