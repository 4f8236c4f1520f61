using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.Core.Memory;

namespace KvStore.Core.Storage.Pages;

/// <summary>The pages of one partition: allocates them, and changes their bytes.</summary>
internal sealed unsafe class PageStore(Arena arena)
{
    // A page grows by this much, so that few writes move it.
    private const int GrowthBytes = 64;

    // From this size on, a page's room at either end of a list is a few percent of it at most.
    private const int LongListBytes = 64 * PageView.MaxBytes;

    public PageTable Table { get; } = new(arena);

    /// <summary>Adds an empty page to a tree.</summary>
    /// <param name="tree">The tree.</param>
    /// <param name="after">The page before it; null for none.</param>
    /// <param name="like">Has its owner, type, order, base and template.</param>
    /// <param name="isFresh">True if no member that a running walk must show will be moved into it.</param>
    public Page* Add(PageTree* tree, Page* after, Page like, bool isFresh)
    {
        var page = (Page*)arena.AllocateFixed(sizeof(Page));
        *page = new Page
        {
            Owner = like.Owner,
            Type = like.Type,
            Order = like.Order,
            BaseClock = like.BaseClock,
            BaseIndex = like.BaseIndex,
            Template = Blob.Allocate(Blob.Bytes(like.Template), arena),
            OldestDeletion = like.OldestDeletion,
        };
        tree->Bytes += page->Size;
        tree->Insert(page, after, arena);
        if (isFresh)
            Table.AddFirst(page);
        else
            Table.AddLast(page);
        return page;
    }

    /// <summary>Frees a page with its members.</summary>
    public void Remove(PageTree* tree, Page* page)
    {
        tree->AddLive(page, -page->Live);
        tree->Remove(page, arena);
        tree->Bytes -= page->Size;
        Table.Remove(page);
        Free(page->Block, page->Capacity);
        Blob.Free(page->Template, arena);
        Blob.Free(page->BoundName, arena);
        arena.FreeFixed(page, sizeof(Page));
    }

    /// <summary>Replaces a member with another. Either may be empty, and the new one lies in no page.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public void Replace(PageTree* tree, Page* page, int offset, int oldLength, ReadOnlySpan<byte> member)
    {
        var live = Count(page, member, +1) + Count(page, new(page->Bytes + offset, oldLength), -1);
        if (live != 0)
            tree->AddLive(page, live);
        tree->Remember(page, offset);
        if (offset < page->Hint)
            (page->Hint, page->LiveBeforeHint) = (0, 0);
        var length = page->Length - oldLength + member.Length;
        MakeRoom(tree, page, offset + oldLength, member.Length - oldLength);
        ShortCopy.Copy(member, page->Bytes + offset);
        page->Length = length;
        if (member.Length < oldLength
            && length > 0 && length < page->Capacity - Math.Max(2 * GrowthBytes, page->Capacity / 4))
            Trim(tree, page);
    }

    /// <summary>Gives a page other members. The caller frees its old bytes, and keeps its checksum.</summary>
    /// <remarks>The last member ends with <paramref name="tail"/>.</remarks>
    public void Fill(
        PageTree* tree, Page* page, ReadOnlySpan<byte> members, int count, int live, ReadOnlySpan<byte> tail = default)
    {
        var length = members.Length + tail.Length;
        var capacity = members.IsEmpty ? 0 : Arena.Capacity(length);
        tree->Recent = null;
        tree->Bytes += capacity - page->Capacity;
        tree->AddLive(page, live - page->Live);
        page->Bytes = members.IsEmpty ? null : arena.Allocate(capacity);
        members.CopyTo(new Span<byte>(page->Bytes, members.Length));
        tail.CopyTo(new Span<byte>(page->Bytes + members.Length, tail.Length));
        (page->Length, page->Capacity, page->Count) = (length, capacity, (short)count);
        (page->Hint, page->LiveBeforeHint, page->Headroom) = (0, 0, 0);
    }

    /// <summary>As <see cref="Fill"/>, but it frees the old bytes and updates the checksum.</summary>
    public void Refill(
        PageTree* tree, Page* page, ReadOnlySpan<byte> members, int count, int live, ReadOnlySpan<byte> tail = default)
    {
        var old = *page;
        Fill(tree, page, members, count, live, tail);
        page->Checksum += page->DeriveChecksum() - old.DeriveChecksum();
        Free(old.Block, old.Capacity);
    }

    public void Free(byte* bytes, int capacity)
    {
        if (bytes != null)
            arena.Free(bytes, capacity);
    }

    /// <summary>Copies all pages into an empty tree of another owner.</summary>
    public void Copy(PageTree* from, PageTree* into, void* owner)
    {
        for (Page* page = from->First, copy = null; page != null; page = PageTree.Neighbour(page))
        {
            copy = Add(into, copy, *page, isFresh: false);
            copy->Owner = owner;
            (copy->Checksum, copy->BoundNumber) = (page->Checksum, page->BoundNumber);
            Assign(into, ref copy->BoundName, Blob.Bytes(page->BoundName));
            PageTree.OnBoundChanged(copy);
            Fill(into, copy, new(page->Bytes, page->Length), page->Count, page->Live);
        }
    }

    /// <summary>Moves the members from an offset on into an empty page with the same base and template.</summary>
    public void MoveTail(PageTree* tree, Page* page, int offset, Page* into)
    {
        tree->Recent = null;
        Resize(tree, into, Arena.Capacity(page->Length - offset));
        into->Length = page->Length - offset;
        NativeMemory.Copy(page->Bytes + offset, into->Bytes, (nuint)into->Length);
        into->Count = (short)into->View.CountBefore(into->Length, out var live);
        into->Checksum = into->DeriveChecksum();
        tree->AddLive(into, live);
        tree->AddLive(page, -live);
        page->Count -= into->Count;
        page->Checksum -= into->Checksum;
        (page->Length, page->Hint, page->LiveBeforeHint) = (offset, 0, 0);
        Trim(tree, page);
    }

    /// <summary>Gives a new page at an end of a long list all its room, so that pushes do not move it.</summary>
    public void Reserve(PageTree* tree, Page* page, Page* like)
    {
        if (page->Type != KeyType.List || page->Count > 0 || like->Count == 1 || tree->Bytes < LongListBytes)
            return;
        var isFirst = PageTree.IsOutermost(page, isLast: false);
        if (isFirst || PageTree.IsOutermost(page, isLast: true))
            Resize(tree, page, like->Capacity, growsAtHead: isFirst);
    }

    /// <summary>Gives back the room that a page has for growing.</summary>
    public void Trim(PageTree* tree, Page* page)
    {
        if (Arena.Capacity(page->Length) < page->Capacity)
            Resize(tree, page, Arena.Capacity(page->Length));
    }

    /// <summary>Gives a page the shortest bound that is above one key and not above another.</summary>
    public void SetBound(PageTree* tree, Page* page, in SortKey below, in SortKey first)
    {
        var name = below.Number != first.Number
            ? []
            : first.Name[..Math.Min(below.Name.CommonPrefixLength(first.Name) + 1, first.Name.Length)];
        Assign(tree, ref page->BoundName, name);
        page->BoundNumber = first.Number;
        PageTree.OnBoundChanged(page);
    }

    /// <summary>Gives a stream's page the template of an entry's value, if that has one.</summary>
    public void SetTemplate(PageTree* tree, Page* page, ReadOnlySpan<byte> value)
    {
        Span<byte> template = stackalloc byte[PackedFields.MaxTemplateBytes];
        Assign(tree, ref page->Template, template[..PackedFields.WriteTemplate(value, template)]);
    }

    // Lists and streams grow at their ends, and a page is trimmed when the next one begins.
    // A sketch fills in at random, so its pages would keep the room.
    private static int CapacityFor(Page* page, int length)
    {
        if (page->Order == PageOrder.Name && page->Type != KeyType.Module && length < PageView.MaxBytes)
            length = Math.Min(length + (length / 4), PageView.MaxBytes);
        return (length + GrowthBytes - 1) & ~(GrowthBytes - 1);
    }

    // Returns the change of the members with a value.
    private static int Count(Page* page, ReadOnlySpan<byte> member, int by)
    {
        if (member.IsEmpty)
            return 0;
        page->Count += (short)by;
        page->Checksum += (ulong)by * page->ChecksumOf(member);
        return (PageView.FlagsOf(member) & PageView.DeadFlag) == 0 ? by : 0;
    }

    private void Assign(PageTree* tree, ref Blob* blob, ReadOnlySpan<byte> bytes)
    {
        var old = blob;
        blob = Blob.Allocate(bytes, arena);
        tree->Bytes += Blob.SizeOf(blob) - Blob.SizeOf(old);
        Blob.Free(old, arena);
    }

    // Moves the bytes from an offset on, relative to the start of the page.
    private void MakeRoom(PageTree* tree, Page* page, int offset, int by)
    {
        var rest = page->Length - offset;
        if ((offset > 0 || page->Headroom < by) && page->Headroom + page->Length + by > page->Capacity)
        {
            var growsAtHead = offset == 0 && rest > 0 && page->Type == KeyType.List;
            Resize(tree, page, CapacityFor(page, page->Length + by), growsAtHead);
        }
        if (offset == 0 && page->Headroom >= by)
        {
            page->Headroom -= by;
            page->Bytes -= by;
        }
        else if (by != 0 && rest > 0)
        {
            NativeMemory.Copy(page->Bytes + offset, page->Bytes + offset + by, (nuint)rest);
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Resize(PageTree* tree, Page* page, int capacity, bool growsAtHead = false)
    {
        var headroom = growsAtHead ? capacity - page->Length : 0;
        var bytes = arena.Allocate(capacity) + headroom;
        if (page->Bytes != null)
        {
            NativeMemory.Copy(page->Bytes, bytes, (nuint)page->Length);
            arena.Free(page->Block, page->Capacity);
        }
        tree->Bytes += capacity - page->Capacity;
        page->Bytes = bytes;
        (page->Capacity, page->Headroom) = (capacity, headroom);
    }
}
