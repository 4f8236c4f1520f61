using System.Runtime.CompilerServices;
using KvStore.Core.Memory;
using KvStore.Core.Storage.Pages;
using KvStore.Core.Storage.Sets;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage.Runs;

/// <summary>
/// Applies deletions that name exactly a range of ranks in a sorted set, list or stream, as trims do. It sweeps the
/// pages without looking a member up, and so takes a fraction of a <see cref="RunMerger"/>'s time.
/// </summary>
internal unsafe ref struct RangeEraser(Partition partition, LargeSet* set, MemberRun run)
{
    private readonly MemberRun _run = run;
    private readonly MemberCodec _codec = partition.Codec;
    private readonly int _count = run.Count;
    private readonly bool _isScored = set->Type == KeyType.SortedSet;
    private int _first;

    // The pages of a sorted set are in the order of hashes, so its members are compared with these.
    private SortKey _lowest;
    private SortKey _highest;
    private byte[] _key = [];
    private byte[] _written = [];
    private VersionStamp _replaced;

    /// <summary>
    /// Returns the newest version that was deleted. Null, without a change, unless the run is such a range and its
    /// writer knew each entry.
    /// </summary>
    public VersionStamp? TryErase(VersionStamp known)
    {
        if (_run.Shared is not { Kind: EntryKind.Deleted, ExpiresAtMs: 0 } || set->Type < KeyType.SortedSet
            || set->Names.Live < _count || !TryFindRange() || HasUnknown(known))
            return null;
        for (var page = FirstPage(out var rank); page != null && rank < _count; page = PageTree.Neighbour(page))
            rank = Erase(page, rank);
        set->Sums.Tally.Live -= _count;
        set->Sums.Newest = _run.Shared.Version > set->Sums.Newest ? _run.Shared.Version : set->Sums.Newest;
        if (_isScored)
            partition.Large.RemoveScores(set, _first, _count);
        return _replaced;
    }

    private static SortKey CopyKey(Member member) => new(SortKey.ScoreOf(member.Value), member.Name.ToArray());

    private bool TryFindRange()
    {
        var names = _run.Read();
        var place = new EntryPlace { Type = set->Type };
        var members = new MemberList(partition.MembersOf(set->Key).First, expiresAtMs: 0);
        names.MoveNext();
        partition.Large.Find(set, names.Name, ref place);
        if (!place.Exists)
            return false;
        _first = _isScored ? members.LowerBound(place.Read(_codec).Value, names.Name) : members.LowerBound(names.Name);
        if (_count > members.Count - _first)
            return false;
        var mark = _codec.Scratch.Mark;
        for (var walk = members.Forward(_first, _count); walk.MoveNext(); names.MoveNext())
        {
            if (!walk.Name.SequenceEqual(names.Name))
                return false;
            _codec.Scratch.Release(mark);
        }
        _lowest = CopyKey(members[_first]);
        _highest = CopyKey(members[_first + _count - 1]);
        return true;
    }

    private readonly bool HasUnknown(VersionStamp known)
    {
        if (IsKnown(set->Sums.Newest, known))
            return false;
        for (var page = FirstPage(out var rank); page != null && rank < _count; page = PageTree.Neighbour(page))
        {
            var view = page->View;
            for (var at = view.Start; at < view.End; at = PageView.Next(at))
            {
                var member = MemberCodec.HeaderOf(view, at);
                if (IsInRange(view, at, member, ref rank) && !IsKnown(_codec.VersionOf(member), known))
                    return true;
            }
        }
        return false;
    }

    private readonly bool IsKnown(VersionStamp version, VersionStamp known) =>
        version <= known && version < _run.Shared.Version;

    // The rank counts from the start of the range.
    private readonly Page* FirstPage(out int rank)
    {
        var before = _isScored ? 0 : _first;
        var page = set->Names.AtRank(ref before);
        rank = -before;
        return page;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private readonly bool IsInRange(in PageView page, byte* at, in MemberHeader member, ref int rank)
    {
        if (member.Kind != EntryKind.Value)
            return false;
        if (_isScored && MemberCodec.ScoreOf(member) is var score
            && (score < _lowest.Number || score > _highest.Number
                || (score == _lowest.Number && _lowest.CompareMember(page, at, _codec.Incarnations) < 0)
                || (score == _highest.Number && _highest.CompareMember(page, at, _codec.Incarnations) > 0)))
            return false;
        return (uint)rank++ < (uint)_count;
    }

    // Returns the rank after the page. Tiered compilation would spend most of a first large trim in slow code.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private int Erase(Page* page, int rank)
    {
        var (view, version, erased, mark) = (page->View, _run.Shared.Version, 0, _codec.Scratch.Mark);
        var stamp = new PackedStamp(version.Clock, _codec.Incarnations.IndexOf(version.Incarnation));
        Reserve(page);
        fixed (byte* start = _written)
        {
            byte* kept = view.Start, to = start;
            for (byte* at = view.Start, next; at < view.End; at = next)
            {
                var member = MemberCodec.HeaderOf(view, at);
                next = member.Value + member.ValueLength;
                if (!IsInRange(view, at, member, ref rank))
                    continue;
                Dismiss(view, at, member);
                var tombstone = ShortCopy.Copy(new(kept, (int)(at - kept)), to);
                to = MemberCodec.WriteDeletion(view, at, stamp, tombstone);
                kept = next;
                erased++;
            }
            _codec.Scratch.Release(mark);
            if (erased == 0)
                return rank;
            to = ShortCopy.Copy(new(kept, (int)(view.End - kept)), to);
            page->OldestDeletion = Math.Min(page->OldestDeletion, version.Clock);
            partition.Large.Rewrite(page, new(start, (int)(to - start)), page->Live - erased);
        }
        return rank;
    }

    private void Reserve(Page* page)
    {
        var bytes = page->Length + (page->Count * PackedStamp.MaxBytes) + PackedName.MaxDecodedBytes;
        if (bytes <= _written.Length)
            return;
        _written = GC.AllocateUninitializedArray<byte>(bytes + PageView.MaxBytes);
        _key = GC.AllocateUninitializedArray<byte>(_run.Prefix.Length + _written.Length);
        _run.Prefix.CopyTo(_key);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Dismiss(scoped in PageView page, byte* at, scoped in MemberHeader member)
    {
        var room = _key.AsSpan(_run.Prefix.Length);
        var head = PageView.HeadOf(at, out _);
        var name = PackedName.Read(page, head, room, _codec.Incarnations);
        if (!PackedName.IsEncoded(head))
            name.CopyTo(room);
        var version = _codec.VersionOf(member);
        var value = new EntryView(version, EntryKind.Value, member.ExpiresAtMs, _codec.ValueOf(page, member));
        set->Digest +=
            ContentHash.OfDeleting(_key.AsSpan(0, _run.Prefix.Length + name.Length), value, _run.Shared.Version);
        if (member.ExpiresAtMs != 0)
            set->Sums.Tally.Expiring--;
        if (version > _replaced)
            _replaced = version;
    }
}
