using System.Buffers;
using System.Globalization;
using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Commands.Values;
using KvStore.Core.Replication.Consistency;

namespace KvStore.Commands.Users;

/// <summary>
/// Applies the modifiers of ACL SETUSER to the rules of a user, one by one. What it refuses, and in which words, is
/// what Redis refuses.
/// </summary>
internal sealed class RuleBuilder(CommandTable table, UserRules rules)
{
    public const string Syntax = "Syntax error";

    private const string All = "+@all";
    private const string Nothing = "-@all";

    private readonly CommandRules _commands = new(table);

    /// <summary>What stands between rules, and between the lines of a file, can't be in a name or a pattern.</summary>
    public static SearchValues<char> Blanks { get; } = SearchValues.Create(" \t\n\v\f\r\0");

    private static string TooLong => $"A pattern must not exceed {GlobPattern.MaxBytes} bytes";

    /// <summary>The rules so far.</summary>
    public UserRules Rules { get; private set; } = rules;

    /// <summary>True for rules that a node has written, which may name commands of a newer build.</summary>
    private bool KeepsUnknownCommands { get; init; }

    /// <summary>Reads rules that a node has written. Those that this build does not know never widen rights.</summary>
    /// <param name="table">The commands.</param>
    /// <param name="text">The rules.</param>
    /// <param name="present">The passwords that the user had: what is known of them stays known.</param>
    public static UserRules Read(CommandTable table, string text, IReadOnlyList<Credential> present)
    {
        var builder = new RuleBuilder(table, UserRules.None) { KeepsUnknownCommands = true };
        var none = new Passwords([], []);
        foreach (var modifier in Join(text.Split(' ', StringSplitOptions.RemoveEmptyEntries), out _))
        {
            if (present.FirstOrDefault(c => modifier == "#" + c.Text) is { } known)
                builder.Add(known);
            else if (builder.Apply(modifier, none) is not null && !OnlyGrants(modifier))
                return new RuleBuilder(table, UserRules.None).Build() with { Unreadable = text };
        }
        return builder.Build();
    }

    /// <summary>Makes one modifier of the words of each selector: <c>(+get ~x)</c> may come as two.</summary>
    /// <param name="words">The modifiers, as they came.</param>
    /// <param name="unmatched">The word that begins a selector without an end; null for none.</param>
    public static IReadOnlyList<string> Join(IReadOnlyList<string> words, out string? unmatched)
    {
        var modifiers = new List<string>();
        unmatched = null;
        foreach (var word in words)
        {
            if (unmatched is null)
                modifiers.Add(word);
            else
                modifiers[^1] += " " + word;
            if (unmatched is null && word is ['(', ..])
                unmatched = word;
            if (word is [.., ')'])
                unmatched = null;
        }
        return modifiers;
    }

    /// <summary>The rules, with the commands that follow from them.</summary>
    public UserRules Build() => _commands.Resolve(Rules);

    /// <summary>Applies a modifier; answers why it can't be, or null.</summary>
    public string? Apply(string modifier, Passwords passwords)
    {
        if (modifier is ['(', .., ')'])
            return ApplySelector(modifier[1..^1]);
        // A password may have blanks; it is kept as its hash.
        if (modifier.Length == 0 || (modifier[0] is not ('>' or '<') && modifier.AsSpan().ContainsAny(Blanks)))
            return Syntax;
        switch (modifier[0])
        {
            case '>' or '<' or '#' or '!':
                return ApplyPassword(modifier, passwords);
            case '~' or '%':
                return ApplyKeys(modifier);
            case '&':
                return ApplyChannels(modifier[1..]);
            case '+' or '-':
                return ApplyCommand(UserRules.Fold(modifier));
            default:
                return ApplyWord(modifier.ToLowerInvariant());
        }
    }

    private string? ApplyWord(string word)
    {
        switch (word)
        {
            case "on" or "off":
                Rules = Rules with { IsOn = word == "on" };
                return null;
            case "nopass" or "resetpass":
                Rules = Rules with { TakesAnyPassword = word == "nopass", Credentials = [] };
                return null;
            case "allkeys":
                return ApplyKeys("~*");
            case "resetkeys":
                Rules = Rules with { Keys = [] };
                return null;
            case "allchannels":
                return ApplyChannels("*");
            case "resetchannels":
                Rules = Rules with { Channels = [] };
                return null;
            case "allcommands":
                return ApplyCommand(All);
            case "nocommands":
                return ApplyCommand(Nothing);
            case "clearselectors":
                Rules = Rules with { Selectors = [] };
                return null;
            case "reset":
                Rules = UserRules.None;
                return null;
            // Every payload of RESTORE is looked at here.
            case "sanitize-payload" or "skip-sanitize-payload":
                return null;
            case "alldbs" or "resetdbs":
                Rules = Rules with { Databases = word == "alldbs" ? null : new HashSet<int>() };
                return null;
            case ['d', 'b', '=', .. var list]:
                return ApplyDatabases(list);
            case "resetconsistency":
                Rules = Rules with { Level = null };
                return null;
            default:
                return word.StartsWith(UserRules.LevelRule, StringComparison.Ordinal)
                    ? ApplyLevel(word[UserRules.LevelRule.Length..])
                    : Syntax;
        }
    }

    // As in Valkey, the list replaces the earlier one, and may name databases that do not exist.
    private string? ApplyDatabases(string list)
    {
        var databases = new HashSet<int>();
        foreach (var text in list.Split(','))
        {
            if (!long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number))
                return Syntax;
            if (number is < 0 or > int.MaxValue)
                return "The provided database ID is out of range";
            databases.Add((int)number);
        }
        Rules = Rules with { Databases = databases };
        return null;
    }

    private string? ApplyLevel(string name)
    {
        if (NamedLevel.Find(name) is not { } level)
            return "The consistency level must be " + LevelNames.Choices;
        Rules = Rules with { NamedLevel = level };
        return null;
    }

    private string? ApplySelector(string text)
    {
        var selector = new RuleBuilder(table, UserRules.None) { KeepsUnknownCommands = KeepsUnknownCommands };
        var none = new Passwords([], []);
        foreach (var modifier in text.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            var isPermission = modifier[0] is '~' or '%' or '&' or '+' or '-'
                || modifier.ToLowerInvariant() is "allkeys" or "resetkeys" or "allchannels" or "resetchannels"
                    or "allcommands" or "nocommands" or "alldbs" or "resetdbs" or ['d', 'b', '=', ..];
            // Its end would be taken for the selector's when the rules are read again.
            isPermission &= modifier[^1] != ')';
            if ((isPermission ? selector.Apply(modifier, none) : Syntax) is { } why)
                return why;
        }
        Rules = Rules with { Selectors = [.. Rules.Selectors, selector.Build()] };
        return null;
    }

    private string? ApplyPassword(string modifier, Passwords passwords)
    {
        var removes = modifier[0] is '<' or '!';
        var found = passwords.Of(modifier)
            ?? (removes ? Rules.Credentials.FirstOrDefault(c => c.Text == modifier[1..]) : Read(modifier));
        if (removes && found is not null)
            Rules = Rules with { Credentials = [.. Rules.Credentials.Where(c => c.Text != found.Text)] };
        else if (removes)
            return "The password you are trying to remove from the user does not exist";
        else if (found is null)
            return "The password hash must be what ACL LIST shows, or exactly 64 characters and contain only lowercase "
                + "hexadecimal characters";
        else
            Add(found);
        return null;
    }

    private static Credential? Read(string modifier) =>
        modifier[0] == '#' && Credential.TryParse(modifier[1..], out var credential) ? credential : null;

    private void Add(Credential credential)
    {
        var others = Rules.Credentials.Where(c => c.Text != credential.Text);
        Rules = Rules with { TakesAnyPassword = false, Credentials = [.. others, credential] };
    }

    private string? ApplyKeys(string modifier)
    {
        var tilde = modifier.IndexOf('~', StringComparison.Ordinal);
        var access = tilde < 0 ? "" : modifier[..tilde].ToUpperInvariant();
        if (access is not ("" or "%R" or "%W" or "%RW" or "%WR") || tilde < 0)
            return Syntax;
        if (modifier.Length - tilde - 1 > GlobPattern.MaxBytes)
            return TooLong;
        var pattern = new KeyPattern(
            Encoding.Latin1.GetBytes(modifier[(tilde + 1)..]), Reads: access is not "%W", Writes: access is not "%R");
        if (pattern.ToString() == "~*")
            Rules = Rules with { Keys = [pattern] };
        else if (Rules.HasAllKeys)
            return "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have any "
                + "effect. Try 'resetkeys' to start with an empty list of patterns";
        else if (Rules.Keys.All(k => k.ToString() != pattern.ToString()))
            Rules = Rules with { Keys = [.. Rules.Keys, pattern] };
        return null;
    }

    private string? ApplyChannels(string pattern)
    {
        var bytes = Encoding.Latin1.GetBytes(pattern);
        if (bytes.Length > GlobPattern.MaxBytes)
            return TooLong;
        if (pattern == "*")
            Rules = Rules with { Channels = [bytes] };
        else if (Rules.HasAllChannels)
            return "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not have "
                + "any effect. Try 'resetchannels' to start with an empty list of channels";
        else if (!Rules.Channels.Any(c => c.AsSpan().SequenceEqual(bytes)))
            Rules = Rules with { Channels = [.. Rules.Channels, bytes] };
        return null;
    }

    private string? ApplyCommand(string rule)
    {
        var name = rule[1..];
        if (rule is All or Nothing)
        {
            Rules = Rules with { Commands = [rule] };
            return null;
        }
        if (_commands.Check(rule) is { } why
            && !(KeepsUnknownCommands && (rule[0] == '+' || !_commands.MayCoverKnownCommands(name))))
            return why;
        // What is said of a command replaces what was said of it and of its subcommands before.
        var others = Rules.Commands.Where(
            r => r[1..] != name && !r[1..].StartsWith(name + "|", StringComparison.Ordinal));
        Rules = Rules with { Commands = [.. others, rule] };
        return null;
    }

    // A password, a pattern or a selector.
    private static bool OnlyGrants(string modifier) => modifier[0] is '#' or '~' or '%' or '&' or '(';
}
