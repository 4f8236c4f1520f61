using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.DataTypes.Lists;

/// <summary>The commands on lists.</summary>
internal static class ListTable
{
    private static readonly CommandGroup Group = CommandGroup.Lists;
    private const CommandFlags Waiting = Write | Ordered | CommandFlags.Blocking;

    private static readonly KeyPositions SourceAndDestination = new(1, 2, 1);
    private static readonly KeyPositions KeysAndTimeout = new(1, -2, 1);

    public static CommandSpec[] Commands { get; } = [.. Pushes(), .. Pops(), .. Waits(), .. Reads(), .. Edits()];

    private static CommandSpec[] Pushes() =>
    [
        new(Group, "lpush", -3, Write | DenyOom | Fast | Ordered, OneKey, ListPushCommands.LeftPush)
        {
            KeyUses = [KeyUse.Adds],
            Syntax = "key element [element ...]",
            Summary = "Add elements to the head of a list",
            Complexity = "O(1) for each element",
        },
        new(Group, "rpush", -3, Write | DenyOom | Fast | Ordered, OneKey, ListPushCommands.RightPush)
        {
            KeyUses = [KeyUse.Adds],
            Syntax = "key element [element ...]",
            Summary = "Add elements to the tail of a list",
            Complexity = "O(1) for each element",
        },
        new(Group, "lpushx", -3, Write | DenyOom | Fast | Ordered, OneKey, ListPushCommands.LeftPushIfExists)
        {
            KeyUses = [KeyUse.Adds],
            Syntax = "key element [element ...]",
            Summary = "Add elements to the head of an existing list",
            Since = "2.2.0",
            Complexity = "O(1) for each element",
        },
        new(Group, "rpushx", -3, Write | DenyOom | Fast | Ordered, OneKey, ListPushCommands.RightPushIfExists)
        {
            KeyUses = [KeyUse.Adds],
            Syntax = "key element [element ...]",
            Summary = "Add elements to the tail of an existing list",
            Since = "2.2.0",
            Complexity = "O(1) for each element",
        },
        new(Group, "lmove", 5, Write | DenyOom | Ordered | ConstantTime, SourceAndDestination, ListPushCommands.Move)
        {
            Traits = CommandTraits.TakesElement,
            KeyUses = [KeyUse.Takes, KeyUse.Adds],
            Syntax = "source destination <LEFT | RIGHT> <LEFT | RIGHT>",
            Summary = "Move an element from an end of one list to an end of another",
            Since = "6.2.0",
        },
        new(Group, "rpoplpush", 3, Write | DenyOom | Ordered | ConstantTime, SourceAndDestination,
            ListPushCommands.RightPopLeftPush)
        {
            Traits = CommandTraits.TakesElement,
            KeyUses = [KeyUse.Takes, KeyUse.Adds],
            Syntax = "source destination",
            Summary = "Move the last element of one list to the head of another",
            Since = "1.2.0",
        },
    ];

    private static CommandSpec[] Pops() =>
    [
        new(Group, "lpop", -2, Write | Fast | Ordered, OneKey, ListPopCommands.LeftPop)
        {
            KeyUses = [KeyUse.Takes],
            Syntax = "key [count]",
            Summary = "Take elements from the head of a list",
            Complexity = "O(1) for each element",
        },
        new(Group, "rpop", -2, Write | Fast | Ordered, OneKey, ListPopCommands.RightPop)
        {
            KeyUses = [KeyUse.Takes],
            Syntax = "key [count]",
            Summary = "Take elements from the tail of a list",
            Complexity = "O(1) for each element",
        },
        new(Group, "lmpop", -4, Write | Ordered, NoKey, ListPopCommands.MultiPop)
        {
            KeyUses = [KeyUse.Takes],
            MovableKeys = static arguments => Counted(arguments, 1),
            Syntax = "numkeys key [key ...] <LEFT | RIGHT> [COUNT count]",
            Summary = "Take elements from the first list that has any",
            Since = "7.0.0",
            Complexity = "O(1) for each key and element",
        },
    ];

    private static CommandSpec[] Waits() =>
    [
        new(Group, "blpop", -3, Waiting, KeysAndTimeout, ListPopCommands.BlockingLeftPop)
        {
            KeyUses = [KeyUse.Takes],
            Syntax = "key [key ...] timeout",
            Summary = "Take the head of the first list that has one, or wait for it",
            Since = "2.0.0",
            Complexity = "O(1) for each key",
        },
        new(Group, "brpop", -3, Waiting, KeysAndTimeout, ListPopCommands.BlockingRightPop)
        {
            KeyUses = [KeyUse.Takes],
            Syntax = "key [key ...] timeout",
            Summary = "Take the tail of the first list that has one, or wait for it",
            Since = "2.0.0",
            Complexity = "O(1) for each key",
        },
        new(Group, "blmpop", -5, Waiting, NoKey, ListPopCommands.BlockingMultiPop)
        {
            KeyUses = [KeyUse.Takes],
            MovableKeys = static arguments => Counted(arguments, 2),
            Syntax = "timeout numkeys key [key ...] <LEFT | RIGHT> [COUNT count]",
            Summary = "Take elements from the first list that has any, or wait for them",
            Since = "7.0.0",
            Complexity = "O(1) for each key and element",
        },
        new(Group, "blmove", 6, Waiting | DenyOom | ConstantTime, SourceAndDestination, ListPushCommands.BlockingMove)
        {
            KeyUses = [KeyUse.Takes, KeyUse.Adds],
            Syntax = "source destination <LEFT | RIGHT> <LEFT | RIGHT> timeout",
            Summary = "Move an element from one list to another, or wait for one",
            Since = "6.2.0",
        },
        new(Group, "brpoplpush", 4, Waiting | DenyOom | ConstantTime, SourceAndDestination,
            ListPushCommands.BlockingRightPopLeftPush)
        {
            KeyUses = [KeyUse.Takes, KeyUse.Adds],
            Syntax = "source destination timeout",
            Summary = "Move the last element of one list to the head of another, or wait for one",
            Since = "2.2.0",
        },
    ];

    private static CommandSpec[] Reads() =>
    [
        new(Group, "llen", 2, ReadOnly | Fast | ConstantTime, OneKey, ListReadCommands.Length)
        {
            KeyUses = [KeyUse.Inspects],
            Syntax = "key",
            Summary = "Count the elements of a list",
        },
        new(Group, "lindex", 3, ReadOnly, OneKey, ListReadCommands.Index)
        {
            Syntax = "key index",
            Summary = "Get the element at an index of a list",
            Complexity = "O(log N)",
        },
        new(Group, "lrange", 4, ReadOnly, OneKey, ListReadCommands.Range)
        {
            Syntax = "key start stop",
            Summary = "Get the elements between two indices of a list",
            Complexity = "O(log N + M) for M elements returned",
        },
        new(Group, "lpos", -3, ReadOnly, OneKey, ListReadCommands.Position)
        {
            Syntax = "key element [RANK rank] [COUNT num-matches] [MAXLEN len]",
            Summary = "Find the indices of an element in a list",
            Since = "6.0.6",
            Complexity = "O(N)",
        },
    ];

    private static CommandSpec[] Edits() =>
    [
        new(Group, "lset", 4, Write | DenyOom | Ordered, OneKey, ListEditCommands.Set)
        {
            KeyUses = [KeyUse.Changes],
            Syntax = "key index element",
            Summary = "Change the element at an index of a list",
            Complexity = "O(log N)",
            Difference = "If the other side of a partition pops the element, the later of the two wins.",
        },
        new(Group, "linsert", 5, Write | DenyOom | Ordered, OneKey, ListEditCommands.Insert)
        {
            KeyUses = [KeyUse.Adds],
            Syntax = "key <BEFORE | AFTER> pivot element",
            Summary = "Add an element next to another in a list",
            Since = "2.2.0",
            Complexity = "O(N)",
        },
        new(Group, "lrem", 4, Write | Ordered, OneKey, ListEditCommands.Remove)
        {
            KeyUses = [KeyUse.Shrinks],
            Syntax = "key count element",
            Summary = "Remove the elements of a list that equal a value",
            Complexity = "O(N)",
        },
        new(Group, "ltrim", 4, Write | Ordered, OneKey, ListEditCommands.Trim)
        {
            KeyUses = [KeyUse.Shrinks],
            Syntax = "key start stop",
            Summary = "Keep only the elements between two indices of a list",
            Complexity = "O(1) for each element removed",
            Difference = "A range that is empty in any list, such as `1 0`, is a `DEL`, also in a partition.",
        },
    ];
}
