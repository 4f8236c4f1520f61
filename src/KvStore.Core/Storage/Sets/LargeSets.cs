using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.Core.Memory;
using KvStore.Core.Storage.Pages;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage.Sets;

/// <summary>The members of one type under one key that do not fit in its record. It stays where it is.</summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct LargeSet
{
    /// <summary>The sum of the members' digest terms.</summary>
    public UInt128 Digest;

    /// <summary>The record of the key; null once the set was dropped, and only waits to be freed.</summary>
    public Record* Key;

    /// <summary>The key's set of the next lower type.</summary>
    public LargeSet* Next;

    /// <summary>All members, by name in a list or stream, and otherwise by the hash of the name.</summary>
    public PageTree Names;

    /// <summary>The members with a value once more: of a sorted set by score, and deadline entries by time.</summary>
    /// <remarks>Up to <see cref="LargeSets.MaxUnindexedDeadlines"/> deadline entries may do without.</remarks>
    public PageTree Scores;

    public MemberSums Sums;

    /// <summary>No member has had an earlier clock.</summary>
    public ulong FirstClock;

    /// <summary>No member that has expired since there were none has had an earlier clock.</summary>
    public ulong FirstLapsedClock;

    /// <summary>The clock of the last run that was merged by the page.</summary>
    public ulong LastRunClock;

    /// <summary>The sequence number of the last member that gained its value. It may wrap around.</summary>
    public uint Sequence;

    public KeyType Type;

    /// <summary>See <see cref="MemberList.Bookmark"/>.</summary>
    public (ulong Fingerprint, int Rank) Bookmark;

    /// <summary>
    /// True once it was found to have expired as a whole. Its values then count as the tombstones that the sweep will
    /// make of them, and new members go into another set.
    /// </summary>
    public bool IsRetired;

    /// <summary>It changes with any member. The count is in it because expiry leaves the digest as it is.</summary>
    public readonly ulong Fingerprint => (ulong)Digest + (ulong)Names.Live;

    public readonly long Bytes => sizeof(LargeSet) + Names.Bytes + Scores.Bytes;

    /// <summary>Its bytes without the tombstones, which may be much smaller than its values.</summary>
    public readonly long FindLiveBytes()
    {
        var (bytes, tombstones) = (Bytes, Sums.Tally.Count - Sums.Tally.Live);
        for (var page = Names.First; page != null && tombstones > 0; page = PageTree.Neighbour(page))
        {
            if (page->Live == page->Count)
                continue;
            bytes -= page->Live == 0 ? page->Size : page->View.TombstoneBytes();
            tombstones -= page->Count - page->Live;
        }
        return bytes;
    }
}

/// <summary>
/// The large sets of one partition: writes their members into pages, and frees dropped sets in slices.
/// </summary>
internal sealed unsafe class LargeSets
{
    /// <summary>Up to this many members are freed or expired in one step: well under a millisecond.</summary>
    public const int MembersPerStep = 1_024;

    /// <summary>Searching so few deadline entries costs less than keeping their index.</summary>
    public const int MaxUnindexedDeadlines = 16;

    private readonly Arena _arena;
    private readonly MemberCodec _codec;
    private readonly PageStore _store;
    private readonly PageWriter _writer;
    private readonly Queue<nint> _dropped = new();
    private long _pendingBytes;

    public LargeSets(Arena arena, MemberCodec codec, ulong seed)
    {
        (_arena, _codec, _store) = (arena, codec, new PageStore(arena));
        _writer = new PageWriter(_store, codec, seed);
    }

    public PageStore Store => _store;

    public PageTable Pages => _store.Table;

    public bool HasDropped => _dropped.Count > 0;

    public DraftedSet Drafted => field ??= new(this);

    /// <summary>Allocates an empty set, which no key has yet.</summary>
    public LargeSet* Add(KeyType type)
    {
        var set = (LargeSet*)_arena.AllocateFixed(sizeof(LargeSet));
        *set = new LargeSet { Type = type, FirstClock = ulong.MaxValue };
        return set;
    }

    /// <summary>Copies a set. No key has the copy.</summary>
    public LargeSet* Copy(LargeSet* set)
    {
        var copy = Add(set->Type);
        *copy = *set with { Key = null, Next = null, Names = default, Scores = default };
        _store.Copy(&set->Names, &copy->Names, copy);
        _store.Copy(&set->Scores, &copy->Scores, copy);
        return copy;
    }

    /// <summary>Begins to write many members of one version into one of a set's trees.</summary>
    public PageMerger BeginMerge(LargeSet* set, PageOrder order, VersionStamp version) => new(
        _store,
        _writer,
        order == PageOrder.Score ? &set->Scores : &set->Names,
        new PageMember([], new(version, EntryKind.Value, 0, []), sequence: 0).PageFor(set, set->Type, order, _codec));

    /// <summary>Gives the members of a page other entries. The caller keeps the set's sums and scores.</summary>
    public void Rewrite(Page* page, ReadOnlySpan<byte> members, int live) =>
        _store.Refill(&((LargeSet*)page->Owner)->Names, page, members, page->Count, live);

    /// <summary>Removes a range of ranks from the order of scores.</summary>
    public void RemoveScores(LargeSet* set, int first, int count) => _writer.RemoveRange(&set->Scores, first, count);

    /// <summary>Finds a member, or where it would be added. The set must have a member.</summary>
    public void Find(LargeSet* set, ReadOnlySpan<byte> member, ref EntryPlace place) =>
        place.Page = _writer.Find(&set->Names, set->Type, member, out place.Offset, out place.Exists);

    /// <summary>Adds a member to a set that does not have it.</summary>
    /// <param name="set">The set.</param>
    /// <param name="place">From <see cref="Find"/>, or without a page.</param>
    /// <param name="member">Its sequence number is 0 for the next one.</param>
    /// <param name="isNew">True unless a running walk must show it.</param>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public void Insert(LargeSet* set, ref EntryPlace place, in PageMember member, bool isNew)
    {
        var tree = &set->Names;
        if (place.Page == null && tree->First == null)
            Open(tree, set, set->Type <= KeyType.SortedSet ? PageOrder.Hash : PageOrder.Name, member);
        if (place.Page == null)
            Find(set, member.Name, ref place);
        if (!isNew)
            _store.Table.MoveLast(place.Page);
        Admit(set, member);
        _writer.Insert(tree, place.Page, place.Offset, Numbered(set, member, kept: 0), isNew);
        IndexIfMany(set);
    }

    /// <summary>Replaces a member. A tombstone stays at its place.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public void Replace(ref EntryPlace place, in MemberHeader old, in PageMember member)
    {
        Dismiss(place.Set, old, member.Name);
        Admit(place.Set, member);
        var isArrival = member.Entry.Kind == EntryKind.Value && old.Kind != EntryKind.Value;
        var numbered = Numbered(place.Set, member, isArrival ? 0 : old.Sequence);
        _writer.Replace(&place.Set->Names, place.Page, place.Offset, numbered);
        IndexIfMany(place.Set);
    }

    /// <summary>Removes a member. The next one gets its offset, and <see cref="Tidy"/> must follow.</summary>
    public void Remove(EntryPlace place, in MemberHeader old, ReadOnlySpan<byte> name)
    {
        Dismiss(place.Set, old, name);
        _writer.Remove(&place.Set->Names, place.Page, place.Offset);
    }

    /// <inheritdoc cref="PageWriter.Tidy"/>
    public void Tidy(Page* page, bool mayMerge) => _writer.Tidy(&((LargeSet*)page->Owner)->Names, page, mayMerge);

    /// <summary>Derives the order of scores from the members, because it is corrupt or absent.</summary>
    public void Reindex(LargeSet* set)
    {
        FreePages(&set->Scores, int.MaxValue);
        var mark = _codec.Scratch.Mark;
        for (var walk = new MemberWalk(null, &set->Names, 0, set->Names.Live, step: 1); walk.MoveNext();)
        {
            if (set->Type == KeyTypes.FieldDeadline)
                IndexDeadline(set, _codec.NameOf(walk.Page, walk.Current), walk.Header.ExpiresAtMs);
            else
                Index(set, _codec.NameOf(walk.Page, walk.Current), _codec.ValueOf(walk.Page, walk.Header));
            _codec.Scratch.Release(mark);
        }
    }

    /// <summary>Takes over a set that no key has, and frees it at once if it is small.</summary>
    public void Drop(LargeSet* set)
    {
        set->Key = null;
        if (Drafted.TryKeep(set))
            return;
        if (set->Sums.Tally.Count <= MembersPerStep)
        {
            Free(set, int.MaxValue);
            return;
        }
        AddPending(set->Bytes);
        _dropped.Enqueue((nint)set);
    }

    /// <summary>Frees about so many members of dropped sets, and returns how many.</summary>
    public int FreeDropped(int budget)
    {
        var freed = 0;
        while (freed < budget && _dropped.TryPeek(out var next))
        {
            var set = (LargeSet*)next;
            AddPending(-set->Bytes);
            var (count, isGone) = Free(set, budget - freed);
            freed += count;
            if (isGone)
                _dropped.Dequeue();
            else
                AddPending(set->Bytes);
        }
        return freed;
    }

    /// <summary>Forgets all sets, without freeing them.</summary>
    public void Clear()
    {
        _store.Table.Clear();
        _dropped.Clear();
        Drafted.Forget();
        AddPending(-_pendingBytes);
    }

    private static PageMember Numbered(LargeSet* set, in PageMember member, uint kept)
    {
        var sequence = member.Sequence != 0 ? member.Sequence : kept != 0 ? kept : set->Sequence + 1;
        set->Sequence = sequence == set->Sequence + 1 ? sequence : Math.Max(set->Sequence, sequence);
        return new(member.Name, member.Entry, sequence);
    }

    private void Admit(LargeSet* set, in PageMember member)
    {
        set->Sums.Add(member.Entry.Version, member.Entry.Kind, member.Entry.ExpiresAtMs);
        set->Sums.Tally.ColdBytes += member.Entry.Stored.ColdBytes;
        set->FirstClock = Math.Min(set->FirstClock, member.Entry.Version.Clock);
        if (set->Type == KeyType.SortedSet && member.Entry.Kind == EntryKind.Value)
            Index(set, member.Name, member.Entry.Value);
        else if (set->Type == KeyTypes.FieldDeadline && member.Entry.Kind == EntryKind.Value && set->Scores.Live > 0)
            IndexDeadline(set, member.Name, member.Entry.ExpiresAtMs);
        else if (member.Entry.IsLapsed
            && (set->Sums.Tally.Lapsed == 1 || member.Entry.Version.Clock < set->FirstLapsedClock))
            set->FirstLapsedClock = member.Entry.Version.Clock;
    }

    private void IndexIfMany(LargeSet* set)
    {
        if (set->Type == KeyTypes.FieldDeadline && set->Scores.Live == 0 && set->Names.Live > MaxUnindexedDeadlines)
            Reindex(set);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void IndexDeadline(LargeSet* set, ReadOnlySpan<byte> name, long deadlineMs)
    {
        Span<byte> score = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(score, deadlineMs);
        Index(set, name, score);
    }

    private void Dismiss(LargeSet* set, in MemberHeader old, ReadOnlySpan<byte> name)
    {
        set->Sums.Tally.Add(old.Kind, old.ExpiresAtMs, -1);
        set->Sums.Tally.ColdBytes -= MemberCodec.ColdBytesOf(set->Type, old);
        if (old.Kind != EntryKind.Value || set->Scores.First == null)
            return;
        var score = set->Type == KeyType.SortedSet ? MemberCodec.ScoreOf(old) : (ulong)old.ExpiresAtMs;
        // A corrupt member is not found, and anti-entropy must still be able to replace it.
        var page = _writer.Find(&set->Scores, new(score, name), out var offset, out var isFound);
        if (!isFound)
            return;
        _writer.Remove(&set->Scores, page, offset);
        _writer.Tidy(&set->Scores, page, mayMerge: true);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Index(LargeSet* set, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        var copy = new PageMember(name, new(default, EntryKind.Value, 0, value), sequence: 0);
        if (set->Scores.First == null)
            Open(&set->Scores, set, PageOrder.Score, copy);
        var page = _writer.Find(&set->Scores, new(SortKey.ScoreOf(value), name), out var offset, out _);
        _writer.Insert(&set->Scores, page, offset, copy, isNew: true);
    }

    private void Open(PageTree* tree, LargeSet* set, PageOrder order, in PageMember first)
    {
        var type = order == PageOrder.Score ? KeyType.SortedSet : set->Type;
        _store.Add(tree, after: null, first.PageFor(set, type, order, _codec), isFresh: false);
    }

    private (int Members, bool IsGone) Free(LargeSet* set, int budget)
    {
        var freed = FreePages(&set->Scores, budget);
        freed += FreePages(&set->Names, budget - freed);
        var isGone = set->Names.First == null && set->Scores.First == null;
        if (isGone)
            _arena.FreeFixed(set, sizeof(LargeSet));
        return (freed, isGone);
    }

    private int FreePages(PageTree* tree, int budget)
    {
        var freed = 0;
        for (var page = tree->First; page != null && freed < budget; page = tree->First)
        {
            freed += Math.Max((int)page->Count, 1);
            _store.Remove(tree, page);
        }
        return freed;
    }

    /// <summary>Counts bytes that belong to no key.</summary>
    public void AddPending(long bytes)
    {
        _pendingBytes += bytes;
        _arena.PendingBytes += bytes;
    }
}
