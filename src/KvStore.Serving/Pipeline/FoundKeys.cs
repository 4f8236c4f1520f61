using KvStore.Commands.Execution;
using KvStore.Commands.Values;

namespace KvStore.Serving.Pipeline;

/// <summary>Checks permissions for keys that a command finds, which its arguments do not name.</summary>
internal static class FoundKeys
{
    /// <summary>Tests whether the user's own rules, or one selector, allow both the call and reading a key.</summary>
    public static Func<byte[], bool> ReadableIn(ref readonly CommandContext context)
    {
        var (rules, ordinal, database) = (context.Session.User.Rules, context.Spec.Ordinal, context.Keyspace.Database);
        if (context.Session.User.MayDoAll)
            return static _ => true;
        List<byte[]> patterns = [];
        foreach (var selector in rules.Selectors.Prepend(rules))
        {
            if (selector.Databases?.Contains(database) != false
                && (selector.Allows(ordinal) || (context.Count > 1 && selector.Allows(ordinal, context[1]))))
                patterns.AddRange(selector.Keys.Where(static keys => keys.Reads).Select(static keys => keys.Pattern));
        }
        return key => patterns.Exists(pattern => GlobPattern.IsMatch(pattern, key));
    }
}
