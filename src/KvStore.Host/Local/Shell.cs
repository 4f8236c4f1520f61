namespace KvStore.Host.Local;

/// <summary>Formats commands for a user to paste into a POSIX shell.</summary>
internal static class Shell
{
    public static string Line(IEnumerable<string> command) => string.Join(' ', command.Select(Quote));

    private static string Quote(string argument) =>
        argument.All(static c => char.IsAsciiLetterOrDigit(c) || "/._-:=,@%+".Contains(c, StringComparison.Ordinal))
            ? argument
            : $"'{argument.Replace("'", "'\\''", StringComparison.Ordinal)}'";
}
