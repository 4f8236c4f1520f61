using KvStore.Core.Storage;

namespace KvStore.Commands.Execution.Slices;

/// <summary>
/// Consecutive members of a list, sorted set or stream that are taken from one end. The bounds are members and not
/// ranks, so they stay valid when the collection changes.
/// </summary>
internal sealed class MemberRange
{
    private readonly bool _isDescending;
    private readonly byte[]? _value;
    private Bound _lowest;
    private Bound _highest;
    private long _left;

    /// <summary>All members in a range of ranks, which may be empty.</summary>
    public MemberRange(in MemberList members, int first, int count, bool isDescending = false)
    {
        (_left, _isDescending) = (count, isDescending);
        if (count > 0)
            (_lowest, _highest) = (Bound.At(members, first), Bound.At(members, first + count - 1));
    }

    /// <summary>Up to <paramref name="limit"/> members with this value, in a range of ranks.</summary>
    public MemberRange(in MemberList members, int first, int count, bool isDescending, byte[] value, long limit)
        : this(members, first, count, isDescending) => (_value, _left) = (value, Math.Min(limit, count));

    /// <summary>Takes names until the list has <paramref name="max"/>. False if the range has more.</summary>
    public bool TakeInto(List<byte[]> names, int max, in MemberList members)
    {
        if (_left == 0 || members.Count == 0)
            return true;
        var first = _lowest.RankIn(members);
        var count = (_highest with { Name = [.. _highest.Name, 0] }).RankIn(members) - first;
        var (rank, step) = _isDescending ? (first + count, -1) : (first - 1, 1);
        foreach (var member in _isDescending ? members.Backward(rank - 1, count) : members.Forward(first, count))
        {
            rank += step;
            if (_value is not null && !member.Value.SequenceEqual(_value))
                continue;
            if (names.Count == max)
            {
                (_isDescending ? ref _highest : ref _lowest) = Bound.At(members, rank);
                return false;
            }
            names.Add(member.Name.ToArray());
            if (--_left == 0)
                break;
        }
        _left = 0;
        return true;
    }

    /// <summary>A place in the order of a collection. Only a sorted set has a score.</summary>
    private readonly record struct Bound(byte[]? Score, byte[] Name)
    {
        public static Bound At(in MemberList members, int rank) => new(
            members.Type == KeyType.SortedSet ? members[rank].Value.ToArray() : null, members[rank].Name.ToArray());

        public int RankIn(in MemberList members) =>
            Score is null ? members.LowerBound(Name) : members.LowerBound(Score, Name);
    }
}
