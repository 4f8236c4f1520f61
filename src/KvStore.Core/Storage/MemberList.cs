using System.Runtime.InteropServices;
using KvStore.Core.Memory;
using KvStore.Core.Storage.Cold;
using KvStore.Core.Storage.Pages;
using KvStore.Core.Storage.Sets;

namespace KvStore.Core.Storage;

/// <summary>A member of a collection. The spans are valid until the next write to its key, within the turn.</summary>
public readonly ref struct Member(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
{
    /// <summary>Its name within the collection.</summary>
    public ReadOnlySpan<byte> Name { get; } = name;

    /// <summary>Its value.</summary>
    public ReadOnlySpan<byte> Value { get; } = value;
}

/// <summary>
/// The members of one collection by rank, in the order of its <see cref="KeyType"/>; the ranks of a hash or set are in
/// no promised order. Access by rank and searches take O(log n). It points into the keyspace, and only
/// <see cref="Count"/> may be used after a write to its key. The default value is empty.
/// </summary>
[StructLayout(LayoutKind.Auto)]
public readonly unsafe struct MemberList
{
    /// <summary>
    /// A hash or set of up to this many members is enumerated in the order of arrival at this replica. Redis keeps that
    /// order up to the same size, and applications come to rely on it.
    /// </summary>
    public const int MaxInArrivalOrder = 512;

    private readonly MemberSet _set;
    private readonly PageTree* _tree;
    private readonly ISpilledMembers? _spilled;

    internal MemberList(in MemberSet set, long expiresAtMs)
    {
        (_set, Type, ExpiresAtMs) = (set, set.Type, expiresAtMs);
        _tree = set.Large == null ? null : Type == KeyType.SortedSet ? &set.Large->Scores : &set.Large->Names;
        Count = _tree == null ? set.Live : _tree->Live;
    }

    internal MemberList(ISpilledMembers spilled) =>
        (_spilled, Type, Count, ExpiresAtMs) = (spilled, spilled.Type, spilled.Count, spilled.ExpiresAtMs);

    /// <summary>How many members there are.</summary>
    public int Count { get; }

    /// <summary>When the collection expires, in Unix milliseconds; 0 for never.</summary>
    public long ExpiresAtMs { get; }

    /// <summary>The type of the collection; <see cref="KeyType.None"/> if it is empty.</summary>
    public KeyType Type { get; }

    /// <summary>The rank given to <see cref="SetBookmark"/>, if no member has changed since; otherwise -1.</summary>
    public int Bookmark =>
        _tree != null && _set.Large->Bookmark.Fingerprint == _set.Large->Fingerprint ? _set.Large->Bookmark.Rank : -1;

    /// <summary>The member of a rank, from 0 to <see cref="Count"/> − 1.</summary>
    public Member this[int rank]
    {
        get
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)rank, (uint)Count, nameof(rank));
            if (_tree == null)
            {
                if (_spilled is not null)
                    return _spilled.At(rank);
                var packed = Record.Members(_set.Key);
                return MemberOf(_set.Codec, packed, packed.SkipLive(packed.Start, rank));
            }
            var page = _tree->AtRank(ref rank);
            var member = page->AtRank(rank);
            _tree->Remember(page, (int)(member - page->Bytes));
            return MemberOf(_set.Codec, page->View, member);
        }
    }

    /// <summary>
    /// Remembers the result of a search, on this node and only in a large set. It may follow a write that has replaced
    /// the value of a member. Only time series use it.
    /// </summary>
    public void SetBookmark(int rank)
    {
        if (_tree != null)
            _set.Large->Bookmark = (_set.Large->Fingerprint, rank);
    }

    /// <summary>The name of the member of a rank, without the cost of unpacking its value.</summary>
    public ReadOnlySpan<byte> NameAt(int rank)
    {
        if (_tree == null)
            return this[rank].Name;
        var page = _tree->AtRank(ref rank);
        return _set.Codec.NameOf(page->View, page->AtRank(rank));
    }

    /// <summary>In a list or stream: how many members have a name below this one.</summary>
    public int LowerBound(scoped ReadOnlySpan<byte> name) => _spilled?.LowerBound(name) ?? RankOf(SortKey.OfName(name));

    /// <summary>As above, for a result that is known to be a rank or shortly after it. It searches linearly.</summary>
    public int LowerBoundFrom(int rank, scoped ReadOnlySpan<byte> name)
    {
        for (var rest = Forward(rank, Count - rank); rest.MoveNext() && rest.Name.SequenceCompareTo(name) < 0;)
            rank++;
        return rank;
    }

    /// <summary>In a sorted set: how many members sort below this value and name.</summary>
    public int LowerBound(scoped ReadOnlySpan<byte> value, scoped ReadOnlySpan<byte> name) =>
        RankOf(new(SortKey.ScoreOf(value), name));

    /// <summary>
    /// The next page of a scan of a hash, set or sorted set. Pages follow the hashes of the names, so a member that
    /// exists throughout is in one of them at least, whatever happens to its value.
    /// </summary>
    /// <param name="cursor">0, or <paramref name="next"/> of the last call.</param>
    /// <param name="count">How many members the page should have, from 1. It may have some dozens more.</param>
    /// <param name="next">The cursor after the page, below 2^32; 0 at the end.</param>
    public Enumerator Page(ulong cursor, int count, out ulong next)
    {
        next = 0;
        if (_tree == null || (cursor == 0 && count >= Count))
            return GetEnumerator();
        var names = &_set.Large->Names;
        var page = names->Find(new(cursor, []));
        var (first, end) = (PageTree.RankOf(page), names->Live);
        if (count < end - first)
        {
            var last = first + Math.Max(count, 1) - 1;
            page = names->AtRank(ref last);
            end = PageTree.RankOf(page) + page->Live;
            next = end < names->Live ? PageTree.Neighbour(page)->BoundNumber : 0;
        }
        return new(_set.Codec, new(null, names, first, end - first, step: 1));
    }

    /// <summary>Enumerates <paramref name="count"/> members upwards from a rank, in O(1) each.</summary>
    public Enumerator Forward(int first, int count) => Walk(first, count, step: 1);

    /// <summary>Enumerates <paramref name="count"/> members downwards from a rank, in O(1) each.</summary>
    public Enumerator Backward(int first, int count) => Walk(first, count, step: -1);

    /// <summary>Enumerates all members; see <see cref="MaxInArrivalOrder"/>.</summary>
    public Enumerator GetEnumerator() => _tree != null && Type < KeyType.SortedSet && Count <= MaxInArrivalOrder
        ? new(_set.Codec, MemberWalk.ByArrival(_tree))
        : Forward(0, Count);

    private static Member MemberOf(MemberCodec codec, scoped in PageView page, byte* member) =>
        new(codec.NameOf(page, member), codec.ValueOf(page, MemberCodec.HeaderOf(page, member)));

    private Enumerator Walk(int first, int count, int step) =>
        count <= 0 ? default
        : _spilled is null ? new(_set.Codec, new(_set.Key, _tree, first, count, step))
        : new(null!, new(default(PageView), first, count, step), _spilled);

    private int RankOf(scoped in SortKey key)
    {
        if (Count == 0)
            return 0;
        var incarnations = _set.Codec.Incarnations;
        if (_tree == null)
        {
            var view = Record.Members(_set.Key);
            key.LowerBound(view, view.Start, view.End, incarnations, out _, out var live);
            return live;
        }
        var page = _tree->Find(key);
        page->Search(key, incarnations, out _);
        return PageTree.RankOf(page) + page->LiveBeforeHint;
    }

    /// <summary>A range of members.</summary>
    [StructLayout(LayoutKind.Auto)]
    public struct Enumerator
    {
        private readonly MemberCodec _codec;
        private readonly ISpilledMembers? _spilled;
        private MemberWalk _walk;

        internal Enumerator(MemberCodec codec, MemberWalk walk, ISpilledMembers? spilled = null) =>
            (_codec, _walk, _spilled) = (codec, walk, spilled);

        /// <summary>The current member.</summary>
        public readonly Member Current =>
            _spilled is null ? MemberOf(_codec, _walk.Page, _walk.Current) : _spilled.At(_walk.Rank);

        /// <summary>The current member's name, without the cost of unpacking its value.</summary>
        public readonly ReadOnlySpan<byte> Name =>
            _spilled is null ? _codec.NameOf(_walk.Page, _walk.Current) : _spilled.At(_walk.Rank).Name;

        /// <summary>The current member's value, without the cost of unpacking its name.</summary>
        public readonly ReadOnlySpan<byte> Value =>
            _spilled is null ? _codec.ValueOf(_walk.Page, _walk.Header) : _spilled.At(_walk.Rank).Value;

        /// <summary>The length of the current member's value, which this does not read if it is cold.</summary>
        public readonly int ValueLength => Stored.Length;

        internal readonly StoredValue Stored =>
            _spilled is null ? _codec.StoredOf(_walk.Page, _walk.Header) : new(Value);

        internal readonly Scratch Scratch => _codec.Scratch;

        internal readonly MemberHeader Header => _walk.Header;

        /// <summary>For <c>foreach</c>.</summary>
        public readonly Enumerator GetEnumerator() => this;

        /// <summary>Advances; false at the end.</summary>
        public bool MoveNext() => _spilled is null ? _walk.MoveNext() : _walk.MoveRank();
    }
}
