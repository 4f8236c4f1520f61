using KvStore.Commands.Execution;

namespace KvStore.Commands.Tests.Introspection;

/// <summary>Derives the consistency levels of a command from its flags. A test compares them with replies.</summary>
internal static class CommandLevels
{
    public static IReadOnlyList<string> All { get; } = ["one", "leader", "quorum", "all", "linearizable"];

    /// <summary>False for a command that runs the same way at every level.</summary>
    public static bool ApplyTo(CommandSpec spec) =>
        spec.MayWrite || (spec.Has(CommandFlags.ReadOnly) && !spec.Has(CommandFlags.Admin | CommandFlags.OwnReplica));

    public static IReadOnlyList<string> Of(CommandSpec spec) =>
        !ApplyTo(spec) ? All
            : spec.Name is "lock" or "unlock" ? ["linearizable"]
            : spec.Has(CommandFlags.Quorum) ? (spec.Keys.First > 0 ? All : ["one", "leader", "quorum", "all"])
            : spec.Has(CommandFlags.Linearizable) || RunsOtherCommands(spec) ? ["one", "leader", "linearizable"]
            : ["one", "leader"];

    private static bool RunsOtherCommands(CommandSpec spec) =>
        spec.ExecutesOthers || spec.Name is "eval_ro" or "evalsha_ro";
}
