using KvStore.Commands.Execution;

namespace KvStore.Commands.Users;

/// <summary>
/// The categories into which Redis sorts commands. Some follow from a command's flags, and it declares the others.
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
    public static bool Contains(string category, CommandSpec spec) =>
        FollowsFromFlags(category, spec) || spec.Categories!.Contains(category, StringComparer.Ordinal);

    private static bool FollowsFromFlags(string category, CommandSpec spec) => category switch
    {
        // The commands with which an operator copies a whole database are in no category of data.
        "write" => spec.Has(CommandFlags.Write) && (!spec.Has(CommandFlags.Admin) || spec.HasKeys),
        "read" => spec.Has(CommandFlags.ReadOnly) && !spec.Has(CommandFlags.Admin) && !spec.IsScript,
        "fast" => spec.Has(CommandFlags.Fast),
        "slow" => !spec.Has(CommandFlags.Fast),
        "admin" => spec.Has(CommandFlags.Admin),
        "dangerous" => spec.Has(CommandFlags.Admin | CommandFlags.Dangerous),
        "blocking" => FlagNames.IsBlocking(spec),
        _ => false,
    };
}
