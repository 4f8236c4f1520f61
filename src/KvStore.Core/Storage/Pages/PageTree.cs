using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.Core.Memory;

namespace KvStore.Core.Storage.Pages;

/// <summary>The start of a page or a node: where its parent refers to it.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 4)]
internal unsafe struct TreeLink
{
    public void* Parent;
    public int Index;
}

/// <summary>
/// A B+tree of pages, whose branches count the members with a value. A page is found by key or by rank in O(log n). A
/// node is freed when it is empty and is never merged, because nodes are few beside pages. The default value is empty.
/// </summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct PageTree
{
    private const int Fanout = 32;

    /// <summary>The page of the member that was used last, which a command tends to look up again; or null.</summary>
    public Page* Recent;

    /// <summary>The offset of that member, or of the end of its page.</summary>
    public int RecentOffset;

    private TreeLink* _root;

    // 0 if the root is a page.
    private int _height;

    /// <summary>How many members have a value.</summary>
    public int Live { get; private set; }

    /// <summary>Bytes in pages and nodes.</summary>
    public long Bytes { get; set; }

    /// <summary>The first page; null if there is none.</summary>
    public readonly Page* First => FirstBelow(_root, _height);

    /// <summary>The page after another, or before it for a step of -1; null if there is none.</summary>
    public static Page* Neighbour(Page* page, int step = 1)
    {
        var link = &page->Link;
        var height = 0;
        for (; link->Parent != null && (uint)(link->Index + step) >= ParentOf(link)->Count; height++)
            link = (TreeLink*)link->Parent;
        if (link->Parent == null)
            return null;
        for (link = ParentOf(link)->Child(link->Index + step); height > 0; height--)
            link = ((Node*)link)->Child(step > 0 ? 0 : ((Node*)link)->Count - 1);
        return (Page*)link;
    }

    /// <summary>Whether a page is the last one, or the first.</summary>
    public static bool IsOutermost(Page* page, bool isLast)
    {
        var link = &page->Link;
        while (link->Parent != null && link->Index == (isLast ? ParentOf(link)->Count - 1 : 0))
            link = (TreeLink*)link->Parent;
        return link->Parent == null;
    }

    /// <summary>How many members with a value precede a page.</summary>
    public static int RankOf(Page* page)
    {
        var rank = 0;
        for (var link = &page->Link; link->Parent != null; link = (TreeLink*)link->Parent)
        {
            for (var i = 0; i < link->Index; i++)
                rank += ParentOf(link)->Live[i];
        }
        return rank;
    }

    /// <summary>Tells the nodes above a page that its bound has changed.</summary>
    public static void OnBoundChanged(Page* page) => SetBound(&page->Link, page->BoundNumber);

    /// <summary>The last page whose bound is not after a key, or else the first. The tree must have a page.</summary>
    public readonly Page* Find(in SortKey key)
    {
        var link = _root;
        for (var height = _height; height > 0; height--)
        {
            var node = (Node*)link;
            var at = LastNotAbove(node, key.Number);
            if (node->Bound[at] == key.Number)
                at = BreakTie(node, at, height, key);
            link = node->Child(at);
        }
        return (Page*)link;
    }

    /// <summary>The page that has the member of a rank. The rank becomes the one within that page.</summary>
    public readonly Page* AtRank(ref int rank)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)rank, (uint)Live, nameof(rank));
        var link = _root;
        var (rest, live) = (rank, Live);
        for (var height = _height; height > 0; height--)
        {
            var node = (Node*)link;
            var at = 0;
            // From the nearer end.
            if (rest < live / 2)
            {
                while (rest >= node->Live[at])
                    rest -= node->Live[at++];
            }
            else
            {
                at = node->Count;
                for (rest -= live; rest < 0;)
                    rest += node->Live[--at];
            }
            live = node->Live[at];
            link = node->Child(at);
        }
        rank = rest;
        return (Page*)link;
    }

    public void Remember(Page* page, int offset)
    {
        Recent = page;
        RecentOffset = offset;
    }

    public void AddLive(Page* page, int by)
    {
        Live += by;
        page->Live += (short)by;
        for (var link = &page->Link; link->Parent != null; link = (TreeLink*)link->Parent)
            ParentOf(link)->Live[link->Index] += by;
    }

    /// <summary>Adds an empty page after another, or as the first if that is null.</summary>
    public void Insert(Page* page, Page* after, Arena arena)
    {
        if (_root == null)
            _root = &page->Link;
        else
            Insert(&(after == null ? First : after)->Link, after == null ? 0 : 1, &page->Link, height: 0, arena);
    }

    /// <summary>Takes out a page that has no member with a value.</summary>
    public void Remove(Page* page, Arena arena)
    {
        var link = page->Link;
        Recent = null;
        while (link.Parent != null && ((Node*)link.Parent)->Count == 1)
        {
            var empty = (Node*)link.Parent;
            link = empty->Link;
            Free(empty, arena);
        }
        if (link.Parent == null)
        {
            _root = null;
            _height = 0;
            return;
        }
        var node = (Node*)link.Parent;
        for (var at = link.Index + 1; at < node->Count; at++)
            Put(node, at - 1, node->Child(at), node->Bound[at], node->Live[at]);
        node->Count--;
        SetBound(&node->Link, node->Bound[0]);
        for (; _height > 0 && ((Node*)_root)->Count == 1; _height--)
        {
            var old = (Node*)_root;
            _root = old->Child(0);
            *_root = default;
            Free(old, arena);
        }
    }

    private static Node* ParentOf(TreeLink* link) => (Node*)link->Parent;

    private static Page* FirstBelow(TreeLink* link, int height)
    {
        for (; height > 0; height--)
            link = ((Node*)link)->Child(0);
        return (Page*)link;
    }

    // The last branch whose bound is not above a number, or else the first.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int LastNotAbove(Node* node, ulong number)
    {
        var last = node->Count - 1;
        if (node->Bound[last] <= number || last == 0)
            return last;
        if (node->Bound[1] > number)
            return 0;
        // Without branches, which could not be predicted.
        var at = 1;
        for (var i = 2; i < last; i++)
            at += node->Bound[i] <= number ? 1 : 0;
        return at;
    }

    // Searches by name among the branches up to one whose bound has the key's number.
    private static int BreakTie(Node* node, int last, int height, in SortKey key)
    {
        var (low, high) = (1, last + 1);
        while (low < high)
        {
            var middle = (low + high) >> 1;
            var isAfter = node->Bound[middle] == key.Number
                && key.Name.SequenceCompareTo(BoundNameOf(node->Child(middle), height - 1)) < 0;
            (low, high) = isAfter ? (low, middle) : (middle + 1, high);
        }
        return low - 1;
    }

    private static ReadOnlySpan<byte> BoundNameOf(TreeLink* link, int height) =>
        Blob.Bytes(FirstBelow(link, height)->BoundName);

    private static void SetBound(TreeLink* link, ulong bound)
    {
        for (; link->Parent != null; link = (TreeLink*)link->Parent)
        {
            ParentOf(link)->Bound[link->Index] = bound;
            if (link->Index > 0)
                return;
        }
    }

    private static void Put(Node* node, int at, TreeLink* child, ulong bound, int live)
    {
        node->Children[at] = (ulong)child;
        node->Bound[at] = bound;
        node->Live[at] = live;
        *child = new TreeLink { Parent = node, Index = at };
    }

    // Reads the bound and the count from the child itself.
    private static void Put(Node* node, int at, TreeLink* child, int height)
    {
        var live = height == 0 ? ((Page*)child)->Live : 0;
        for (var i = 0; height > 0 && i < ((Node*)child)->Count; i++)
            live += ((Node*)child)->Live[i];
        Put(node, at, child, FirstBelow(child, height)->BoundNumber, live);
    }

    // Puts a child before (0) or after (1) a sibling, which may have given it some of its own children.
    private void Insert(TreeLink* sibling, int side, TreeLink* child, int height, Arena arena)
    {
        if (sibling->Parent == null)
        {
            var root = NewNode(count: 1, arena);
            Put(root, 0, sibling, height);
            _root = &root->Link;
            _height++;
        }
        var node = ParentOf(sibling);
        Put(node, sibling->Index, sibling, height);
        var at = sibling->Index + side;
        for (var moved = node->Count++; moved > at; moved--)
            Put(node, moved, node->Child(moved - 1), node->Bound[moved - 1], node->Live[moved - 1]);
        Put(node, at, child, height);
        SetBound(&node->Link, node->Bound[0]);
        if (node->Count <= Fanout)
            return;
        // A split at either end leaves a full node behind, so that a queue wastes no room.
        var kept = at == Fanout ? Fanout : at == 0 ? 1 : Fanout / 2;
        var right = NewNode(node->Count - kept, arena);
        for (var moved = kept; moved < node->Count; moved++)
            Put(right, moved - kept, node->Child(moved), node->Bound[moved], node->Live[moved]);
        node->Count = kept;
        Insert(&node->Link, side: 1, &right->Link, height + 1, arena);
    }

    private Node* NewNode(int count, Arena arena)
    {
        var node = (Node*)arena.AllocateFixed(sizeof(Node));
        node->Link = default;
        node->Count = count;
        Bytes += sizeof(Node);
        return node;
    }

    private void Free(Node* node, Arena arena)
    {
        Bytes -= sizeof(Node);
        arena.FreeFixed(node, sizeof(Node));
    }

    /// <summary>It has room for the one branch that splits it.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Node
    {
        public TreeLink Link;
        public int Count;

        /// <summary>The <see cref="Page.BoundNumber"/> of the first page below each branch.</summary>
        public fixed ulong Bound[Fanout + 1];

        public fixed ulong Children[Fanout + 1];
        public fixed int Live[Fanout + 1];

        public TreeLink* Child(int at) => (TreeLink*)Children[at];
    }
}
