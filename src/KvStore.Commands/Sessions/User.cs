using System.Text;

namespace KvStore.Commands.Sessions;

/// <summary>
/// A user, as connections that have logged in as it know it: what changes of it holds for them with their next command.
/// Used on the store's turn, but for what <see cref="UserRules"/> gives away.
/// </summary>
public sealed class User
{
    /// <summary>The name of the user that a connection is which has not said otherwise.</summary>
    public const string Default = "default";

    /// <summary>Ends the forwarded name of a job. No user's name can contain it.</summary>
    internal const char JobSuffix = ' ';

    private (byte[] Name, byte[] Permissions)? _forwarded;

    /// <summary>Creates a user.</summary>
    public User(string name, UserRules rules)
    {
        Name = name;
        Rules = rules;
        Change(rules);
    }

    /// <summary>Who has not logged in where that is asked for.</summary>
    public static User Anonymous { get; } = new("", UserRules.None);

    /// <summary>Its name.</summary>
    public string Name { get; }

    /// <summary>How it logs in, and what it may do.</summary>
    public UserRules Rules { get; private set; }

    /// <summary>Whether there is nothing to ask before a command of it is executed.</summary>
    public bool MayDoAll { get; private set; }

    /// <summary>True for a job of the node, which may use the commands that are disabled or renamed.</summary>
    internal bool IsJob { get; init; }

    /// <summary>Its name and its rules without passwords, as they are sent to the leader.</summary>
    internal (byte[] Name, byte[] Permissions) Forwarded => _forwarded ??= (
        Encoding.Latin1.GetBytes(IsJob ? Name + JobSuffix : Name),
        Encoding.Latin1.GetBytes(ForwardedRules.ToString()));

    // Each request has its own levels.
    private UserRules ForwardedRules => Rules with { Credentials = [], Level = null };

    /// <summary>
    /// A configured name, as the store knows it: clients send UTF-8, of which the store sees the bytes.
    /// </summary>
    public static string NameOf(string text) => Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text));

    /// <summary>Gives it other rules.</summary>
    internal void Change(UserRules rules)
    {
        Rules = rules;
        MayDoAll = rules.IsUnlimited;
        _forwarded = null;
    }

    /// <summary>Its own rules and its selectors, as far as they allow a command in a database.</summary>
    /// <param name="command">The command's ordinal.</param>
    /// <param name="first">Its first argument; empty for none.</param>
    /// <param name="database">The database of the keys that it uses without naming them.</param>
    internal List<UserRules> RulesFor(int command, ReadOnlySpan<byte> first, int database)
    {
        List<UserRules> found = [];
        if (Rules.Selectable?.Contains(database) == false)
            return found;
        foreach (var rules in Rules.Selectors.Prepend(Rules))
        {
            if (rules.Databases?.Contains(database) != false && rules.Allows(command, first))
                found.Add(rules);
        }
        return found;
    }

    /// <summary>The read patterns of <see cref="RulesFor"/>, for a command that lists keys.</summary>
    internal IEnumerable<byte[]> ReadPatternsFor(int command, ReadOnlySpan<byte> first, int database) =>
        from rules in RulesFor(command, first, database)
        from keys in rules.Keys
        where keys.Reads
        select keys.Pattern;

    /// <summary>Tells a password right or wrong at once; null where that takes long.</summary>
    internal bool? Accepts(ReadOnlySpan<byte> password)
    {
        if (!Rules.IsOn)
            return false;
        if (Rules.TakesAnyPassword)
            return true;
        bool? isRight = false;
        foreach (var credential in Rules.Credentials)
        {
            var known = credential.IsKnown(password);
            if (known == true)
                return true;
            isRight = known is null ? null : isRight;
        }
        return isRight;
    }
}
