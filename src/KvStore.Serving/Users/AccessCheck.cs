using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Commands.Values;
using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Users;

/// <summary>Finds what a user may not do of what a command does.</summary>
internal sealed class AccessCheck(CommandTable table)
{
    private readonly bool[] _usesSelected = [.. table.WithSubcommands.Select(DatabaseAccess.UsesSelected)];

    /// <summary>The first thing that the user may not do in the selected database; null where there is none.</summary>
    public Refusal? Find(CommandSpec spec, RequestArguments arguments, UserRules rules, int database)
    {
        var refusal = FindIn(spec, arguments, rules, database);
        // Of several the one that allowed most tells best what is missing.
        for (var i = 0; i < rules.Selectors.Count && refusal is not null; i++)
        {
            var other = FindIn(spec, arguments, rules.Selectors[i], database);
            refusal = other is null || GotFurther(other.Value, refusal.Value) ? other : refusal;
        }
        // Redis lets MOVE and its like reach a database that the user cannot select.
        return refusal is null && rules.Selectable is { } selectable
            ? FindDatabase(spec, arguments, selectable, database)
            : refusal;
    }

    /// <summary>Whether the user's own rules, or one selector, allow both the call and reading every key.</summary>
    public bool MayReadAnyKey(CommandSpec spec, RequestArguments arguments, UserRules rules, int database)
    {
        foreach (var selector in rules.Selectors.Prepend(rules))
        {
            if (selector.Keys.Any(static keys => keys is { Reads: true, Pattern: [(byte)'*'] })
                && FindIn(spec, arguments, selector, database) is null)
                return true;
        }
        return false;
    }

    private static bool GotFurther(Refusal one, Refusal other) =>
        one.Kind == other.Kind ? one.Argument > other.Argument : RankOf(one) > RankOf(other);

    private static int RankOf(Refusal refusal) => refusal.Kind == RefusalKind.Database ? -1 : (int)refusal.Kind;

    private Refusal? FindDatabase(CommandSpec spec, RequestArguments arguments, IReadOnlySet<int> allowed, int selected)
    {
        if (DatabaseAccess.FindOther(spec, arguments, allowed) is { } name)
            return new(RefusalKind.Database, name);
        return _usesSelected[spec.Ordinal] && !allowed.Contains(selected)
            ? new(RefusalKind.Database, Encoding.ASCII.GetBytes(spec.Name))
            : null;
    }

    private Refusal? FindIn(CommandSpec spec, RequestArguments arguments, UserRules rules, int database)
    {
        if (rules.Databases is { } allowed && FindDatabase(spec, arguments, allowed, database) is { } refusal)
            return refusal;
        // AUTH, HELLO and their like are everybody's.
        if (!spec.Has(CommandFlags.NoAuth) && !spec.Has(CommandTraits.NeedsNoPermission) && !rules.Allows(spec.Ordinal)
            && !(arguments.Count > 1 && rules.Allows(spec.Ordinal, arguments[1])))
            return new(RefusalKind.Command, Encoding.ASCII.GetBytes(spec.Name));
        if (spec.Has(CommandFlags.PubSub))
            return rules.HasAllChannels ? null : FindChannel(spec, arguments, rules);
        return rules.HasAllKeys ? null : FindKey(spec, arguments, rules);
    }

    private static Refusal? FindKey(CommandSpec spec, RequestArguments arguments, UserRules rules)
    {
        if (DatabaseAccess.IsAboutAllKeys(spec))
            return new(RefusalKind.Key, Encoding.ASCII.GetBytes("*"));
        var keys = spec.DeclaredKeysIn(arguments);
        for (var number = 0; keys.MoveNext(); number++)
        {
            var key = arguments[keys.Current];
            if (!MayUse(rules, key, spec.UseOfKey(number, keys.IsMovable, arguments)))
                return new(RefusalKind.Key, key.ToArray()) { Argument = keys.Current };
        }
        return null;
    }

    private static bool MayUse(UserRules rules, ReadOnlySpan<byte> key, KeyUse use)
    {
        var reads = (use & KeyUse.Access) != KeyUse.None;
        var writes = (use & (KeyUse.Insert | KeyUse.Update | KeyUse.Delete)) != KeyUse.None;
        // By index: an enumerator of the interface would be allocated for every key.
        for (var i = 0; i < rules.Keys.Count; i++)
        {
            var pattern = rules.Keys[i];
            var isEnough = (pattern.Reads || !reads) && (pattern.Writes || !writes);
            if (isEnough && GlobPattern.IsMatch(pattern.Pattern, key))
                return true;
        }
        return false;
    }

    private static Refusal? FindChannel(CommandSpec spec, RequestArguments arguments, UserRules rules)
    {
        if (!spec.Has(CommandTraits.Publishes | CommandTraits.Subscribes))
            return null;
        var end = spec.Has(CommandTraits.Publishes) ? 2 : arguments.Count;
        for (var i = 1; i < end; i++)
        {
            if (!MayUseChannel(rules, arguments[i], isPattern: spec.Has(CommandTraits.SubscribesToPatterns)))
                return new(RefusalKind.Channel, arguments[i].ToArray()) { Argument = i };
        }
        return null;
    }

    // A user may subscribe only to the very patterns of its rules, since what two patterns match can't be compared.
    private static bool MayUseChannel(UserRules rules, ReadOnlySpan<byte> channel, bool isPattern)
    {
        foreach (var allowed in rules.Channels)
        {
            if (isPattern ? channel.SequenceEqual(allowed) : GlobPattern.IsMatch(allowed, channel))
                return true;
        }
        return false;
    }
}
