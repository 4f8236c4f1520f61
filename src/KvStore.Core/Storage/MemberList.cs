using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.Core.Memory;

namespace KvStore.Core.Storage;

/// <summary>A member of a collection. The spans are valid until the next write.</summary>
public readonly ref struct Member(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
{
    /// <summary>Its name within the collection.</summary>
    public ReadOnlySpan<byte> Name { get; } = name;

    /// <summary>Its value.</summary>
    public ReadOnlySpan<byte> Value { get; } = value;
}

/// <summary>
/// The members of one collection by rank, in the order of its <see cref="KeyType"/>; hashes and sets are in the order
/// of arrival at this replica. Access by rank and searches take O(log n). It points into the keyspace, and only
/// <see cref="Count"/> may be used after a write. The default value is empty.
/// </summary>
[StructLayout(LayoutKind.Auto)]
public readonly unsafe struct MemberList
{
    private readonly MemberSet* _set;
    private readonly CountedTree _values;

    internal MemberList(MemberSet* set, long expiresAtMs)
    {
        _set = set;
        (_values, Count, ExpiresAtMs) = (set->Values, set->Live, expiresAtMs);
    }

    /// <summary>How many members there are.</summary>
    public int Count { get; }

    /// <summary>When the collection expires, in Unix milliseconds; 0 for never.</summary>
    public long ExpiresAtMs { get; }

    /// <summary>The type of the collection; <see cref="KeyType.None"/> if it is empty.</summary>
    public KeyType Type => _set == null ? KeyType.None : _set->Type;

    /// <summary>The member of a rank, from 0 to <see cref="Count"/> − 1.</summary>
    public Member this[int rank] => MemberOf((Record*)_values[rank]);

    /// <summary>In a list or stream: how many members have a name below this one.</summary>
    public int LowerBound(scoped ReadOnlySpan<byte> name)
    {
        var probe = new MemberProbe(MemberOrder.Name, 0, name);
        return _values.LowerBound(ref probe);
    }

    /// <summary>In a sorted set: how many members sort below this value and name.</summary>
    public int LowerBound(scoped ReadOnlySpan<byte> value, scoped ReadOnlySpan<byte> name)
    {
        var probe = new MemberProbe(MemberOrder.Score, MemberProbe.ScoreOf(value), name);
        return _values.LowerBound(ref probe);
    }

    /// <summary>
    /// The next page of a scan of a hash, set or sorted set. Pages follow the order of arrival, so a member that exists
    /// throughout is in one of them, whatever happens to its value.
    /// </summary>
    /// <param name="cursor">0, or <paramref name="next"/> of the last call.</param>
    /// <param name="count">How many members the page should have, from 1.</param>
    /// <param name="next">The cursor after the page; 0 at the end.</param>
    public Enumerator Page(ulong cursor, int count, out ulong next)
    {
        next = 0;
        if (Count == 0 || (cursor == 0 && count >= Count))
            return GetEnumerator();
        // Downwards, so that a scan ends although members keep arriving.
        var arrivals = _set->Arrivals;
        var probe = new MemberProbe(MemberOrder.Sequence, cursor, []);
        var end = cursor == 0 ? Count : arrivals.LowerBound(ref probe);
        var first = Math.Max(end - Math.Max(count, 1), 0);
        // Sequence numbers repeat once they have wrapped around, and a page must not end between equal ones.
        while (first > 0 && Record.Sequence((Record*)arrivals[first - 1]) == Record.Sequence((Record*)arrivals[first]))
            first--;
        next = first == 0 ? 0 : Record.Sequence((Record*)arrivals[first]);
        return new(new(arrivals, first, end - first, step: 1));
    }

    /// <summary>Enumerates <paramref name="count"/> members upwards from a rank, in O(1) each.</summary>
    public Enumerator Forward(int first, int count) => new(new(_values, first, count, step: 1));

    /// <summary>Enumerates <paramref name="count"/> members downwards from a rank, in O(1) each.</summary>
    public Enumerator Backward(int first, int count) => new(new(_values, first, count, step: -1));

    /// <summary>Enumerates all members.</summary>
    public Enumerator GetEnumerator() => Forward(0, Count);

    private static Member MemberOf(Record* record) => new(Record.Key(record), Record.Value(record));

    /// <summary>A range of members.</summary>
    [StructLayout(LayoutKind.Auto)]
    public struct Enumerator
    {
        private MemberWalk _walk;

        internal Enumerator(MemberWalk walk) => _walk = walk;

        /// <summary>The current member.</summary>
        public readonly Member Current => MemberOf(_walk.Current);

        /// <summary>For <c>foreach</c>.</summary>
        public readonly Enumerator GetEnumerator() => this;

        /// <summary>Advances; false at the end.</summary>
        public bool MoveNext() => _walk.MoveNext();
    }
}

/// <summary>Walks over a range of an index, leaf by leaf. The index must not change meanwhile.</summary>
[StructLayout(LayoutKind.Auto)]
internal unsafe struct MemberWalk(CountedTree tree, int first, int count, int step)
{
    private int _rank = first - step;
    private int _left = count;
    private int _leftInLeaf;
    private nint* _at;

    public readonly Record* Current => (Record*)*_at;

    public static MemberWalk FromLast(CountedTree tree, int limit = int.MaxValue) =>
        new(tree, tree.Count - 1, Math.Min(tree.Count, limit), step: -1);

    public bool MoveNext()
    {
        if (_left <= 0)
            return false;
        _left--;
        _rank += step;
        if (_leftInLeaf-- > 0)
        {
            _at += step;
            return true;
        }
        var index = _rank;
        var leaf = tree.LeafAt(ref index);
        _at = (nint*)Unsafe.AsPointer(ref leaf[index]);
        _leftInLeaf = step > 0 ? leaf.Length - 1 - index : index;
        return true;
    }
}
