using System.Collections;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;
using KvStore.Core.Storage.Pages;
using KvStore.Core.Storage.Sets;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage.Runs;

/// <summary>
/// Merges a run into a large set by the page, and keeps the set's sums, digest and order of scores. It skips a member
/// whose entry here has expired, or was unknown to the writer.
/// </summary>
/// <param name="partition">The partition of the set.</param>
/// <param name="set">The set, which may be empty.</param>
/// <param name="run">The members.</param>
/// <param name="known">The newest version that the writer has replaced.</param>
/// <param name="skipped">Gets the indexes of the members that are not written.</param>
internal unsafe ref struct RunMerger(
    Partition partition, LargeSet* set, MemberRun run, VersionStamp known, BitArray skipped)
{
    // Members are read in another order than they lie in, so each would wait for memory.
    private const int PrefetchDistance = 8;
    private const int PrefetchedBytes = 40;

    private readonly MemberRun _run = run;
    private readonly MemberCodec _codec = partition.Codec;
    private MemberRun.Reader _member = run.Read();
    private PageMerger _pages;
    private Span<RunItem> _oldScores;
    private VersionStamp _replaced;

    /// <summary>Returns the newest version that was overwritten.</summary>
    public VersionStamp Merge(ulong seed)
    {
        if (MemberRun.SharesNames(set->Type))
            MergeByName();
        else
            MergeByHash(seed);
        set->Sequence += (uint)_run.Count;
        set->FirstClock = Math.Min(set->FirstClock, _run.Shared.Version.Clock);
        return _replaced;
    }

    private void MergeByName()
    {
        _pages = partition.Large.BeginMerge(set, PageOrder.Name, _run.Shared.Version);
        while (_member.MoveNext())
            MergeMember(SortKey.PrefixOf(_member.Name));
        _pages.Close();
    }

    private void MergeByHash(ulong seed)
    {
        using var order = new RunOrder(_run.Count);
        using var oldScores = new RunOrder(set->Type == KeyType.SortedSet && set->Names.Live > 0 ? _run.Count : 0);
        _oldScores = oldScores.Items;
        _pages = partition.Large.BeginMerge(set, PageOrder.Hash, _run.Shared.Version);
        var items = order.ByHash(_run, seed);
        for (var i = 0; i < items.Length; i++)
            MergeMember(MoveTo(items, i));
        _pages.Close();
        if (set->Type != KeyType.SortedSet)
            return;
        MergeScores(oldScores.ByScore(_run.Shared.Value), isRemoval: true);
        if (_run.Shared.Kind != EntryKind.Value)
            return;
        for (var member = _run.Read(); member.MoveNext();)
        {
            items[member.Index] = skipped[member.Index]
                ? default
                : new(SortKey.ScoreOf(member.Entry.Value), member.Offset, member.Index);
        }
        MergeScores(order.ByScore(_run.Shared.Value), isRemoval: false);
    }

    private void MergeScores(Span<RunItem> items, bool isRemoval)
    {
        _pages = partition.Large.BeginMerge(set, PageOrder.Score, VersionStamp.None);
        for (var i = 0; i < items.Length; i++)
        {
            _pages.Seek(new(MoveTo(items, i), _member.Name));
            if (isRemoval)
                _pages.Remove();
            else
                _pages.Put(new(_member.Name, new(default, EntryKind.Value, 0, _member.Entry.Value), sequence: 0));
        }
        _pages.Close();
    }

    private ulong MoveTo(Span<RunItem> items, int at)
    {
        if (Sse.IsSupported && at + PrefetchDistance < items.Length)
        {
            var start = (byte*)Unsafe.AsPointer(ref MemoryMarshal.GetReference(_run.Shared.Value));
            Sse.Prefetch0(start + items[at + PrefetchDistance].Offset);
            Sse.Prefetch0(start + items[at + PrefetchDistance].Offset + PrefetchedBytes);
        }
        _member.MoveTo(items[at].Offset, items[at].Index);
        return items[at].Number;
    }

    private void MergeMember(ulong number)
    {
        var found = _pages.Seek(new(number, _member.Name));
        var entry = _member.Entry;
        var key = ContentHash.OfKey(_member.Key);
        var sequence = set->Sequence + 1 + (uint)_member.Index;
        if (found != null)
        {
            var old = MemberCodec.HeaderOf(_pages.Old, found);
            if (!TryDismiss(key, old))
            {
                skipped[_member.Index] = true;
                return;
            }
            sequence = old.Kind == EntryKind.Value ? old.Sequence : sequence;
        }
        set->Digest += ContentHash.Term(key, entry);
        set->Sums.Add(entry.Version, entry.Kind, entry.ExpiresAtMs);
        _pages.Put(new(_member.Name, entry, sequence));
    }

    private bool TryDismiss(ContentHash.KeyHash key, scoped in MemberHeader old)
    {
        var version = _codec.VersionOf(old);
        if (version >= _run.Shared.Version || version > known || old.Kind >= EntryKind.Expired)
            return false;
        if (version > _replaced)
            _replaced = version;
        var mark = _codec.Scratch.Mark;
        set->Digest -= ContentHash.Term(key, new(version, old.Kind, old.ExpiresAtMs, _codec.ValueOf(_pages.Old, old)));
        _codec.Scratch.Release(mark);
        set->Sums.Tally.Add(old.Kind, old.ExpiresAtMs, -1);
        if (old.Kind == EntryKind.Value && !_oldScores.IsEmpty)
            _oldScores[_member.Index] = new(MemberCodec.ScoreOf(old), _member.Offset, _member.Index);
        return true;
    }
}
