using System.Collections.Frozen;
using System.Text;
using KvStore.Core.Storage;

namespace KvStore.Commands.Execution;

/// <summary>
/// Counts the keys that a command reads as hits and misses. Redis does so in its lookup, which here is one for reads
/// and writes: so this looks before the command, and commands that are hot count what they find by themselves.
/// </summary>
internal static class KeyCounting
{
    /// <summary>Has the keys counted before the command executes.</summary>
    public static CommandMethod Before(CommandMethod method) => (ref CommandContext context) =>
    {
        Count(ref context);
        method(ref context);
    };

    /// <summary>Looks for the keys of the command, and counts them.</summary>
    public static void Count(ref CommandContext context)
    {
        for (var i = context.Spec.Keys.First; i < context.Count; i += context.Spec.Keys.Step)
        {
            if (!context.Spec.IsKey(i, context.Count))
                break;
            if (context.Keyspace.TypeOf(context[i]) != KeyType.None)
                context.Counters.Hits++;
            else
                context.Counters.Misses++;
        }
    }
}

/// <summary>
/// Tells the node's log who has administered it: commands that change users, settings, members or all data at once. One
/// that looks is none of them.
/// </summary>
internal static class Audit
{
    private const int MaxCharacters = 400;

    private static readonly FrozenSet<string> Names = new[]
    {
        "acl|deluser", "acl|load", "acl|setuser", "client|kill", "client|pause", "config|rewrite", "config|set",
        "flushall", "flushdb", "kvcluster|down", "kvcluster|heal", "kvcluster|join", "kvcluster|leave", "kvdata|forget",
        "kvdata|repair", "kvdata|voters", "monitor",
    }.ToFrozenSet(StringComparer.Ordinal);

    /// <summary>The method of a command, with a line for the log behind it where it administers.</summary>
    public static CommandMethod Of(string name, CommandMethod method) => !Names.Contains(name) ? method
        : (ref CommandContext context) =>
        {
            method(ref context);
            if (!context.IsSuspended)
                context.Server.OnAdministered(context.Session, Describe(in context));
        };

    private static string Describe(ref readonly CommandContext context)
    {
        var text = new StringBuilder(context.Spec.Name.Replace('|', ' ').ToUpperInvariant());
        // The first argument says what it is about: a user, a setting, a node.
        var first = context.Spec.Name.Contains('|', StringComparison.Ordinal) ? 2 : 1;
        for (var i = first; i < context.Count; i++)
            text.Append(' ').Append(i > first && SlowCommand.IsSecret(in context, i) ? "(redacted)" : context.Text(i));
        return text.Length <= MaxCharacters ? text.ToString() : text.ToString(0, MaxCharacters) + "…";
    }
}
