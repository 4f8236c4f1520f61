using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.Serving.Families.Scripts;

/// <summary>The commands that run scripts, and keep them.</summary>
internal static class ScriptTable
{
    private static readonly CommandGroup Group = CommandGroup.Scripting;
    private const string EvalSyntax = "script numkeys [key [key ...]] [arg [arg ...]]";
    private const string EvalShaSyntax = "sha1 numkeys [key [key ...]] [arg [arg ...]]";
    private const string DependsOnScript = "Depends on the script that is executed.";

    public static CommandSpec[] Commands { get; } =
    [
        new(Group, "eval", -3, NoScript | Stale, NoKey, EvalCommands.Eval)
        {
            Script = ScriptSource.Text,
            ExecutesOthers = true,
            Syntax = EvalSyntax,
            Summary = "Execute a Lua script server side",
            Since = "2.6.0",
            Complexity = DependsOnScript,
        },
        new(Group, "eval_ro", -3, NoScript | Stale | ReadOnly, NoKey, EvalCommands.EvalReadOnly)
        {
            Script = ScriptSource.Text,
            Syntax = EvalSyntax,
            Summary = "Execute a read-only Lua script server side",
            Since = "7.0.0",
            Complexity = DependsOnScript,
        },
        new(Group, "evalsha", -3, NoScript | Stale, NoKey, EvalCommands.EvalSha)
        {
            Script = ScriptSource.Digest,
            ExecutesOthers = true,
            Syntax = EvalShaSyntax,
            Summary = "Execute a Lua script server side",
            Since = "2.6.0",
            Complexity = DependsOnScript,
        },
        new(Group, "evalsha_ro", -3, NoScript | Stale | ReadOnly, NoKey, EvalCommands.EvalShaReadOnly)
        {
            Script = ScriptSource.Digest,
            Syntax = EvalShaSyntax,
            Summary = "Execute a read-only Lua script server side",
            Since = "7.0.0",
            Complexity = DependsOnScript,
        },
        new(Group, "script", -2, None, NoKey, ContainerCommands.Container)
        {
            Summary = "A container for Lua scripts management commands",
            Since = "2.6.0",
            Complexity = "Depends on subcommand.",
            Subcommands = ScriptSubcommands(),
        },
    ];

    private static CommandSpec[] ScriptSubcommands() =>
    [
        new(Group, "script|load", 3, NoScript | Stale, NoKey, ScriptCommands.Load)
        {
            Difference = "Loads the script on all nodes, as EVAL does. Scripts of EVAL are evicted first.",
            Syntax = "script",
            Summary = "Load a script into the scripts cache without executing it",
            Since = "2.6.0",
            Complexity = "O(N) with N being the length in bytes of the script body.",
        },
        new(Group, "script|exists", -3, NoScript, NoKey, ScriptCommands.Exists)
        {
            Syntax = "sha1 [sha1 ...]",
            Summary = "Return information about the existence of the scripts in the script cache",
            Since = "2.6.0",
            Complexity = "O(N) with N being the number of scripts to check",
        },
        new(Group, "script|flush", -2, NoScript, NoKey, ScriptCommands.Flush)
        {
            Difference = "Flushes all nodes.",
            Syntax = "[ASYNC | SYNC]",
            Summary = "Flush the Lua scripts cache",
            Since = "2.6.0",
            Complexity = "O(N) with N being the number of scripts in cache",
        },
        new(Group, "script|show", 3, NoScript, NoKey, ScriptCommands.Show)
        {
            Difference = "From Valkey.",
            Syntax = "sha1",
            Summary = "Return the source of a cached script",
            Since = "8.0.0",
        },
        new(Group, "script|kill", 2, NoScript | AllowBusy, NoKey, ScriptCommands.Kill)
        {
            Difference = "Works through any node, and undoes the writes.",
            Summary = "Kill the currently executing Lua script",
            Since = "2.6.0",
        },
        new(Group, "script|debug", 3, NoScript, NoKey, ScriptCommands.Debug)
        {
            Syntax = "<YES | SYNC | NO>",
            Summary = "Set the debug mode for subsequent scripts executed",
            Since = "3.2.0",
        },
        ContainerCommands.HelpOf(Group, "script", "5.0.0"),
    ];
}
