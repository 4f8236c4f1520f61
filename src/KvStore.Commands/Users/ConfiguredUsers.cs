using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;

namespace KvStore.Commands.Users;

/// <summary>Reads users as a configuration sets them: a password for the default one, and lines of ACL LIST.</summary>
public static class ConfiguredUsers
{
    private const string OpenButForPassword = "on ~* &* +@all";

    /// <summary>No user: the default one is everybody, and may do everything.</summary>
    public static IReadOnlyDictionary<string, UserRules> None { get; } =
        new Dictionary<string, UserRules>(StringComparer.Ordinal);

    /// <summary>Reads them; a password among them takes a tenth of a second.</summary>
    /// <param name="table">The commands.</param>
    /// <param name="password">Of the default user, who may do everything; empty for none.</param>
    /// <param name="lines"><c>[user] name rule …</c> each.</param>
    /// <returns>By name.</returns>
    /// <exception cref="FormatException">The message names the user, and no password.</exception>
    public static IReadOnlyDictionary<string, UserRules> Read(
        CommandTable table, string password, IEnumerable<string> lines)
    {
        ArgumentNullException.ThrowIfNull(password);
        ArgumentNullException.ThrowIfNull(lines);
        var users = new Dictionary<string, UserRules>(StringComparer.Ordinal);
        if (password.Length > 0)
        {
            var rules = RuleBuilder.Read(table, OpenButForPassword, []);
            users[User.Default] = rules with { Credentials = [Credential.Of(Encoding.UTF8.GetBytes(password))] };
        }
        return Add(users, table, lines, None);
    }

    /// <summary>Reads the lines of an ACL file, which may also be blank or comments.</summary>
    /// <param name="table">The commands.</param>
    /// <param name="lines">The file's lines.</param>
    /// <param name="present">Users whose hashes are reused for the same passwords, so that rules compare equal.</param>
    /// <exception cref="FormatException">The message names the user, and no password.</exception>
    public static IReadOnlyDictionary<string, UserRules> ReadFile(
        CommandTable table, IEnumerable<string> lines, IReadOnlyDictionary<string, UserRules>? present = null)
    {
        var users = lines.Where(static line => line.AsSpan().Trim() is not ([] or ['#', ..]));
        return Add(new(StringComparer.Ordinal), table, users, present ?? None);
    }

    private static IReadOnlyDictionary<string, UserRules> Add(
        Dictionary<string, UserRules> users,
        CommandTable table,
        IEnumerable<string> lines,
        IReadOnlyDictionary<string, UserRules> present)
    {
        foreach (var line in lines)
        {
            var words = Words(line).AsSpan();
            if (words is ["user", ..])
                words = words[1..];
            if (words.Length == 0)
                throw new FormatException("a user without a name");
            var name = User.NameOf(words[0]);
            var known = present.GetValueOrDefault(name)?.Credentials ?? [];
            if (!users.TryAdd(name, Read(table, words[0], [.. words[1..]], known)))
                throw new FormatException($"user '{words[0]}' is set twice");
        }
        return users.Count == 0 ? None : users;
    }

    // An unusual space between two rules would silently make the second part of a name, a password or a pattern.
    // ACL SAVE writes names and patterns with any such space, so in a line of its form only passwords are checked.
    private static string[] Words(string line)
    {
        var words = line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);
        var mayBeSaved = words is ["user", _, "on" or "off", ..]
            && words.Any(static word => word is "resetchannels" or "&*")
            && words.Any(static word => word is "+@all" or "-@all");
        foreach (var word in mayBeSaved ? words.Skip(3).Where(static word => word[0] is '>' or '<') : words)
        {
            var pieces = word.Split((char[]?)null);
            if (pieces.Length == 1 || (pieces[0] is not ("" or "user") && !pieces.Skip(1).Any(LooksLikeRule)))
                continue;
            var name = line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)
                .FirstOrDefault(static other => other != "user");
            var space = word[pieces[0].Length];
            var what = space == '\u00A0' ? "a no-break space" : "an unusual space";
            throw new FormatException($"user '{name}': the line contains {what} (U+{(int)space:X4}); use plain spaces");
        }
        return words;
    }

    private static bool LooksLikeRule(string text) =>
        text is "" or "on" or "off" or "nopass" or "nocommands"
            || "+-~&%><#!(".Contains(text[0], StringComparison.Ordinal)
            || text.StartsWith("all", StringComparison.Ordinal)
            || text.StartsWith("reset", StringComparison.Ordinal)
            || text.StartsWith("db=", StringComparison.Ordinal)
            || text.StartsWith("consistency=", StringComparison.Ordinal);

    private static UserRules Read(CommandTable table, string name, string[] modifiers, IReadOnlyList<Credential> known)
    {
        modifiers = [.. RuleBuilder.Join([.. modifiers.Select(User.NameOf)], out var unmatched)];
        if (unmatched is not null)
            throw new FormatException($"user '{name}': unterminated selector");
        var passwords = new Passwords(modifiers, known);
        passwords.Run();
        var builder = new RuleBuilder(table, UserRules.None);
        foreach (var (index, modifier) in modifiers.Index())
        {
            // Any invalid rule may be a password that lacks its ">", so it is not quoted.
            if (builder.Apply(modifier, passwords) is { } why)
                throw new FormatException($"user '{name}', rule {index + 1}: {why}");
        }
        return builder.Build();
    }
}
