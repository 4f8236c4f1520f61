using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Commands.Values;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Users;

/// <summary>Finds what a user may not do of what a command does.</summary>
internal sealed class AccessCheck(CommandTable table)
{
    // By command, for each of its keys, the last for all that follow.
    private readonly KeyUse[][] _uses =
        [.. table.WithSubcommands.Select(static c => KeyAccess.Of(c).Select(KeyUse.Parse).ToArray())];

    private readonly bool[] _usesSelected = [.. table.WithSubcommands.Select(DatabaseAccess.UsesSelected)];

    /// <summary>The first thing that the user may not do in the selected database; null where there is none.</summary>
    public Refusal? Find(CommandSpec spec, RequestArguments arguments, UserRules rules, int database)
    {
        var refusal = FindIn(spec, arguments, rules, database);
        // Of several the one that allowed most tells best what is missing.
        for (var i = 0; i < rules.Selectors.Count && refusal is not null; i++)
        {
            var other = FindIn(spec, arguments, rules.Selectors[i], database);
            refusal = other is null || RankOf(other.Value) > RankOf(refusal.Value) ? other : refusal;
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
        if (!spec.Has(CommandFlags.NoAuth) && !rules.Allows(spec.Ordinal)
            && !(arguments.Count > 1 && rules.Allows(spec.Ordinal, arguments[1])))
            return new(RefusalKind.Command, Encoding.ASCII.GetBytes(spec.Name));
        if (FlagNames.IsPubSub(spec))
            return rules.HasAllChannels ? null : FindChannel(spec, arguments, rules);
        return rules.HasAllKeys ? null : FindKey(spec, arguments, rules);
    }

    private Refusal? FindKey(CommandSpec spec, RequestArguments arguments, UserRules rules)
    {
        var uses = _uses[spec.Ordinal];
        if (DatabaseAccess.IsAboutAllKeys(spec))
            return new(RefusalKind.Key, Encoding.ASCII.GetBytes("*"));
        var keys = KeyAccess.KeysOf(spec, arguments);
        for (var number = 0; keys.MoveNext(); number++)
        {
            var i = keys.Current;
            var use = spec.Name == "set" ? KeyUse.OfSet(arguments)
                : uses[Math.Min(keys.IsMovable ? KeyAccess.Movable : number, uses.Length - 1)];
            if (!MayUse(rules, arguments[i], use))
                return new(RefusalKind.Key, arguments[i].ToArray());
        }
        return null;
    }

    private static bool MayUse(UserRules rules, ReadOnlySpan<byte> key, KeyUse use)
    {
        // By index: an enumerator of the interface would be allocated for every key.
        for (var i = 0; i < rules.Keys.Count; i++)
        {
            var pattern = rules.Keys[i];
            if ((pattern.Reads || !use.Reads)
                && (pattern.Writes || !use.Writes)
                && GlobPattern.IsMatch(pattern.Pattern, key))
                return true;
        }
        return false;
    }

    // Who may subscribe to a pattern is allowed that very pattern: what it matches can't be compared.
    private static Refusal? FindChannel(CommandSpec spec, RequestArguments arguments, UserRules rules)
    {
        var count = spec.Name switch
        {
            "publish" or "spublish" => 2,
            "subscribe" or "ssubscribe" or "psubscribe" => arguments.Count,
            _ => 0,
        };
        for (var i = 1; i < count; i++)
        {
            var isAllowed = false;
            foreach (var pattern in rules.Channels)
            {
                isAllowed |= spec.Name == "psubscribe"
                    ? arguments[i].SequenceEqual(pattern)
                    : GlobPattern.IsMatch(pattern, arguments[i]);
            }
            if (!isAllowed)
                return new(RefusalKind.Channel, arguments[i].ToArray());
        }
        return null;
    }

    /// <summary>What a command does with a key, as far as users are allowed one or the other.</summary>
    private readonly record struct KeyUse(bool Reads, bool Writes)
    {
        /// <summary>Reads the words of COMMAND INFO.</summary>
        public static KeyUse Parse(string access)
        {
            var words = access.Split(' ');
            return new(words.Contains("access"), words.Any(static w => w is "insert" or "update" or "delete"));
        }

        /// <summary>SET reads the old value where it is told to answer it.</summary>
        public static KeyUse OfSet(RequestArguments arguments)
        {
            var reads = false;
            for (var i = 3; i < arguments.Count; i++)
                reads |= Ascii.EqualsIgnoreCase(arguments[i], "GET"u8);
            return new(reads, Writes: true);
        }
    }
}
