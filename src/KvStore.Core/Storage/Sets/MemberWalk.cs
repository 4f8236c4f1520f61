using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using KvStore.Core.Storage.Pages;

namespace KvStore.Core.Storage.Sets;

/// <summary>
/// Walks over a range of ranks among the members with a value. The key must not be written meanwhile.
/// </summary>
[StructLayout(LayoutKind.Auto)]
internal unsafe struct MemberWalk
{
    private readonly PageTree* _tree;
    private readonly int _step;
    private PageView _page;
    private byte* _at;
    private int _rank;
    private int _left;

    // How many more members the current page has in the direction of the walk.
    private int _leftInPage;

    // A page can only be read forwards, so other orders list their members first. The next one is at _leftInPage - 1.
    private (nint Page, nint Member, uint Sequence)[]? _listed;

    /// <summary>Begins before the first member.</summary>
    /// <param name="key">The record, whose packed members are walked if there is no tree.</param>
    /// <param name="tree">The pages of a large set.</param>
    /// <param name="first">The first rank.</param>
    /// <param name="count">How many members.</param>
    /// <param name="step">1 or -1.</param>
    public MemberWalk(Record* key, PageTree* tree, int first, int count, int step)
    {
        _tree = tree;
        (_rank, _left, _step) = (first - step, count, step);
        if (tree == null && count > 0)
            _page = Record.Members(key);
    }

    /// <summary>The same for a page in a record.</summary>
    public MemberWalk(in PageView page, int first, int count, int step) =>
        (_page, _rank, _left, _step) = (page, first - step, count, step);

    [UnscopedRef]
    public readonly ref readonly PageView Page => ref _page;

    public readonly byte* Current => _at;

    public readonly int Rank => _rank;

    public readonly MemberHeader Header => MemberCodec.HeaderOf(_page, _at);

    /// <summary>Walks over all members of a hash or set in the order of their arrival.</summary>
    public static MemberWalk ByArrival(PageTree* tree)
    {
        var listed = new (nint Page, nint Member, uint Sequence)[tree->Live];
        for (var (walk, i) = (new MemberWalk(null, tree, 0, tree->Live, step: 1), 0); walk.MoveNext(); i++)
        {
            var rank = i;
            var page = i > 0 && walk.Page.Start == ((Page*)listed[i - 1].Page)->Bytes
                ? listed[i - 1].Page
                : (nint)tree->AtRank(ref rank);
            listed[i] = (page, (nint)walk.Current, walk.Header.Sequence);
        }
        Array.Sort(listed, static (one, other) => other.Sequence.CompareTo(one.Sequence));
        return new(null, tree, 0, listed.Length, step: -1) { _listed = listed, _leftInPage = listed.Length };
    }

    /// <summary>Advances only <see cref="Rank"/>, for members that are in no page.</summary>
    public bool MoveRank()
    {
        _rank += _step;
        return _left-- > 0;
    }

    public bool MoveNext()
    {
        if (_left <= 0)
            return false;
        _rank += _step;
        if (_leftInPage == 0)
            Seek();
        else if (_step > 0)
            _at = _page.SkipLive(PageView.Next(_at), 0);
        _left--;
        _leftInPage--;
        if (_listed is null)
            return true;
        var (page, member, _) = _listed[_leftInPage];
        _at = (byte*)member;
        if (page != 0)
            _page = ((Page*)page)->View;
        return true;
    }

    private void Seek()
    {
        var rank = _rank;
        var page = _tree == null ? null : _tree->AtRank(ref rank);
        if (page != null)
            _page = page->View;
        _leftInPage = _step < 0 ? Math.Min(rank + 1, _left) : page == null ? _left : page->Live - rank;
        var first = _step < 0 ? rank + 1 - _leftInPage : rank;
        _at = page == null ? _page.SkipLive(_page.Start, first) : page->AtRank(first);
        if (_at >= _page.End)
            throw new InvalidOperationException($"The collection has no member of rank {_rank}.");
        if (_step > 0 || (_listed is null && _left == 1))
            return;
        if (_listed is null || _listed.Length < _leftInPage)
            _listed = new (nint, nint, uint)[Math.Max(_leftInPage, Math.Min(_left, PageView.MaxMembers))];
        for (var i = 0; i < _leftInPage; i++, _at = _page.SkipLive(PageView.Next(_at), 0))
            _listed[i].Member = (nint)_at;
    }
}
