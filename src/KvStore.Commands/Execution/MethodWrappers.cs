using System.Collections.Frozen;
using System.Text;
using KvStore.Commands.Execution.Slices;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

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
        foreach (var i in context.Spec.KeysIn(context.Arguments))
        {
            if (context.Keyspace.TypeOf(context[i]) != KeyType.None)
                context.Counters.Hits++;
            else
                context.Counters.Misses++;
        }
    }
}

/// <summary>Keeps lookups from counting as uses, so that inspecting keys does not affect eviction.</summary>
internal static class NoTouch
{
    public static CommandMethod Around(CommandMethod method) => (ref CommandContext context) =>
    {
        var data = context.Replica.Data;
        (var ignored, data.IgnoresUses) = (data.IgnoresUses, true);
        try
        {
            method(ref context);
        }
        finally
        {
            data.IgnoresUses = ignored;
        }
    };
}

/// <summary>Applies the limit on keys to those that the parser cannot find: movable keys and a subcommand's.</summary>
internal static class KeyLengthCheck
{
    public static CommandMethod Before(CommandMethod method) => (ref CommandContext context) =>
    {
        foreach (var i in context.Spec.KeysIn(context.Arguments))
        {
            if (RequestError.OfKey(context.Spec, context[i].Length, context.Limits) is not { } error)
                continue;
            context.ExceedLimit(error.Message);
            return;
        }
        method(ref context);
    };
}

/// <summary>
/// Makes the writes of a command one log item, which peers apply together. Otherwise a crash could keep half of a move
/// between keys. Commands on one string need none of this.
/// </summary>
internal static class AtomicWrites
{
    public static CommandMethod Around(CommandMethod method) => (ref CommandContext context) =>
    {
        var data = context.Replica.Data;
        var hasBegun = data.Scope.TryBeginCommand();
        try
        {
            method(ref context);
        }
        finally
        {
            if (hasBegun)
                data.Scope.EndTransaction();
        }
    };
}

/// <summary>
/// Logs who ran a command that changes users, settings, members or all data at once. Queries are not logged.
/// </summary>
internal static class Audit
{
    private const int MaxCharacters = 400;

    private static readonly FrozenSet<string> Names = new[]
    {
        "acl|deluser", "acl|load", "acl|setuser", "client|kill", "client|pause", "config|rewrite", "config|set",
        "flushall", "flushdb", "kvcluster|down", "kvcluster|heal", "kvcluster|join", "kvcluster|leader",
        "kvcluster|leave", "kvdata|forget", "kvdata|repair", "kvdata|voters", "kvshards|cancel", "kvshards|start",
        "kvshards|throttle", "monitor", "shutdown", "swapdb", "kvcluster|down-unreachable", "kvcluster|remove", "sync",
        "kvhistory|purge",
    }.ToFrozenSet(StringComparer.Ordinal);

    /// <summary>Wraps the method of an audited command so that it is logged after it runs.</summary>
    public static CommandMethod Of(string name, CommandMethod method) => !Names.Contains(name) ? method
        : (ref CommandContext context) =>
        {
            method(ref context);
            // The method of a command that has begun a removal does not run again.
            if ((!context.IsSuspended || context.Session.Continuation is Removal) && !IsQuery(in context))
                context.Server.OnAdministered(context.Session, Describe(in context));
        };

    // These commands also have forms that change nothing, which kv polls.
    private static bool IsQuery(ref readonly CommandContext context) => context.Spec.Name switch
    {
        "kvcluster|leader" => context.Count == 2,
        "kvcluster|remove" => context.Count > 3,
        "kvdata|voters" => context.Count == 2 || context.Is(2, "PENDING"u8),
        "kvdata|repair" => context.Count > 2 && context.Is(2, "STATUS"u8),
        _ => false,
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
