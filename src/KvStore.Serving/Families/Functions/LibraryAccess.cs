using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Families.Functions;

/// <summary>
/// Decides who may replace or delete libraries. A function runs with its caller's permissions, so a user who changes
/// one can reach the data of every application that calls it. Adding a library changes nothing that others call.
/// </summary>
internal static class LibraryAccess
{
    /// <summary>Why the user may not store these libraries; null if it may.</summary>
    /// <param name="context">The command.</param>
    /// <param name="added">Each replaces the library of its name.</param>
    /// <param name="deletesOthers">Whether all other libraries are deleted.</param>
    public static string? RefusalToPut(
        ref readonly CommandContext context, IReadOnlyList<(string Name, string Code)> added, bool deletesOthers)
    {
        var codes = added.ToDictionary(static l => l.Name, static l => l.Code, StringComparer.Ordinal);
        var changesAny = context.Replica.Definitions.Current.Libraries.Any(stored =>
            codes.TryGetValue(stored.Name, out var code) ? code != stored.Code : deletesOthers);
        return changesAny ? RefusalToChange(in context) : null;
    }

    /// <summary>Why the user may not replace or delete a library; null if it may.</summary>
    public static string? RefusalToChange(ref readonly CommandContext context)
    {
        var (user, spec) = (context.Session.User, context.Spec);
        if (MayChange(user.Rules, spec, select: context.Table.Find("select"u8)!))
            return null;
        context.Users.OnRefused(context.Session, new(RefusalKind.Command, Encoding.ASCII.GetBytes(spec.Name)));
        return $"NOPERM User {user.Name} is confined to some keys or databases, so it may not replace or delete "
            + "libraries, which all applications share";
    }

    private static bool MayChange(UserRules user, CommandSpec spec, CommandSpec select)
    {
        if (user.Selectable is not null)
            return false;
        foreach (var rules in user.Selectors.Prepend(user))
        {
            if (rules.Databases is not null || !rules.Allows(spec.Ordinal))
                continue;
            var reachesAllData = rules.HasAllKeys && rules.Allows(select.Ordinal);
            var namesCommand = rules.Commands.Any(rule => rule == "+function" || rule == "+" + spec.Name);
            // An application with key patterns may have that rule only to add its own library.
            var isForDeployment = namesCommand && rules.Keys.Count == 0;
            if (reachesAllData || isForDeployment)
                return true;
        }
        return false;
    }
}
