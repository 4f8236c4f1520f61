using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.DataTypes.Sets;

/// <summary>The commands on sets.</summary>
internal static class SetTable
{
    private static readonly CommandGroup Group = CommandGroup.Sets;

    public static CommandSpec[] Commands { get; } = [.. OnNamedMembers(), .. OnOneSet(), .. OnSeveralSets()];

    private static CommandSpec[] OnNamedMembers() =>
    [
        new(Group, "sadd", -3, Write | DenyOom | Fast | Blind | Ordered, OneKey, SetCommands.Add)
        {
            KeyUses = [KeyUse.Adds],
            Difference = "Adding an existing member writes nothing, so it does not outlast a removal on the other side of a partition.",
            Syntax = "key member [member ...]",
            Summary = "Add members to a set",
            Complexity = "O(M log N) for M members named and a set of N.",
        },
        new(Group, "srem", -3, Write | Fast | Blind | Ordered, OneKey, SetCommands.Remove)
        {
            KeyUses = [KeyUse.Shrinks],
            Syntax = "key member [member ...]",
            Summary = "Remove members from a set",
            Complexity = "O(M log N) for M members named and a set of N.",
        },
        new(Group, "sismember", 3, ReadOnly | Fast | ConstantTime, OneKey, SetCommands.IsMember)
        {
            KeyUses = [KeyUse.Inspects],
            Syntax = "key member",
            Summary = "Test whether a set has a member",
        },
        new(Group, "smismember", -3, ReadOnly | Fast, OneKey, SetCommands.AreMembers)
        {
            Syntax = "key member [member ...]",
            Summary = "Test which of several members a set has",
            Since = "6.2.0",
            Complexity = "O(M) for M members named.",
        },
        new(Group, "smove", 4, Write | Fast | Ordered | ConstantTime, new(1, 2, 1), SetCommands.Move)
        {
            KeyUses = [KeyUse.Takes, KeyUse.Adds],
            Syntax = "source destination member",
            Summary = "Move a member to another set",
        },
    ];

    private static CommandSpec[] OnOneSet() =>
    [
        new(Group, "scard", 2, ReadOnly | Fast | ConstantTime, OneKey, SetCommands.Count)
        {
            KeyUses = [KeyUse.Inspects],
            Syntax = "key",
            Summary = "Count the members of a set",
        },
        new(Group, "smembers", 2, ReadOnly, OneKey, SetCommands.Members)
        {
            Syntax = "key",
            Summary = "List the members of a set",
            Complexity = "O(N) for a set of N.",
        },
        new(Group, "spop", -2, Write | Fast | Ordered, OneKey, SetCommands.Pop)
        {
            KeyUses = [KeyUse.Takes],
            Difference = "During a partition, both sides may pop the same member.",
            Syntax = "key [count]",
            Summary = "Remove and return random members of a set",
            Complexity = "O(M log N) for M members of a set of N.",
        },
        new(Group, "srandmember", -2, ReadOnly, OneKey, SetCommands.RandomMember)
        {
            Syntax = "key [count]",
            Summary = "Return random members of a set",
            Complexity = "O(M log N) for M members of a set of N.",
        },
        new(Group, "sscan", -3, ReadOnly | Routed, OneKey, SetCommands.Scan)
        {
            Reach = Reach.MemberCursor,
            Difference = "A set of up to 512 members and 4 MiB is one page.",
            Syntax = "key cursor [MATCH pattern] [COUNT count]",
            Summary = "List the members of a set page by page",
            Since = "2.8.0",
            Complexity = "O(log N + M) for a page of M members of a set of N.",
        },
    ];

    private static CommandSpec[] OnSeveralSets() =>
    [
        new(Group, "sinter", -2, ReadOnly, AllKeys, SetAlgebra.Intersect)
        {
            Syntax = "key [key ...]",
            Summary = "List the members that all sets have",
            Complexity = "O(N*K) for K sets of which the smallest has N members.",
        },
        new(Group, "sintercard", -3, ReadOnly, NoKey, SetAlgebra.CountIntersection)
        {
            MovableKeys = static arguments => Counted(arguments, 1),
            Syntax = "numkeys key [key ...] [LIMIT limit]",
            Summary = "Count the members that all sets have",
            Since = "7.0.0",
            Complexity = "O(N*K) for K sets of which the smallest has N members.",
        },
        new(Group, "sinterstore", -3, Write | DenyOom | Ordered, AllKeys, SetAlgebra.StoreIntersection)
        {
            KeyUses = [KeyUse.Changes, KeyUse.Reads],
            Syntax = "destination key [key ...]",
            Summary = "Store the members that all sets have",
            Complexity = "O(N*K) for K sets of which the smallest has N members.",
        },
        new(Group, "sunion", -2, ReadOnly, AllKeys, SetAlgebra.Unite)
        {
            Syntax = "key [key ...]",
            Summary = "List the members that any of the sets has",
            Complexity = "O(N) for N members in all sets.",
        },
        new(Group, "sunionstore", -3, Write | DenyOom | Ordered, AllKeys, SetAlgebra.StoreUnion)
        {
            KeyUses = [KeyUse.Replaces, KeyUse.Reads],
            Syntax = "destination key [key ...]",
            Summary = "Store the members that any of the sets has",
            Complexity = "O(N) for N members in all sets.",
        },
        new(Group, "sdiff", -2, ReadOnly, AllKeys, SetAlgebra.Subtract)
        {
            Syntax = "key [key ...]",
            Summary = "List the members that only the first set has",
            Complexity = "O(N) for N members in all sets.",
        },
        new(Group, "sdiffstore", -3, Write | DenyOom | Ordered, AllKeys, SetAlgebra.StoreDifference)
        {
            KeyUses = [KeyUse.Replaces, KeyUse.Reads],
            Syntax = "destination key [key ...]",
            Summary = "Store the members that only the first set has",
            Complexity = "O(N) for N members in all sets.",
        },
    ];
}
