using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.DataTypes.SortedSets;

/// <summary>The commands on sorted sets.</summary>
internal static partial class SortedSetTable
{
    private static readonly CommandGroup Group = CommandGroup.SortedSets;
    private const string Logarithmic = "O(log N)";
    private const string PerMember = "O(log N) for each member";

    private const CommandFlags Grows = Write | DenyOom | Ordered;
    private const CommandFlags Shrinks = Write | Ordered;
    private const CommandFlags Waits = Shrinks | CommandFlags.Blocking;

    public static CommandSpec[] Commands { get; } =
        [.. OnMembers(), .. OnWholes(), .. Pops(), .. Ranges(), .. CountsAndRemovals(), .. Combinations()];

    private static CommandSpec[] OnMembers() =>
    [
        new(Group, "zadd", -4, Grows | Fast | Blind, OneKey, AddCommand.Add)
        {
            KeyUses = [KeyUse.Changes],
            IsConditional = AddCommand.IsConditional,
            Difference = "A score of -0 is stored as 0, as Redis does only in small sorted sets.",
            Syntax = "key [NX | XX] [GT | LT] [CH] [INCR] score member [score member ...]",
            Summary = "Add members to a sorted set, or change their scores",
            Since = "1.2.0",
            Complexity = PerMember,
        },
        new(Group, "zincrby", 4, Grows | Fast, OneKey, AddCommand.IncrementBy)
        {
            Syntax = "key increment member",
            Summary = "Add a number to a member's score",
            Since = "1.2.0",
            Complexity = Logarithmic,
        },
        new(Group, "zrem", -3, Shrinks | Fast | Blind, OneKey, MemberCommands.Remove)
        {
            KeyUses = [KeyUse.Shrinks],
            Syntax = "key member [member ...]",
            Summary = "Remove members from a sorted set",
            Since = "1.2.0",
            Complexity = PerMember,
        },
        new(Group, "zscore", 3, ReadOnly | Fast | CountsKeys | ConstantTime, OneKey, MemberCommands.GetScore)
        {
            Syntax = "key member",
            Summary = "Get the score of a member",
            Since = "1.2.0",
        },
        new(Group, "zmscore", -3, ReadOnly | Fast, OneKey, MemberCommands.GetScores)
        {
            Syntax = "key member [member ...]",
            Summary = "Get the scores of several members",
            Since = "6.2.0",
            Complexity = "O(1) for each member",
        },
        new(Group, "zrank", -3, ReadOnly | Fast, OneKey, MemberCommands.Rank)
        {
            Syntax = "key member [WITHSCORE]",
            Summary = "Get a member's rank, counted from the lowest score",
            Since = "2.0.0",
            Complexity = Logarithmic,
        },
        new(Group, "zrevrank", -3, ReadOnly | Fast, OneKey, MemberCommands.ReverseRank)
        {
            Syntax = "key member [WITHSCORE]",
            Summary = "Get a member's rank, counted from the highest score",
            Since = "2.0.0",
            Complexity = Logarithmic,
        },
    ];

    private static CommandSpec[] OnWholes() =>
    [
        new(Group, "zcard", 2, ReadOnly | Fast | ConstantTime, OneKey, MemberCommands.Length)
        {
            KeyUses = [KeyUse.Inspects],
            Syntax = "key",
            Summary = "Count the members of a sorted set",
            Since = "1.2.0",
        },
        new(Group, "zrandmember", -2, ReadOnly, OneKey, WalkCommands.RandomMember)
        {
            Syntax = "key [count [WITHSCORES]]",
            Summary = "Get random members of a sorted set",
            Since = "6.2.0",
            Complexity = PerMember,
        },
        new(Group, "zscan", -3, ReadOnly | Routed, OneKey, WalkCommands.Scan)
        {
            Reach = Reach.MemberCursor,
            Syntax = "key cursor [MATCH pattern] [COUNT count] [NOSCORES]",
            Summary = "Iterate over the members of a sorted set and their scores",
            Since = "2.8.0",
            Complexity = Ranged,
        },
    ];

    private static CommandSpec[] Pops() =>
    [
        new(Group, "zpopmin", -2, Shrinks | Fast, OneKey, PopCommands.Pop(highest: false))
        {
            KeyUses = [KeyUse.Takes],
            Syntax = "key [count]",
            Summary = "Remove and get the members with the lowest scores",
            Since = "5.0.0",
            Complexity = PerMember,
        },
        new(Group, "zpopmax", -2, Shrinks | Fast, OneKey, PopCommands.Pop(highest: true))
        {
            KeyUses = [KeyUse.Takes],
            Syntax = "key [count]",
            Summary = "Remove and get the members with the highest scores",
            Since = "5.0.0",
            Complexity = PerMember,
        },
        new(Group, "zmpop", -4, Shrinks, NoKey, PopCommands.PopFirst)
        {
            KeyUses = [KeyUse.Takes],
            MovableKeys = static arguments => Counted(arguments, 1),
            Syntax = "numkeys key [key ...] <MIN | MAX> [COUNT count]",
            Summary = "Remove and get members of the first sorted set that has any",
            Since = "7.0.0",
            Complexity = PerMember,
        },
        new(Group, "bzpopmin", -3, Waits | Fast, new(1, -2, 1), PopCommands.BlockingPop(highest: false))
        {
            KeyUses = [KeyUse.Takes],
            Syntax = "key [key ...] timeout",
            Summary = "Remove and get the member with the lowest score, or wait for one",
            Since = "5.0.0",
            Complexity = Logarithmic,
        },
        new(Group, "bzpopmax", -3, Waits | Fast, new(1, -2, 1), PopCommands.BlockingPop(highest: true))
        {
            KeyUses = [KeyUse.Takes],
            Syntax = "key [key ...] timeout",
            Summary = "Remove and get the member with the highest score, or wait for one",
            Since = "5.0.0",
            Complexity = Logarithmic,
        },
        new(Group, "bzmpop", -5, Waits, NoKey, PopCommands.BlockingPopFirst)
        {
            KeyUses = [KeyUse.Takes],
            MovableKeys = static arguments => Counted(arguments, 2),
            Syntax = "timeout numkeys key [key ...] <MIN | MAX> [COUNT count]",
            Summary = "Remove and get members of the first sorted set that has any, or wait for one",
            Since = "7.0.0",
            Complexity = PerMember,
        },
    ];
}
