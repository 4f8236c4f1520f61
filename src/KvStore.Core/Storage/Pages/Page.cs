using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;
using KvStore.Core.Memory;

namespace KvStore.Core.Storage.Pages;

/// <summary>A leaf of a <see cref="PageTree"/>. It stays where it is, while its bytes move as they grow.</summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct Page
{
    public TreeLink Link;

    /// <summary>The unused bytes before <see cref="Bytes"/>, so that a push to a list's head moves nothing.</summary>
    public int Headroom;

    public byte* Bytes;
    public int Length;
    public int Capacity;
    public ulong BaseClock;
    public int BaseIndex;

    /// <summary>The offset of a member near the one that was used last, or of the end. Searches begin there.</summary>
    public int Hint;

    /// <summary>How many members with a value precede <see cref="Hint"/>.</summary>
    public short LiveBeforeHint;

    public short Count;
    public short Live;
    public KeyType Type;
    public PageOrder Order;

    /// <summary>The field names that its stream entries leave out; null for none.</summary>
    public Blob* Template;

    /// <summary>With <see cref="BoundName"/>, the least <see cref="SortKey"/> that belongs in this page.</summary>
    public ulong BoundNumber;

    public Blob* BoundName;

    /// <summary>The collection that it belongs to.</summary>
    public void* Owner;

    /// <summary>Its place in the <see cref="PageTable"/>.</summary>
    public ulong Id;

    /// <summary>The sum of <see cref="ChecksumOf"/> its members.</summary>
    public ulong Checksum;

    /// <summary>A lower bound of the clocks of its deleted members.</summary>
    public ulong OldestDeletion;

    /// <summary>Its block in the arena, of <see cref="Capacity"/> bytes.</summary>
    public readonly byte* Block => Bytes - Headroom;

    public readonly PageView View
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => new()
        {
            Start = Bytes,
            End = Bytes + Length,
            Template = Template,
            BaseClock = BaseClock,
            BaseIndex = BaseIndex,
            Type = Type,
            HasSequences = Type < KeyType.SortedSet,
        };
    }

    /// <summary>A page in the order of hashes is searched from start to end, so it is shorter.</summary>
    public readonly int MaxMembers => Order switch
    {
        PageOrder.Hash => 48,
        PageOrder.Score => 64,
        _ => PageView.MaxMembers,
    };

    /// <summary>Bytes in the arena.</summary>
    public readonly int Size => sizeof(Page) + Capacity + Blob.SizeOf(Template) + Blob.SizeOf(BoundName);

    public readonly bool IsOverfull => Count > MaxMembers || (Count > 1 && Length > PageView.MaxBytes);

    public readonly bool HasRoomFor(int bytes) =>
        Count == 0 || (Count < MaxMembers && Length + bytes <= PageView.MaxBytes);

    public readonly ulong ChecksumOf(ReadOnlySpan<byte> member) =>
        ByteHash.InLanes(member, BaseClock ^ (uint)BaseIndex);

    /// <summary>
    /// What <see cref="Checksum"/> should be. It reads nothing beyond the page, even if that is corrupt.
    /// </summary>
    public readonly ulong DeriveChecksum()
    {
        var sum = 0UL;
        for (byte* at = Bytes, end = Bytes + Length, next; at < end; at = next)
        {
            next = PageView.Next(at);
            next = next > at && next < end ? next : end;
            sum += ChecksumOf(new(at, (int)(next - at)));
        }
        return sum;
    }

    /// <summary>The member with a value that so many others precede.</summary>
    public byte* AtRank(int rank)
    {
        // A page is read forwards. So pops from the tail find the next few members after the hint.
        const int lookBehind = 12;
        var view = View;
        if (rank < LiveBeforeHint)
        {
            LiveBeforeHint = (short)Math.Max(rank - lookBehind, 0);
            Hint = (int)(view.SkipLive(Bytes, LiveBeforeHint) - Bytes);
        }
        if (rank - LiveBeforeHint > 2 * lookBehind)
            FetchAhead(PageView.MaxBytes);
        var at = view.SkipLive(Bytes + Hint, rank - LiveBeforeHint);
        if (rank - LiveBeforeHint is 0 or > lookBehind)
            (Hint, LiveBeforeHint) = ((int)(at - Bytes), (short)rank);
        return at;
    }

    /// <summary>
    /// Finds a name at an offset, or where the next pop would take it, or where the next push would add it. False if
    /// the tree must be searched.
    /// </summary>
    public static bool TryFindNear(
        Page* page, ref int offset, ReadOnlySpan<byte> name, IncarnationIds incarnations, out bool isFound)
    {
        var view = page->View;
        var order = SortKey.CompareName(view, view.Start + offset, name, incarnations);
        isFound = order == 0;
        if (isFound || page->Order != PageOrder.Name)
            return isFound;
        var isDead = (*PageView.HeadOf(view.Start + offset, out var next) & PageView.DeadFlag) != 0;
        if (order > 0 ? offset == 0 : next == view.End)
        {
            offset = order > 0 ? 0 : view.Length;
            return PageTree.IsOutermost(page, isLast: order < 0);
        }
        if (!isDead || page->Live == 0)
            return false;
        next = order > 0 ? page->AtRank(page->Live - 1) : next;
        offset = (int)(next - view.Start);
        isFound = next < view.End && SortKey.CompareName(view, next, name, incarnations) == 0;
        return isFound;
    }

    /// <summary>Finds the offset of a key in a page that is in order, or where it would be inserted.</summary>
    public int Search(in SortKey key, IncarnationIds incarnations, out bool isFound)
    {
        var view = View;
        if (Order == PageOrder.Score)
        {
            FetchAhead(PageView.MaxBytes / 2);
            (Hint, LiveBeforeHint) = (0, 0);
        }
        var hinted = Bytes + Hint;
        var order = hinted < view.End ? key.CompareMember(view, hinted, incarnations) : 1;
        isFound = order == 0;
        if (isFound || (order > 0 && Hint == 0))
            return Hint;
        if (order < 0 && Order == PageOrder.Name)
        {
            // A command on many members of a stream tends to look them up in order.
            LiveBeforeHint += (short)((*PageView.HeadOf(hinted, out hinted) >> 7) ^ 1);
            Hint = (int)(hinted - Bytes);
            order = hinted < view.End ? key.CompareMember(view, hinted, incarnations) : 1;
            isFound = order == 0;
            if (order >= 0)
                return Hint;
        }
        var at = order < 0
            ? key.LowerBound(view, hinted, view.End, incarnations, out isFound, out var live)
            : key.LowerBound(view, Bytes, hinted, incarnations, out isFound, out live);
        (Hint, LiveBeforeHint) = ((int)(at - Bytes), (short)(order < 0 ? LiveBeforeHint + live : live));
        return Hint;
    }

    /// <summary>Finds the offset of a name in a page in the order of hashes, or the end.</summary>
    public readonly int Find(ReadOnlySpan<byte> name, out bool isFound)
    {
        FetchAhead(PageView.MaxBytes / 2);
        var at = PackedName.Find(View, Bytes, Bytes + Length, name);
        isFound = at < Bytes + Length;
        return (int)(at - Bytes);
    }

    // Each member leads to the next, so a search would wait for one cache line after the other.
    private readonly void FetchAhead(int bytes)
    {
        const int cacheLineBytes = 64;
        for (var at = 0; Sse.IsSupported && at < Math.Min(Length, bytes); at += cacheLineBytes)
            Sse.Prefetch0(Bytes + at);
    }
}

/// <summary>What the pages of a tree are ordered by.</summary>
internal enum PageOrder : byte
{
    /// <summary>The hashes of the names. Within a page the members are in no order.</summary>
    Hash,

    Name,

    /// <summary>A sorted set's scores, then the names. The members are copies without versions.</summary>
    Score,
}
