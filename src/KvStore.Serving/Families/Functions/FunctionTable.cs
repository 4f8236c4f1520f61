using KvStore.Commands.Execution;
using KvStore.Serving.Families.Scripts;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.Serving.Families.Functions;

/// <summary>The commands that store function libraries and call their functions.</summary>
internal static class FunctionTable
{
    private static readonly CommandGroup Group = CommandGroup.Scripting;
    private const string CallSyntax = "function numkeys [key [key ...]] [arg [arg ...]]";
    private const string DependsOnFunction = "Depends on the function that is executed.";
    private const string AllCode = "O(N) where N is the size of all libraries";

    private const CommandFlags Changes = Write | NoScript;

    public static CommandSpec[] Commands { get; } =
    [
        new(Group, "fcall", -3, NoScript | Stale, NoKey, EvalCommands.Call)
        {
            Script = ScriptSource.Function,
            ExecutesOthers = true,
            Syntax = CallSyntax,
            Summary = "Call a function of a library",
            Since = "7.0.0",
            Complexity = DependsOnFunction,
        },
        new(Group, "fcall_ro", -3, NoScript | Stale | ReadOnly, NoKey, EvalCommands.CallReadOnly)
        {
            Script = ScriptSource.Function,
            Syntax = CallSyntax,
            Summary = "Call a function that has the flag no-writes",
            Since = "7.0.0",
            Complexity = DependsOnFunction,
        },
        new(Group, "function", -2, None, NoKey, ContainerCommands.Container)
        {
            Summary = "A container for function commands",
            Since = "7.0.0",
            Complexity = "Depends on subcommand.",
            Difference = "Libraries are [cluster-wide](differences.md#functions).",
            Subcommands = Subcommands(),
        },
    ];

    private static CommandSpec[] Subcommands() =>
    [
        new(Group, "function|delete", 3, Changes, NoKey, FunctionCommands.Delete)
        {
            Reach = Reach.Catalog,
            Syntax = "library-name",
            Summary = "Delete a library and its functions",
            Since = "7.0.0",
        },
        new(Group, "function|dump", 2, NoScript, NoKey, FunctionCommands.Dump)
        {
            Summary = "Dump all functions into a serialized binary payload",
            Since = "7.0.0",
        },
        new(Group, "function|flush", -2, Changes, NoKey, FunctionCommands.Flush)
        {
            Reach = Reach.Catalog,
            Syntax = "[ASYNC | SYNC]",
            Summary = "Deleting all functions",
            Since = "7.0.0",
        },
        new(Group, "function|kill", 2, NoScript | AllowBusy, NoKey, ScriptCommands.Kill)
        {
            Difference = "Works through any node, and undoes the writes.",
            Summary = "Kill the function currently in execution",
            Since = "7.0.0",
        },
        new(Group, "function|list", -2, NoScript, NoKey, FunctionReports.List)
        {
            Syntax = "[LIBRARYNAME library-name-pattern] [WITHCODE]",
            Summary = "List information about all the functions",
            Since = "7.0.0",
        },
        new(Group, "function|load", -3, Changes | DenyOom, NoKey, FunctionCommands.Load)
        {
            Reach = Reach.Catalog,
            Syntax = "[REPLACE] function-code",
            Summary = "Store a library on all nodes",
            Since = "7.0.0",
            Complexity = AllCode,
        },
        new(Group, "function|restore", -3, Changes | DenyOom, NoKey, FunctionCommands.Restore)
        {
            Reach = Reach.Catalog,
            Syntax = "serialized-value [FLUSH | APPEND | REPLACE]",
            Summary = "Store the libraries of a FUNCTION DUMP",
            Since = "7.0.0",
            Complexity = AllCode,
        },
        new(Group, "function|stats", 2, NoScript | AllowBusy, NoKey, FunctionReports.Stats)
        {
            Summary = "Return information about the function currently running",
            Since = "7.0.0",
        },
        ContainerCommands.HelpOf(Group, "function", "7.0.0"),
    ];
}
