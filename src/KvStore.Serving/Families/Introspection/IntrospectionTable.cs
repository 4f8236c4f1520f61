using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.Serving.Families.Introspection;

/// <summary>The commands about the commands.</summary>
internal static class IntrospectionTable
{
    private static readonly CommandGroup Group = CommandGroup.Server;

    public static CommandSpec[] Commands { get; } =
    [
        new(Group, "command", -1, Always, NoKey, IntrospectionCommands.All)
        {
            Categories = ["connection"],
            Summary = "Get array of command details",
            Since = "2.8.13",
            Complexity = "O(N) where N is the total number of commands",
            Difference = "Lists the supported commands, including KvStore's own, without command tips.",
            Subcommands = Subcommands(),
        },
        new(CommandGroup.Connection, "help", -1, Always | NoScript | Extension, NoKey, HelpCommand.Help)
        {
            Syntax = "[topic [subcommand]]",
            Summary = "List common commands, or those of a group, or show the syntax of one",
            Complexity = "O(N) where N is the total number of commands",
        },
    ];

    private static CommandSpec[] Subcommands() =>
    [
        new(Group, "command|count", 2, Always, NoKey, IntrospectionCommands.CountAll)
        {
            Categories = ["connection"],
            Summary = "Return the total number of commands",
            Since = "2.8.13",
        },
        new(Group, "command|docs", -2, Always, NoKey, IntrospectionCommands.Docs)
        {
            Categories = ["connection"],
            Syntax = "[command [command ...]]",
            Summary = "Return documentation of commands",
            Since = "7.0.0",
            Complexity = "O(N) where N is the number of commands to look up",
            Difference = "Omits command history.",
        },
        new(Group, "command|getkeys", -3, Always, NoKey, IntrospectionCommands.GetKeys)
        {
            Categories = ["connection"],
            Syntax = "command [arg [arg ...]]",
            Summary = "Return the keys of a full command",
            Since = "2.8.13",
            Complexity = "O(N) where N is the number of arguments to the command",
        },
        new(Group, "command|getkeysandflags", -3, Always, NoKey, IntrospectionCommands.GetKeysAndFlags)
        {
            Categories = ["connection"],
            Syntax = "command [arg [arg ...]]",
            Summary = "Return the keys of a full command and their access flags",
            Since = "7.0.0",
            Complexity = "O(N) where N is the number of arguments to the command",
        },
        new(Group, "command|info", -2, Always, NoKey, IntrospectionCommands.Info)
        {
            Categories = ["connection"],
            Syntax = "[command [command ...]]",
            Summary = "Return details about commands",
            Since = "2.8.13",
            Complexity = "O(N) where N is the number of commands to look up",
        },
        new(Group, "command|list", -2, Always, NoKey, IntrospectionCommands.List)
        {
            Categories = ["connection"],
            Syntax = "[FILTERBY <MODULE module-name | ACLCAT category | PATTERN pattern>]",
            Summary = "Return a list of all commands",
            Since = "7.0.0",
            Complexity = "O(N) where N is the total number of commands",
        },
        ContainerCommands.HelpOf(Group, "command", "5.0.0")
            .With(categories: ["connection"]),
    ];
}
