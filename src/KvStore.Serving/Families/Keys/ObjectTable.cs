using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.Serving.Families.Keys;

/// <summary>The commands on what a key is like inside.</summary>
internal static class ObjectTable
{
    private static readonly CommandGroup Group = CommandGroup.Generic;

    private static readonly KeyPositions SecondArgument = new(2, 2, 1);

    public static CommandSpec[] Commands { get; } =
    [
        new(Group, "object", -2, None, NoKey, ContainerCommands.Container)
        {
            Summary = "A container for object introspection commands",
            Since = "2.2.3",
            Complexity = "Depends on subcommand.",
            Subcommands = ObjectSubcommands(),
        },
    ];

    private static CommandSpec[] ObjectSubcommands() =>
    [
        new(Group, "object|encoding", 3, ReadOnly, SecondArgument, ObjectCommands.Encoding)
        {
            Traits = CommandTraits.ListsFields,
            ValueUse = ValueUse.All,
            KeyUses = [KeyUse.Inspects],
            Syntax = "key",
            Summary = "Inspect the internal encoding of a Redis object",
            Since = "2.2.3",
        },
        new(Group, "object|freq", 3, ReadOnly, SecondArgument, ObjectCommands.Frequency)
        {
            KeyUses = [KeyUse.Inspects],
            Syntax = "key",
            Summary = "Get the logarithmic access frequency counter of a Redis object",
            Since = "4.0.0",
        },
        new(Group, "object|idletime", 3, ReadOnly, SecondArgument, ObjectCommands.IdleTime)
        {
            KeyUses = [KeyUse.Inspects],
            Syntax = "key",
            Summary = "Get the time since a Redis object was last accessed",
            Since = "2.2.3",
        },
        new(Group, "object|refcount", 3, ReadOnly, SecondArgument, ObjectCommands.References)
        {
            KeyUses = [KeyUse.Inspects],
            Syntax = "key",
            Summary = "Get the number of references to the value of the key",
            Since = "2.2.3",
        },
        ContainerCommands.HelpOf(Group, "object", "6.2.0"),
    ];
}
