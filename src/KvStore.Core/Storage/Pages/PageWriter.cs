using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.Core.Memory;

namespace KvStore.Core.Storage.Pages;

/// <summary>Finds and writes the members of page trees, and splits and merges pages to keep their size.</summary>
internal sealed unsafe class PageWriter(PageStore store, MemberCodec codec, ulong seed)
{
    /// <summary>A longer document skips the codec's buffer, which would be a copy on the heap.</summary>
    private const int LongDocumentBytes = 64 * 1024;

    public MemberCodec Codec => codec;

    /// <summary>The hash by which a name is ordered. It has 32 bits, so that it fits in the cursor of a scan.</summary>
    public static ulong HashOf(ReadOnlySpan<byte> name, ulong seed) => ByteHash.Of(name, seed) >> 32;

    public ulong HashOf(ReadOnlySpan<byte> name) => HashOf(name, seed);

    /// <summary>Finds the page and offset of a name, or where it would go. Not in the order of scores.</summary>
    public Page* Find(PageTree* tree, KeyType type, ReadOnlySpan<byte> name, out int offset, out bool isFound)
    {
        var page = tree->Recent;
        offset = tree->RecentOffset;
        return page != null && offset < page->Length
            && Page.TryFindNear(page, ref offset, name, codec.Incarnations, out isFound)
                ? page
                : Search(tree, type, name, out offset, out isFound);
    }

    /// <summary>The same, from the root.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public Page* Search(PageTree* tree, KeyType type, ReadOnlySpan<byte> name, out int offset, out bool isFound)
    {
        Page* page;
        if (type > KeyType.SortedSet)
        {
            page = Find(tree, SortKey.OfName(name), out offset, out isFound);
        }
        else
        {
            page = tree->Find(new(HashOf(name, seed), name));
            offset = page->Find(name, out isFound);
        }
        tree->Remember(page, offset);
        return page;
    }

    /// <summary>The same for a key, in a tree whose pages are in order.</summary>
    public Page* Find(PageTree* tree, in SortKey key, out int offset, out bool isFound)
    {
        var page = tree->Find(key);
        offset = page->Search(key, codec.Incarnations, out isFound);
        return page;
    }

    /// <summary>Adds a member where a search has led to. Any page may change.</summary>
    /// <param name="tree">The tree.</param>
    /// <param name="page">Where it belongs.</param>
    /// <param name="offset">Where in that page.</param>
    /// <param name="member">The member.</param>
    /// <param name="isNew">True unless a running walk must show it.</param>
    public void Insert(PageTree* tree, Page* page, int offset, in PageMember member, bool isNew)
    {
        if (IsLongDocument(page, member) && page->Count == 0)
        {
            WriteDocument(tree, page, member);
            return;
        }
        var encoded = Encode(tree, page, member);
        if (isNew && page->Order != PageOrder.Hash && !page->HasRoomFor(encoded.Length)
            && (offset == page->Length || (offset == 0 && PageTree.Neighbour(page, -1) == null)))
        {
            // A sequence that grows at an end leaves full pages behind.
            var next = offset == 0 ? OpenBefore(tree, page, member) : OpenAfter(tree, page, member, encoded.Length);
            encoded = Encode(tree, next, member);
            // Only now, because the value may lie in the full page.
            store.Trim(tree, page);
            store.Reserve(tree, next, like: page);
            page = next;
            offset = 0;
        }
        store.Replace(tree, page, offset, oldLength: 0, encoded);
        if (page->IsOverfull)
            Split(tree, page, page->Order == PageOrder.Name ? offset + encoded.Length : 0);
    }

    /// <summary>Replaces a member. A tombstone stays at its offset, and a value may split the page.</summary>
    public void Replace(PageTree* tree, Page* page, int offset, in PageMember member)
    {
        if (IsLongDocument(page, member) && page->Count == 1)
        {
            WriteDocument(tree, page, member);
            return;
        }
        store.Replace(tree, page, offset, page->View.MemberAt(offset).Length, Encode(tree, page, member));
        if (member.Entry.Kind == EntryKind.Value && page->IsOverfull)
            Split(tree, page, preferred: 0);
    }

    /// <summary>Removes a member. The next one gets its offset, and <see cref="Tidy"/> must follow.</summary>
    public void Remove(PageTree* tree, Page* page, int offset) =>
        store.Replace(tree, page, offset, page->View.MemberAt(offset).Length, []);

    /// <summary>Removes a range of ranks from a tree without tombstones.</summary>
    public void RemoveRange(PageTree* tree, int first, int count)
    {
        for (var live = tree->Live - count; tree->Live > live;)
        {
            var rank = first;
            var page = tree->AtRank(ref rank);
            var taken = Math.Min(page->Live - rank, tree->Live - live);
            if (taken == page->Live)
            {
                store.Remove(tree, page);
                continue;
            }
            for (var offset = page->View.OffsetOf(rank); taken > 0; taken--)
                Remove(tree, page, offset);
            Tidy(tree, page, mayMerge: tree->Live == live);
        }
    }

    /// <summary>Frees a page that is empty, or merges one that is small with a neighbour.</summary>
    public void Tidy(PageTree* tree, Page* page, bool mayMerge)
    {
        if (page->Count == 0)
        {
            store.Remove(tree, page);
        }
        else if (mayMerge && page->Count <= page->MaxMembers / 4 && page->Length <= PageView.MaxBytes / 4
            && !TryMerge(tree, page, PageTree.Neighbour(page)))
        {
            TryMerge(tree, PageTree.Neighbour(page, -1), page);
        }
    }

    /// <summary>Packs a member that is about to enter a page. The result is valid until the next call.</summary>
    public ReadOnlySpan<byte> Encode(PageTree* tree, Page* page, scoped in PageMember member)
    {
        if (member.Entry.Kind == EntryKind.Deleted)
            page->OldestDeletion = Math.Min(page->OldestDeletion, member.Entry.Version.Clock);
        if (page->Type == KeyType.Stream && page->Template == null && member.Entry.Kind == EntryKind.Value
            && member.Name is [byte.MaxValue, ..])
            store.SetTemplate(tree, page, member.Entry.Value);
        return codec.Encode(page->View, member.Name, member.Entry, member.Sequence);
    }

    private static bool IsLongDocument(Page* page, in PageMember member) =>
        page->Type == KeyType.Json && member.Entry.Kind == EntryKind.Value
        && member.Entry.Stored.Raw.Length > LongDocumentBytes;

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void WriteDocument(PageTree* tree, Page* page, in PageMember member)
    {
        var text = member.Entry.Value;
        var head = codec.EncodeHead(page->View, member.Name, member.Entry, text.Length);
        store.Refill(tree, page, head, count: 1, live: 1, tail: text);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private Page* OpenBefore(PageTree* tree, Page* first, in PageMember member)
    {
        var page = Open(tree, after: null, first, member);
        store.SetBound(tree, first, member.KeyIn(first), SortKey.Of(first->View, first->Bytes, codec));
        return page;
    }

    // Otherwise keys that descend towards a full page would each get a page.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private Page* OpenAfter(PageTree* tree, Page* full, in PageMember member, int bytes)
    {
        var page = PageTree.Neighbour(full);
        if (page == null || !page->HasRoomFor(bytes))
            page = Open(tree, full, full, member);
        var last = full->Bytes + full->View.OffsetOf(full->Count - 1);
        store.SetBound(tree, page, SortKey.Of(full->View, last, codec), member.KeyIn(page));
        (page->Hint, page->LiveBeforeHint) = (0, 0);
        return page;
    }

    private Page* Open(PageTree* tree, Page* after, Page* like, in PageMember member) =>
        store.Add(tree, after, member.PageFor(like->Owner, like->Type, like->Order, codec), isFresh: true);

    // Cuts after a member that was inserted, because the next insertion probably follows it; otherwise in the middle.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Split(PageTree* tree, Page* page, int preferred)
    {
        var mark = codec.Scratch.Mark;
        Page* right;
        if (page->Order == PageOrder.Hash)
        {
            if (!TryGroupByHash(page, out var offset, out var bound))
                return;
            right = store.Add(tree, page, *page, isFresh: false);
            store.SetBound(tree, right, default, new(bound, []));
            store.MoveTail(tree, page, offset, right);
        }
        else
        {
            var view = page->View;
            var kept = preferred > 0 && preferred < page->Length ? view.CountBefore(preferred, out _) : page->Count / 2;
            var last = view.Start + view.OffsetOf(kept - 1);
            var first = PageView.Next(last);
            right = store.Add(tree, page, *page, isFresh: false);
            store.SetBound(tree, right, SortKey.Of(view, last, codec), SortKey.Of(view, first, codec));
            store.MoveTail(tree, page, (int)(first - view.Start), right);
        }
        codec.Scratch.Release(mark);
        if (page->IsOverfull)
            Split(tree, page, preferred: 0);
        if (right->IsOverfull)
            Split(tree, right, preferred: 0);
    }

    // Puts the members below the median hash first. False if all have the same hash.
    private bool TryGroupByHash(Page* page, out int offset, out ulong bound)
    {
        var view = page->View;
        Span<ulong> members = page->Count <= PageView.MaxMembers
            ? stackalloc ulong[page->Count]
            : new ulong[page->Count];
        for (var (i, at) = (0, 0); i < members.Length; i++, at += view.MemberAt(at).Length)
            members[i] = (HashOf(codec.NameOf(view, view.Start + at), seed) << 32) | (uint)at;
        members.Sort();
        var median = members.Length / 2;
        while (median < members.Length && members[median] >> 32 == members[0] >> 32)
            median++;
        (offset, bound) = (0, median < members.Length ? members[median] >> 32 : 0);
        if (median == members.Length)
            return false;
        // A page of long values is split at every insertion, and its copies must not pile up as garbage.
        var copy = new Span<byte>(NativeMemory.Alloc((nuint)page->Length), page->Length);
        var length = 0;
        foreach (var member in members)
        {
            var bytes = view.MemberAt((int)(uint)member);
            bytes.CopyTo(copy[length..]);
            length += bytes.Length;
            offset = member >> 32 < bound ? length : offset;
        }
        copy.CopyTo(new Span<byte>(view.Start, length));
        NativeMemory.Free(Unsafe.AsPointer(ref copy[0]));
        return true;
    }

    private bool TryMerge(PageTree* tree, Page* left, Page* right)
    {
        if (left == null || right == null || left->Count + right->Count > left->MaxMembers * 3 / 4
            || left->Length + right->Length > PageView.MaxBytes * 3 / 4)
            return false;
        // A page of tombstones is soon collected, which is cheapest as a whole.
        if (left->Live == 0 || right->Live == 0)
            return false;
        var (view, mark) = (right->View, codec.Scratch.Mark);
        for (var at = view.Start; at < view.End; at = PageView.Next(at), codec.Scratch.Release(mark))
        {
            var header = MemberCodec.HeaderOf(view, at);
            var member = new PageMember(codec.NameOf(view, at), codec.EntryOf(view, header), header.Sequence);
            store.Replace(tree, left, left->Length, oldLength: 0, Encode(tree, left, member));
        }
        // Corruption must still be found after the members were encoded again.
        left->Checksum += right->Checksum - right->DeriveChecksum();
        if (left->Id < right->Id)
            store.Table.Swap(left, right);
        store.Remove(tree, right);
        return true;
    }
}

/// <summary>A member that is about to be written into a page.</summary>
internal readonly unsafe ref struct PageMember(ReadOnlySpan<byte> name, EntryView entry, uint sequence)
{
    public ReadOnlySpan<byte> Name { get; } = name;

    public EntryView Entry { get; } = entry;

    /// <summary>Its place in the order of arrival.</summary>
    public uint Sequence { get; } = sequence;

    /// <summary>Its key in a page that is in order.</summary>
    public SortKey KeyIn(Page* page) =>
        page->Order == PageOrder.Score ? new(SortKey.ScoreOf(Entry.Value), Name) : SortKey.OfName(Name);

    /// <summary>The pattern of a page that begins with this member.</summary>
    public Page PageFor(void* owner, KeyType type, PageOrder order, MemberCodec codec) => new()
    {
        Owner = owner,
        Type = type,
        Order = order,
        // A position has the stamp before its member's version.
        BaseClock = Entry.Version.Clock - (order == PageOrder.Name && Entry.Version.Clock > 0 ? 1UL : 0),
        BaseIndex = codec.Incarnations.IndexOf(Entry.Version.Incarnation),
        OldestDeletion = ulong.MaxValue,
    };
}
