using System.Diagnostics.CodeAnalysis;

namespace KvStore.Core.Storage.Pages;

/// <summary>
/// Changes many members of a tree, and writes each page once if their keys ascend. Each <see cref="Seek"/> may be
/// followed by <see cref="Remove"/> or <see cref="Put"/>. Nothing else may use the tree until <see cref="Close"/>.
/// </summary>
/// <param name="store">Has the pages.</param>
/// <param name="writer">Encodes the members.</param>
/// <param name="tree">The tree.</param>
/// <param name="pattern">The pattern of the first page, in case the tree has none.</param>
internal unsafe ref struct PageMerger(PageStore store, PageWriter writer, PageTree* tree, Page pattern)
{
    private readonly MemberCodec _codec = writer.Codec;
    private readonly bool _isHashed = pattern.Order == PageOrder.Hash;

    // The page that is read. Its members are listed in order, as hash << 32 | offset.
    private PageView _old;
    private byte* _oldBlock;
    private int _oldCapacity;
    private ulong[] _members = new ulong[PageView.MaxMembers];
    private int _next;
    private int _end;
    private Page* _following;

    // The page that is written, which is first the same one; null if none is open.
    private Page* _page;
    private byte[] _written = new byte[PageView.MaxBytes];
    private int _length;
    private int _count;
    private int _live;
    private ulong _writtenHash;

    // The last key that was sought.
    private ulong _number;
    private byte[] _name = [];
    private int _nameLength;
    private bool _isFound;

    /// <summary>The page of the member that <see cref="Seek"/> has found.</summary>
    [UnscopedRef]
    public readonly ref readonly PageView Old => ref _old;

    private readonly byte* Next => _old.Start + (uint)_members[_next];

    /// <summary>Finds the member with a key; null if there is none.</summary>
    public byte* Seek(scoped in SortKey key)
    {
        if (_page == null || !IsAhead(key))
            Open(key);
        _number = key.Number;
        _isFound = _isHashed ? SeekHash(key) : SeekInOrder(key);
        return _isFound ? Next : null;
    }

    /// <summary>Removes the member that was sought, if it exists.</summary>
    public void Remove() => _next += _isFound ? 1 : 0;

    /// <summary>Writes the member that was sought.</summary>
    public void Put(scoped in PageMember member)
    {
        var isFresh = !_isHashed && _next == _end;
        Remove();
        Append(writer.Encode(tree, _page, member), _number, isFresh);
    }

    /// <summary>Completes the open page.</summary>
    public void Close()
    {
        if (_page == null)
            return;
        while (_next < _end)
            KeepNext();
        Flush();
        store.Free(_oldBlock, _oldCapacity);
        writer.Tidy(tree, _page, mayMerge: pattern.Order == PageOrder.Score);
        _page = null;
    }

    // Whether a key is after the last one, and in the same page.
    private readonly bool IsAhead(scoped in SortKey key) =>
        (key.Number > _number
            || (key.Number == _number && !_isHashed && key.Name.SequenceCompareTo(_name.AsSpan(0, _nameLength)) > 0))
        && (_following == null || key.Number < _following->BoundNumber
            || (key.Number == _following->BoundNumber
                && key.Name.SequenceCompareTo(Blob.Bytes(_following->BoundName)) < 0));

    private void Open(scoped in SortKey key)
    {
        Close();
        _page = tree->First == null ? store.Add(tree, after: null, pattern, isFresh: false) : tree->Find(key);
        _following = PageTree.Neighbour(_page);
        _oldBlock = _page->Block;
        (_old, _oldCapacity, _next, _end) = (_page->View, _page->Capacity, 0, 0);
        // A difference stays in the checksum, so that the scrub still finds corruption.
        _page->Checksum -= _page->DeriveChecksum();
        var mark = _codec.Scratch.Mark;
        for (var at = _old.Start; at < _old.End; at = PageView.Next(at))
        {
            if (_end == _members.Length)
                Array.Resize(ref _members, 2 * _end);
            var hash = _isHashed ? writer.HashOf(_codec.NameOf(_old, at)) : 0;
            _members[_end++] = (hash << 32) | (uint)(at - _old.Start);
        }
        _codec.Scratch.Release(mark);
        if (_isHashed)
            _members.AsSpan(0, _end).Sort();
    }

    private bool SeekHash(scoped in SortKey key)
    {
        while (_next < _end && _members[_next] >> 32 <= key.Number)
        {
            if (_members[_next] >> 32 == key.Number
                && SortKey.CompareName(_old, Next, key.Name, _codec.Incarnations) == 0)
                return true;
            KeepNext();
        }
        return false;
    }

    private bool SeekInOrder(scoped in SortKey key)
    {
        if ((_nameLength = key.Name.Length) > _name.Length)
            _name = new byte[_nameLength];
        key.Name.CopyTo(_name);
        for (; _next < _end; KeepNext())
        {
            if (key.CompareMember(_old, Next, _codec.Incarnations) is >= 0 and var order)
                return order == 0;
        }
        return false;
    }

    private void KeepNext()
    {
        var member = _members[_next++];
        Append(_old.MemberAt((int)(uint)member), member >> 32, isFresh: false);
    }

    private void Append(scoped ReadOnlySpan<byte> member, ulong hash, bool isFresh)
    {
        // Members of one hash stay in one page.
        if ((_count >= pattern.MaxMembers || _length + member.Length > PageView.MaxBytes)
            && _count > 0 && !(_isHashed && hash == _writtenHash))
            BeginPage(member, hash, isFresh);
        if (_length + member.Length > _written.Length)
            Array.Resize(ref _written, _length + member.Length);
        member.CopyTo(_written.AsSpan(_length));
        _live += (PageView.FlagsOf(member) & PageView.DeadFlag) == 0 ? 1 : 0;
        (_length, _count, _writtenHash) = (_length + member.Length, _count + 1, hash);
    }

    private void BeginPage(scoped ReadOnlySpan<byte> first, ulong hash, bool isFresh)
    {
        Flush();
        var full = _page;
        _page = store.Add(tree, full, *full, isFresh);
        if (_isHashed)
        {
            store.SetBound(tree, _page, default, new(hash, []));
            return;
        }
        var (view, mark) = (full->View, _codec.Scratch.Mark);
        var last = SortKey.Of(view, view.Start + view.OffsetOf(full->Count - 1), _codec);
        fixed (byte* member = first)
            store.SetBound(tree, _page, last, SortKey.Of(view, member, _codec));
        _codec.Scratch.Release(mark);
    }

    private void Flush()
    {
        store.Fill(tree, _page, _written.AsSpan(0, _length), _count, _live);
        _page->Checksum += _page->DeriveChecksum();
        (_length, _count, _live) = (0, 0, 0);
    }
}
