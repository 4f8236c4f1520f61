using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Commands.Values;
using KvStore.Search.Model;
using KvStore.Serving.Pipeline;

namespace KvStore.Search.Catalog;

/// <summary>A user may change an index only if it may read every key that the index can cover.</summary>
internal static class IndexAccess
{
    /// <summary>Throws unless the user's own rules, or one selector, allow both the command and the keys.</summary>
    /// <param name="context">The command.</param>
    /// <param name="schema">Null if the prefixes are unknown, so that all keys are needed.</param>
    /// <param name="writes">Whether the command also changes the keys.</param>
    public static void Require(ref readonly CommandContext context, IndexSchema? schema, bool writes = false)
    {
        var (user, ordinal) = (context.Session.User, context.Spec.Ordinal);
        if (!user.MayDoAll && !user.RulesFor(ordinal, context[1], database: 0).Exists(Allows))
            throw new SearchException("NOPERM User does not have the required permissions for the index's prefixes");

        bool Allows(UserRules rules) => (schema?.Prefixes ?? [""]).All(prefix =>
            rules.Keys.Any(keys => keys.Reads && (keys.Writes || !writes) && Covers(keys.Pattern, prefix)));
    }

    private static bool Covers(byte[] pattern, string prefix) =>
        EndsInWildcard(pattern) && GlobPattern.IsMatch(pattern, Encoding.Latin1.GetBytes(prefix));

    // A last star may also be escaped, or in a class.
    private static bool EndsInWildcard(byte[] pattern)
    {
        var at = 0;
        while (at < pattern.Length - 1)
            GlobPattern.TakeOne(pattern, ref at, 0, ignoreCase: false);
        return at < pattern.Length && pattern[at] == '*';
    }
}
