using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.DataTypes.SortedSets;

/// <content>The commands on ranges and on several sorted sets.</content>
internal static partial class SortedSetTable
{
    private const string Ranged = "O(log N + M) where M is the number of members returned";
    private const string Combined = "O(N + M log M) where N is the size of all inputs, and M that of the result";
    private const string Weighting = "[WEIGHTS weight [weight ...]] [AGGREGATE <SUM | MIN | MAX | COUNT>]";

    private static CommandSpec[] Ranges() =>
    [
        new(Group, "zrange", -4, ReadOnly | CountsKeys, OneKey, RangeCommands.Range)
        {
            Syntax = "key start stop [BYSCORE | BYLEX] [REV] [LIMIT offset count] [WITHSCORES]",
            Summary = "Get a range of members by rank, score or name",
            Since = "1.2.0",
            Complexity = Ranged,
        },
        new(Group, "zrevrange", -4, ReadOnly | CountsKeys, OneKey,
            RangeCommands.RangeBy(RangeKind.Rank, isReverse: true))
        {
            Syntax = "key start stop [WITHSCORES]",
            Summary = "Get a range of members by rank, highest first",
            Since = "1.2.0",
            Complexity = Ranged,
        },
        new(Group, "zrangebyscore", -4, ReadOnly | CountsKeys, OneKey,
            RangeCommands.RangeBy(RangeKind.Score, isReverse: false))
        {
            Syntax = "key min max [WITHSCORES] [LIMIT offset count]",
            Summary = "Get the members between two scores",
            Since = "1.0.5",
            Complexity = Ranged,
        },
        new(Group, "zrevrangebyscore", -4, ReadOnly | CountsKeys, OneKey,
            RangeCommands.RangeBy(RangeKind.Score, isReverse: true))
        {
            Syntax = "key max min [WITHSCORES] [LIMIT offset count]",
            Summary = "Get the members between two scores, highest first",
            Since = "2.2.0",
            Complexity = Ranged,
        },
        new(Group, "zrangebylex", -4, ReadOnly | CountsKeys, OneKey,
            RangeCommands.RangeBy(RangeKind.Name, isReverse: false))
        {
            Syntax = "key min max [LIMIT offset count]",
            Summary = "Get the members between two names, if all scores are equal",
            Since = "2.8.9",
            Complexity = Ranged,
        },
        new(Group, "zrevrangebylex", -4, ReadOnly | CountsKeys, OneKey,
            RangeCommands.RangeBy(RangeKind.Name, isReverse: true))
        {
            Syntax = "key max min [LIMIT offset count]",
            Summary = "Get the members between two names, last first, if all scores are equal",
            Since = "2.8.9",
            Complexity = Ranged,
        },
        new(Group, "zrangestore", -5, Grows, new(1, 2, 1), RangeCommands.Store)
        {
            KeyUses = [KeyUse.Replaces, KeyUse.Reads],
            Syntax = "destination source min max [BYSCORE | BYLEX] [REV] [LIMIT offset count]",
            Summary = "Store a range of members in another key",
            Since = "6.2.0",
            Complexity = PerMember,
        },
    ];

    private static CommandSpec[] CountsAndRemovals() =>
    [
        new(Group, "zcount", 4, ReadOnly | Fast, OneKey, RangeCommands.CountBy(RangeKind.Score))
        {
            Syntax = "key min max",
            Summary = "Count the members between two scores",
            Since = "2.0.0",
            Complexity = Logarithmic,
        },
        new(Group, "zlexcount", 4, ReadOnly | Fast, OneKey, RangeCommands.CountBy(RangeKind.Name))
        {
            Syntax = "key min max",
            Summary = "Count the members between two names, if all scores are equal",
            Since = "2.8.9",
            Complexity = Logarithmic,
        },
        new(Group, "zremrangebyrank", 4, Shrinks, OneKey, RangeCommands.RemoveBy(RangeKind.Rank))
        {
            KeyUses = [KeyUse.Shrinks],
            Syntax = "key start stop",
            Summary = "Remove the members between two ranks",
            Since = "2.0.0",
            Complexity = PerMember,
        },
        new(Group, "zremrangebyscore", 4, Shrinks, OneKey, RangeCommands.RemoveBy(RangeKind.Score))
        {
            KeyUses = [KeyUse.Shrinks],
            Syntax = "key min max",
            Summary = "Remove the members between two scores",
            Since = "1.2.0",
            Complexity = PerMember,
        },
        new(Group, "zremrangebylex", 4, Shrinks, OneKey, RangeCommands.RemoveBy(RangeKind.Name))
        {
            KeyUses = [KeyUse.Shrinks],
            Syntax = "key min max",
            Summary = "Remove the members between two names, if all scores are equal",
            Since = "2.8.9",
            Complexity = PerMember,
        },
    ];

    private static CommandSpec[] Combinations() =>
    [
        new(Group, "zunion", -3, ReadOnly, NoKey, CombineCommands.List(SetOperation.Union))
        {
            MovableKeys = static arguments => Counted(arguments, 1),
            Syntax = $"numkeys key [key ...] {Weighting} [WITHSCORES]",
            Summary = "Get the union of sorted sets",
            Since = "6.2.0",
            Complexity = Combined,
        },
        new(Group, "zunionstore", -4, Grows, OneKey, CombineCommands.Store(SetOperation.Union))
        {
            KeyUses = [KeyUse.Replaces, KeyUse.Reads],
            MovableKeys = static arguments => Counted(arguments, 2),
            Syntax = $"destination numkeys key [key ...] {Weighting}",
            Summary = "Store the union of sorted sets in a key",
            Since = "2.0.0",
            Complexity = Combined,
        },
        new(Group, "zinter", -3, ReadOnly, NoKey, CombineCommands.List(SetOperation.Intersection))
        {
            MovableKeys = static arguments => Counted(arguments, 1),
            Syntax = $"numkeys key [key ...] {Weighting} [WITHSCORES]",
            Summary = "Get the intersection of sorted sets",
            Since = "6.2.0",
            Complexity = Combined,
        },
        new(Group, "zinterstore", -4, Grows, OneKey, CombineCommands.Store(SetOperation.Intersection))
        {
            KeyUses = [KeyUse.Replaces, KeyUse.Reads],
            MovableKeys = static arguments => Counted(arguments, 2),
            Syntax = $"destination numkeys key [key ...] {Weighting}",
            Summary = "Store the intersection of sorted sets in a key",
            Since = "2.0.0",
            Complexity = Combined,
        },
        new(Group, "zdiff", -3, ReadOnly, NoKey, CombineCommands.List(SetOperation.Difference))
        {
            MovableKeys = static arguments => Counted(arguments, 1),
            Syntax = "numkeys key [key ...] [WITHSCORES]",
            Summary = "Get the difference of sorted sets",
            Since = "6.2.0",
            Complexity = Combined,
        },
        new(Group, "zdiffstore", -4, Grows, OneKey, CombineCommands.Store(SetOperation.Difference))
        {
            KeyUses = [KeyUse.Replaces, KeyUse.Reads],
            MovableKeys = static arguments => Counted(arguments, 2),
            Syntax = "destination numkeys key [key ...]",
            Summary = "Store the difference of sorted sets in a key",
            Since = "6.2.0",
            Complexity = Combined,
        },
        new(Group, "zintercard", -3, ReadOnly, NoKey, CombineCommands.CountIntersection)
        {
            MovableKeys = static arguments => Counted(arguments, 1),
            Syntax = "numkeys key [key ...] [LIMIT limit]",
            Summary = "Count the members that sorted sets have in common",
            Since = "7.0.0",
            Complexity = "O(N) where N is the size of all inputs",
        },
    ];
}
