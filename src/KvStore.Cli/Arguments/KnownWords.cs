using System.Text;
using KvStore.Commands;

namespace KvStore.Cli.Arguments;

/// <summary>The names of commands and verbs, and the name that a mistyped word probably stands for.</summary>
internal static class KnownWords
{
    private static IEnumerable<string> Verbs => DataArguments.Verbs.Keys.Append("cluster");

    private static IEnumerable<string> Commands => StoreCommands.Table.All.Select(static command => command.Name);

    public static bool IsCommand(string word) => Commands.Contains(word.ToLowerInvariant(), StringComparer.Ordinal);

    public static string? VerbOrCommandLike(string word) => Like(word, Verbs.Concat(Commands));

    /// <summary>The command or subcommand that was probably meant, if the error says that it is unknown.</summary>
    public static string? CommandLike(IReadOnlyList<byte[]> command, string error)
    {
        if (error.StartsWith("ERR unknown command", StringComparison.Ordinal))
            return Like(Encoding.UTF8.GetString(command[0]), Commands);
        if (!error.StartsWith("ERR unknown subcommand", StringComparison.Ordinal) || command.Count < 2)
            return null;
        var subcommands = StoreCommands.Table.All
            .Where(known => Ascii.EqualsIgnoreCase(command[0], known.Name))
            .SelectMany(static known => known.Subcommands)
            .Select(static subcommand => subcommand.Name.Split('|')[^1]);
        return Like(Encoding.UTF8.GetString(command[1]), subcommands);
    }

    // A word that is spelt right needs no suggestion, even if the server lacks the command.
    private static string? Like(string word, IEnumerable<string> names)
    {
        var typed = word.ToLowerInvariant();
        if (Spelling.Nearest(typed, names) is not { } name || name == typed)
            return null;
        return IsCommand(name) && word.Any(char.IsAsciiLetterUpper) ? name.ToUpperInvariant() : name;
    }
}
