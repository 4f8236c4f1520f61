using System.Text.RegularExpressions;

namespace KvStore;

/// <summary>
/// Keeps passwords out of a program's messages. Any error may quote a misplaced argument, also one from a library or a
/// server, so messages are filtered where they are printed. A password is recognized by its surroundings:
/// <code>
/// scheme "://" login "@"     [ user ] ":" password "@"     name "=" password     option " " password
/// </code>
/// </summary>
/// <param name="words">The command line.</param>
internal sealed partial class PasswordMask(IReadOnlyList<string> words)
{
    private const string Stars = "***";
    private const int TimeoutMs = 10_000;

    /// <summary>Room for a URL with a cloud's access token. A longer word is data, and slow to search.</summary>
    private const int MaxWordChars = 4096;

    private const RegexOptions Syntax =
        RegexOptions.IgnoreCase | RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture;

    private const string SecretName = "(pas+(w(or|ro|o|r)?d)?|pwd|secret|auth|token)";

    // The name of an actor system is no login.
    private const string AkkaPrefix = @"akka[.\w]*://[\w-]+@";
    private const string NotAkka = $"((?!{AkkaPrefix}).)";

    private static readonly string[] Signs = ["@", "password=", "://", "redis:", "rediss:", "valkey:", "valkeys:"];

    public static PasswordMask None { get; } = new([]);

    // A login extends to the last "@", since people do not escape passwords. A URL may lack its host.
    [GeneratedRegex(
        $"""
        {AkkaPrefix}
        | (?<=(redis|valkey)s?:/+(?!/)) (?<secret>.+) (?<after>@)
        | (?<=\w\w:/+(?!/)) (?<secret>[^/]+?|[^/:]*:{NotAkka}*) (?<after>@) (?!{NotAkka}*@)
        | (?<before>:) (?<=(redis|valkey)s?://[^/:@\[]*:) (?![0-9]+\b) (?<secret>[^@]+) $
        | (?<before>{SecretName}\ ?=\ ?) (?<secret>[^…].*)
        | (?<before>:) (?![/\\]) (?<secret>{NotAkka}+) (?<after>@)
        """,
        Syntax | RegexOptions.Singleline,
        TimeoutMs)]
    private static partial Regex Passwords { get; }

    [GeneratedRegex($@"^( -a | (--?|kv\.|akka\.) [\w.-]*? {SecretName} =? )$", Syntax, TimeoutMs)]
    private static partial Regex PasswordOption { get; }

    [GeneratedRegex(@"[^\s'""]+", Syntax, TimeoutMs)]
    private static partial Regex Word { get; }

    /// <summary>Whether the word has a password in one of the forms above.</summary>
    public static bool HasPassword(string word) => PasswordsIn(word).Any();

    public static bool MayHavePassword(string word) =>
        Array.Exists(Signs, part => word.Contains(part, StringComparison.OrdinalIgnoreCase));

    /// <summary>The word as an error may quote it. Any part of a mistyped URL may be the password.</summary>
    public static string Apply(string word) => MayHavePassword(word) ? "<hidden: it may contain a password>" : word;

    /// <summary>Hides whatever looks like a password. Not for text with keys, such as user:ann@shop.</summary>
    public static string HideAny(string text) => Word.Replace(
        text, static word => word.Length > MaxWordChars ? word.Value : Passwords.Replace(word.Value, Shown));

    /// <summary>Hides the passwords of the command line.</summary>
    public string Hide(string message)
    {
        // Longest first, since one may contain another.
        foreach (var match in words.SelectMany(PasswordsIn).OrderByDescending(static match => match.Length))
            message = message.Replace(match.Value, Shown(match), StringComparison.Ordinal);
        foreach (var value in words.Skip(1).Where((word, before) => word.Length > 0 && IsPasswordOption(words[before])))
        {
            var asWord = $@"(?<![\w-]){Regex.Escape(value)}(?![\w-])";
            message = Regex.Replace(message, asWord, Stars, RegexOptions.None, TimeSpan.FromMilliseconds(TimeoutMs));
        }
        return message;
    }

    private static IEnumerable<Match> PasswordsIn(string word) =>
        word.Length > MaxWordChars ? [] : Passwords.Matches(word).Where(static match => match.Groups["secret"].Success);

    private static bool IsPasswordOption(string word) => PasswordOption.IsMatch(word);

    private static string Shown(Match match) =>
        match.Groups["secret"].Success ? $"{match.Groups["before"]}{Stars}{match.Groups["after"]}" : match.Value;
}
