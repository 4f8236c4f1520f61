using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Values;
using KvStore.Serving.Pipeline;

namespace KvStore.Search.Queries;

/// <summary>Decides which indexed keys a query may see: those that its group owns and its user may read.</summary>
internal static class Visibility
{
    private const int StackKeyBytes = 128;

    /// <summary>A test that any thread may call; null if all keys are visible.</summary>
    public static Func<string, bool>? Of(CommandSpec spec, ref readonly CommandContext context)
    {
        var (groups, patterns) = (context.Replica.Groups, ReadablePatterns(spec, in context));
        if (patterns is null && !groups.IsRouting)
            return null;
        var (pins, owned) = (groups.IsRouting ? groups.Map.Pins : null, groups.Owned);
        return text =>
        {
            var key = text.Length <= StackKeyBytes ? stackalloc byte[text.Length] : new byte[text.Length];
            Encoding.Latin1.GetBytes(text, key);
            if (pins is not null && !owned.Contains(pins.PlaceOf(0, key)))
                return false;
            foreach (var pattern in patterns ?? [])
            {
                if (GlobPattern.IsMatch(pattern, key))
                    return true;
            }

            return patterns is null;
        };
    }

    // Null for all keys. A selector counts only if it also allows the command.
    private static byte[][]? ReadablePatterns(CommandSpec spec, ref readonly CommandContext context)
    {
        var (user, command) = (context.Session.User, spec.Ordinal);
        if (user.MayDoAll)
            return null;
        // The index is the first argument of the query, and of a subcommand of FT.CURSOR.
        var at = context.Spec.Name.Contains('|', StringComparison.Ordinal) ? 2 : 1;
        byte[][] patterns = [.. user.ReadPatternsFor(command, context[at], database: 0)];
        return Array.Exists(patterns, static pattern => pattern is [(byte)'*']) ? null : patterns;
    }
}
