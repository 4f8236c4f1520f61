using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.DataTypes.Sorting;

/// <summary>SORT and SORT_RO.</summary>
internal static class SortTable
{
    private static readonly CommandGroup Group = CommandGroup.Generic;
    private const string Complexity = "O(N log N) for N elements.";

    private const string Syntax =
        "key [BY pattern] [LIMIT offset count] [GET pattern [GET pattern ...]] [ASC | DESC] [ALPHA]";

    public static CommandSpec[] Commands { get; } =
    [
        new(Group, "sort", -2, Write | DenyOom | Ordered, OneKey, SortCommand.Run)
        {
            Traits = CommandTraits.ReadsByPattern,
            ValueUse = ValueUse.Unnamed,
            KeyUses = [KeyUse.Reads, KeyUse.Reads, KeyUse.Replaces],
            Categories = ["set", "sortedset", "list", "dangerous"],
            MovableKeys = SortOptions.FindDestination,
            Difference = "ALPHA compares bytes, whatever the locale. With GET, STORE is limited to `kv.limits.reply`.",
            Syntax = Syntax + " [STORE destination]",
            Summary = "Sort the elements of a list, set or sorted set, and return or store them",
            Complexity = Complexity,
        },
        new(Group, "sort_ro", -2, ReadOnly, OneKey, SortCommand.Run)
        {
            Traits = CommandTraits.ReadsByPattern | CommandTraits.ReadsOnLeader,
            ValueUse = ValueUse.Unnamed,
            KeyUses = [KeyUse.Reads, KeyUse.Reads],
            Categories = ["set", "sortedset", "list", "dangerous"],
            Difference = "ALPHA compares bytes, whatever the locale.",
            Syntax = Syntax,
            Summary = "Return the elements of a list, set or sorted set, sorted",
            Since = "7.0.0",
            Complexity = Complexity,
        },
    ];
}
