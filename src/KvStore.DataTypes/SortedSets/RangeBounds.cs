using System.Buffers.Binary;
using KvStore.Commands.Execution;
using KvStore.Commands.Values;
using KvStore.Core.Storage;

namespace KvStore.DataTypes.SortedSets;

/// <summary>The unit of a range's bounds.</summary>
internal enum RangeKind
{
    Rank,
    Score,
    Name,
}

/// <summary>
/// The two bounds of a range, as clients write them:
/// <code>
/// rank  = integer                         inclusive; negative counts from the end
/// score = [ "(" ] number                  "(" excludes the bound
/// name  = "-" | "+" | "[" name | "(" name
/// </code>
/// </summary>
internal ref struct RangeBounds
{
    private RangeKind _kind;
    private bool _isReverse;
    private long _start;
    private long _stop;

    // The first score in the range and the first one after it, as Score.OrderOf gives them.
    private ulong _lowScore;
    private ulong _endScore;

    private ReadOnlySpan<byte> _min;
    private ReadOnlySpan<byte> _max;

    /// <summary>Reads two arguments, or replies with an error and returns false.</summary>
    /// <param name="context">The command.</param>
    /// <param name="index">The first of the two.</param>
    /// <param name="kind">Their unit.</param>
    /// <param name="isReverse">Whether ranks count from the top, and other bounds have the maximum first.</param>
    /// <param name="bounds">The result.</param>
    public static bool TryRead(
        scoped ref CommandContext context, int index, RangeKind kind, bool isReverse, out RangeBounds bounds)
    {
        bounds = new RangeBounds { _kind = kind, _isReverse = isReverse };
        if (kind == RangeKind.Rank)
            return context.TryInteger(index, out bounds._start) && context.TryInteger(index + 1, out bounds._stop);
        bounds._min = context[isReverse ? index + 1 : index];
        bounds._max = context[isReverse ? index : index + 1];
        var isValid = kind == RangeKind.Name
            ? IsNameBound(bounds._min) && IsNameBound(bounds._max)
            : TryParseScore(bounds._min, isMax: false, out bounds._lowScore)
                && TryParseScore(bounds._max, isMax: true, out bounds._endScore);
        if (!isValid)
        {
            context.Reply.Error(kind == RangeKind.Name
                ? "ERR min or max not valid string range item"u8
                : "ERR min or max is not a float"u8);
        }
        return isValid;
    }

    /// <summary>Finds the members within the bounds, in O(log n).</summary>
    public readonly RankRange Resolve(MemberList members)
    {
        if (members.Count == 0)
            return default;
        if (_kind == RangeKind.Rank)
        {
            var start = _start < 0 ? Math.Max(_start + members.Count, 0) : _start;
            var stop = _stop < 0 ? _stop + members.Count : Math.Min(_stop, members.Count - 1);
            return start > stop ? default : new RankRange(0, members.Count, _isReverse).Slice(start, stop - start + 1);
        }
        var (first, end) = _kind == RangeKind.Score
            ? (RankOfScore(members, _lowScore), RankOfScore(members, _endScore))
            : (RankOfName(members, _min, isMax: false), RankOfName(members, _max, isMax: true));
        return new(first, Math.Max(end - first, 0), _isReverse);
    }

    private static bool TryParseScore(ReadOnlySpan<byte> bound, bool isMax, out ulong order)
    {
        var isExclusive = bound is [(byte)'(', ..];
        var isValid = DoubleText.TryParseBound(isExclusive ? bound[1..] : bound, out var score);
        order = Score.OrderOf(score) + (isExclusive == isMax ? 0UL : 1UL);
        return isValid;
    }

    // Redis reads "-" and "+" as C strings, so they may be followed by a NUL and anything.
    private static bool IsNameBound(ReadOnlySpan<byte> bound) =>
        bound is [(byte)'[' or (byte)'(', ..] or [(byte)'-' or (byte)'+'] or [(byte)'-' or (byte)'+', 0, ..];

    private static int RankOfScore(MemberList members, ulong order)
    {
        Span<byte> value = stackalloc byte[Score.Size];
        BinaryPrimitives.WriteUInt64BigEndian(value, order);
        return members.LowerBound(value, []);
    }

    private static int RankOfName(MemberList members, ReadOnlySpan<byte> bound, bool isMax)
    {
        if (bound[0] is (byte)'-' or (byte)'+')
            return bound[0] == '-' ? 0 : members.Count;
        var name = bound[1..];
        var score = members[0].Value;
        var rank = score.SequenceEqual(members[members.Count - 1].Value)
            ? members.LowerBound(score, name)
            : SearchNames(members, name);
        var isAfterName = (bound[0] == '(') != isMax;
        return isAfterName && rank < members.Count && members[rank].Name.SequenceEqual(name) ? rank + 1 : rank;
    }

    // With different scores Redis leaves the result unspecified, but it is right if the names ascend with the scores.
    private static int SearchNames(MemberList members, ReadOnlySpan<byte> name)
    {
        var (low, high) = (0, members.Count);
        while (low < high)
        {
            var middle = low + ((high - low) / 2);
            (low, high) = members[middle].Name.SequenceCompareTo(name) < 0 ? (middle + 1, high) : (low, middle);
        }
        return low;
    }
}
