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

    /// <summary>Its name and its rules without passwords, as they are sent to the leader.</summary>
    internal (byte[] Name, byte[] Permissions) Forwarded => _forwarded ??=
        (Encoding.Latin1.GetBytes(Name), Encoding.Latin1.GetBytes((Rules with { Credentials = [] }).ToString()));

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

    /// <summary>The read patterns of the selectors that allow a command, for one that lists keys.</summary>
    internal IEnumerable<byte[]> ReadPatternsFor(int command) =>
        from rules in Rules.Selectors.Prepend(Rules)
        where rules.Allows(command)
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
