using KvStore.Commands.Execution;
using KvStore.Commands.Families.Scripts;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.Commands.Families.Functions;

/// <summary>The commands about functions, of which there are none: enough for clients that make sure of that.</summary>
internal static class FunctionTable
{
    private const string Group = "scripting";

    public static CommandSpec[] Commands { get; } =
    [
        new(Group, "function", -2, None, NoKey, ContainerCommands.Container)
        {
            Summary = "A container for function commands",
            Since = "7.0.0",
            Complexity = "Depends on subcommand.",
            Difference = "There are no libraries, and none can be loaded.",
            Subcommands = Subcommands(),
        },
    ];

    private static CommandSpec[] Subcommands() =>
    [
        new(Group, "function|delete", 3, Write | NoScript, NoKey, FunctionCommands.Delete)
        {
            Syntax = "library-name",
            Summary = "Delete a function by name",
            Since = "7.0.0",
        },
        new(Group, "function|dump", 2, NoScript, NoKey, FunctionCommands.Dump)
        {
            Summary = "Dump all functions into a serialized binary payload",
            Since = "7.0.0",
        },
        new(Group, "function|flush", -2, Write | NoScript, NoKey, FunctionCommands.Flush)
        {
            Syntax = "[ASYNC | SYNC]",
            Summary = "Deleting all functions",
            Since = "7.0.0",
        },
        new(Group, "function|kill", 2, NoScript | AllowBusy, NoKey, ScriptCommands.Kill)
        {
            Summary = "Kill the function currently in execution",
            Since = "7.0.0",
        },
        new(Group, "function|list", -2, NoScript, NoKey, FunctionCommands.List)
        {
            Syntax = "[LIBRARYNAME library-name-pattern] [WITHCODE]",
            Summary = "List information about all the functions",
            Since = "7.0.0",
        },
        new(Group, "function|stats", 2, NoScript | AllowBusy, NoKey, FunctionCommands.Stats)
        {
            Summary = "Return information about the function currently running",
            Since = "7.0.0",
        },
        ContainerCommands.HelpOf(Group, "function", "7.0.0"),
    ];
}
