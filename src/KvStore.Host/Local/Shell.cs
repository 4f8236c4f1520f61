using System.Text;

namespace KvStore.Host.Local;

/// <summary>Formats commands for a user to paste into a POSIX shell, or into PowerShell on Windows.</summary>
internal sealed class Shell(bool isWindows)
{
    public static Shell Current { get; } = new(OperatingSystem.IsWindows());

    public string Line(IReadOnlyList<string> command) =>
        isWindows ? PowerShellLine(command) : string.Join(' ', command.Select(PosixQuote));

    /// <summary>Commands for a first try of a cluster.</summary>
    /// <param name="firstPort">The gateway port of the first node.</param>
    /// <param name="lastPort">The gateway port of the last node.</param>
    /// <param name="kv">The path of <c>kv</c>; null if it was not found.</param>
    public IEnumerable<string> Hints(int firstPort, int lastPort, string? kv)
    {
        if (isWindows)
        {
            // Windows has no printf, nc or redis-cli.
            yield return Line([kv ?? "kv", $"{firstPort}", "SET", "name", "john"]);
            yield return Line([kv ?? "kv", $"{lastPort}", "GET", "name"]);
        }
        else
        {
            yield return $"printf 'SET name john\\nGET name\\nQUIT\\n' | nc localhost {firstPort}";
            yield return $"redis-cli -p {lastPort} GET name";
        }
        if (kv is not null)
            yield return Line([kv, "cluster", "show", "--at", $"{firstPort}"]);
    }

    private static bool IsPlain(string argument, string punctuation) =>
        argument.Length > 0
        && argument.All(c => char.IsAsciiLetterOrDigit(c) || punctuation.Contains(c, StringComparison.Ordinal));

    private static bool IsPlainOnWindows(string argument) => IsPlain(argument, @"\/._-:=+");

    private static string PosixQuote(string argument) =>
        IsPlain(argument, "/._-:=,@%+") ? argument : $"'{argument.Replace("'", "'\\''", StringComparison.Ordinal)}'";

    // PowerShell 5 drops double quotes inside an argument and PowerShell 7 keeps them. After --% both pass the rest of
    // the line to the program unparsed.
    private static string PowerShellLine(IReadOnlyList<string> command)
    {
        var program = IsPlainOnWindows(command[0])
            ? command[0]
            : $"& '{command[0].Replace("'", "''", StringComparison.Ordinal)}'";
        var arguments = command.Skip(1).ToList();
        return arguments.TrueForAll(IsPlainOnWindows)
            ? string.Join(' ', [program, .. arguments])
            : string.Join(' ', [program, "--%", .. arguments.Select(WindowsQuote)]);
    }

    // The rules of the C runtime: backslashes are literal, except before a double quote.
    private static string WindowsQuote(string argument)
    {
        if (IsPlainOnWindows(argument))
            return argument;
        var quoted = new StringBuilder("\"");
        var backslashes = 0;
        foreach (var c in argument)
        {
            if (c == '"')
                quoted.Append('\\', backslashes + 1);
            backslashes = c == '\\' ? backslashes + 1 : 0;
            quoted.Append(c);
        }
        return quoted.Append('\\', backslashes).Append('"').ToString();
    }
}
