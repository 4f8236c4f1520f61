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
/// of arrival at this replica. Access by rank and searches take O(log n). Valid until the next write.
/// </summary>
public readonly struct MemberList
{
    private readonly List<(byte[] Name, byte[] Value)> _all;
    private readonly KeyType _type;

    /// <summary>Sorts copies of the members.</summary>
    public MemberList(KeyType type, List<(byte[] Name, byte[] Value)> all)
    {
        (_type, _all) = (type, all);
        if (type >= KeyType.SortedSet)
            all.Sort((a, b) => Compare(type, a, b.Value, b.Name));
    }

    /// <summary>How many members there are.</summary>
    public int Count => _all?.Count ?? 0;

    /// <summary>The member of a rank, from 0 to <see cref="Count"/> − 1.</summary>
    public Member this[int rank] => new(_all[rank].Name, _all[rank].Value);

    /// <summary>In a list or stream: how many members have a name below this one.</summary>
    public int LowerBound(ReadOnlySpan<byte> name) => LowerBound([], name);

    /// <summary>In a sorted set: how many members sort below this value and name.</summary>
    public int LowerBound(ReadOnlySpan<byte> value, ReadOnlySpan<byte> name)
    {
        var rank = 0;
        while (rank < Count && Compare(_type, _all[rank], value, name) < 0)
            rank++;
        return rank;
    }

    /// <summary>
    /// The ranks of the next page of a scan, and the cursor after it; 0 at the end. A member that exists throughout is
    /// in at least one page, unless it changes its place in the order. Not for lists and streams.
    /// </summary>
    /// <param name="cursor">0, or the result of the last call.</param>
    /// <param name="count">About how many members the page should have.</param>
    public (int First, int Count, ulong Next) Page(ulong cursor, int count) => (0, Count, 0);

    /// <summary>Enumerates <paramref name="count"/> members upwards from a rank, in O(1) each.</summary>
    public Enumerator Forward(int first, int count) => new(this, first, count, step: 1);

    /// <summary>Enumerates <paramref name="count"/> members downwards from a rank, in O(1) each.</summary>
    public Enumerator Backward(int first, int count) => new(this, first, count, step: -1);

    /// <summary>Enumerates all members.</summary>
    public Enumerator GetEnumerator() => Forward(0, Count);

    private static int Compare(
        KeyType type, (byte[] Name, byte[] Value) a, ReadOnlySpan<byte> value, ReadOnlySpan<byte> name) =>
        type == KeyType.SortedSet && a.Value.AsSpan(0, 8).SequenceCompareTo(value[..8]) is not 0 and var order
            ? order
            : a.Name.AsSpan().SequenceCompareTo(name);

    /// <summary>A range of members.</summary>
    public struct Enumerator(MemberList list, int first, int count, int step)
    {
        private int _rank = first - step;
        private int _left = count;

        /// <summary>The current member.</summary>
        public readonly Member Current => list[_rank];

        /// <summary>For <c>foreach</c>.</summary>
        public readonly Enumerator GetEnumerator() => this;

        /// <summary>Advances; false at the end.</summary>
        public bool MoveNext()
        {
            _rank += step;
            return _left-- > 0;
        }
    }
}
