using KvStore.Commands.Execution;

namespace KvStore.Commands.Users;

/// <summary>
/// What a command is like, in Redis's words and order. Those that the executor has no use for follow from the group and
/// the name.
/// </summary>
internal static class FlagNames
{
    private static readonly (string Name, Func<CommandSpec, bool> Has)[] All =
    [
        ("write", static c => c.Has(CommandFlags.Write)),
        ("readonly", static c => c.Has(CommandFlags.ReadOnly)),
        ("denyoom", static c => c.Has(CommandFlags.DenyOom)),
        ("admin", static c => c.Has(CommandFlags.Admin)),
        ("pubsub", IsPubSub),
        ("noscript", static c => c.Has(CommandFlags.NoScript)),
        ("blocking", IsBlocking),
        ("loading", static c => c.Has(CommandFlags.Loading)),
        ("stale", static c => c.Has(CommandFlags.Stale)),
        ("skip_monitor", IsScript),
        ("skip_slowlog", static c => c.Name == "exec"),
        ("asking", static c => c.Name == "restore-asking"),
        ("fast", static c => c.Has(CommandFlags.Fast)),
        ("no_auth", static c => c.Has(CommandFlags.NoAuth)),
        ("no_mandatory_keys", IsScript),
        ("no_async_loading", static c => c.Has(CommandFlags.NoAsyncLoading)),
        ("no_multi", static c => c.Has(CommandFlags.NoMulti)),
        ("movablekeys", static c => IsScript(c) || IsSort(c) || c.MovableKeys is not null),
        ("allow_busy", static c => c.Has(CommandFlags.AllowBusy)),
    ];

    /// <summary>The names that hold for a command.</summary>
    public static IEnumerable<string> Of(CommandSpec spec) => All.Where(f => f.Has(spec)).Select(static f => f.Name);

    /// <summary>True for a command that publishes or subscribes, or asks about it.</summary>
    public static bool IsPubSub(CommandSpec spec) =>
        spec.Group == "pubsub" && spec.Subcommands.Count == 0 && spec.Name != "pubsub|help";

    /// <summary>True for a command that waits for keys, or for replicas.</summary>
    public static bool IsBlocking(CommandSpec spec) =>
        spec.Has(CommandFlags.Blocking) || spec.Name is "wait" or "waitaof";

    /// <summary>True for SORT and SORT_RO, which also read keys that their arguments do not name.</summary>
    public static bool IsSort(CommandSpec spec) => spec.Name is "sort" or "sort_ro";

    /// <summary>True for commands that run a script: they say how many keys they have, and then which.</summary>
    public static bool IsScript(CommandSpec spec) => spec.IsScript;
}
