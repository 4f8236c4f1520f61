using KvStore.Commands.Execution;

namespace KvStore.Commands.Users;

/// <summary>
/// The categories into which Redis sorts commands. They follow from what a command is like and from the group that
/// documents it, but for a few that are named here.
/// </summary>
internal static class AclCategories
{
    /// <summary>All there are, in Redis's order; those of a command are in the same.</summary>
    public static IReadOnlyList<string> All { get; } =
    [
        "keyspace", "read", "write", "set", "sortedset", "list", "hash", "string", "bitmap", "hyperloglog", "geo",
        "stream", "pubsub", "admin", "fast", "slow", "blocking", "dangerous", "connection", "transaction", "scripting",
        "json", "search", "bloom", "cuckoo", "cms", "topk", "tdigest", "timeseries",
    ];

    /// <summary>The categories of a command, without their sign <c>@</c>.</summary>
    public static IEnumerable<string> Of(CommandSpec spec) => All.Where(category => Contains(category, spec));

    /// <summary>True when the command is in the category.</summary>
    public static bool Contains(string category, CommandSpec spec) => category switch
    {
        // What an operator copies a whole database with comes with no category of data.
        "write" => spec.Has(CommandFlags.Write) && (!spec.Has(CommandFlags.Admin) || spec.HasKeys),
        "read" => spec.Has(CommandFlags.ReadOnly) && !spec.Has(CommandFlags.Admin) && spec.Group != "scripting",
        "fast" => spec.Has(CommandFlags.Fast),
        "slow" => !spec.Has(CommandFlags.Fast),
        "admin" => spec.Has(CommandFlags.Admin) || spec.Name is "lastsave" or "role",
        "dangerous" => spec.Has(CommandFlags.Admin | CommandFlags.Dangerous)
            || spec.Name is "role" or "restore" or "sort" or "sort_ro" or "swapdb",
        "keyspace" => spec.Name is "dbsize" or "flushall" or "flushdb" or "swapdb" or "restore-asking"
            || (IsOf(spec, "generic") && spec.Name is not ("wait" or "waitaof" or "sort" or "sort_ro")),
        "connection" => IsOf(spec, "connection")
            || spec.Name is "wait" or "waitaof" or "asking" or "readonly" or "readwrite"
            || IsAboutCommands(spec),
        "transaction" => IsOf(spec, "transactions"),
        "set" or "list" => IsOf(spec, category) || FlagNames.IsSort(spec),
        "sortedset" => IsOf(spec, "sorted-set") || FlagNames.IsSort(spec),
        "blocking" => FlagNames.IsBlocking(spec),
        "pubsub" => FlagNames.IsPubSub(spec),
        _ => IsOf(spec, category),
    };

    // A container is in no category but by its flags.
    private static bool IsOf(CommandSpec spec, string group) => spec.Group == group && spec.Subcommands.Count == 0;

    private static bool IsAboutCommands(CommandSpec spec) =>
        spec.Name == "command" || spec.Name.StartsWith("command|", StringComparison.Ordinal);
}
