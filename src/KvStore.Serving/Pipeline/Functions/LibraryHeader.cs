using KvStore.Core.Replication.Messages;

namespace KvStore.Serving.Pipeline.Functions;

/// <summary>The first line of a library: <c>"#!lua" " " "name=" name LF</c>. Errors are those of Redis.</summary>
internal static class LibraryHeader
{
    /// <summary>Leaves room for the longest name, and bounds the errors that quote the line.</summary>
    private const int MaxBytes = 4096;

    /// <summary>Reads the library's name. Returns null, or a complete error line.</summary>
    public static string? Read(string code, out string name)
    {
        name = "";
        if (!code.StartsWith("#!", StringComparison.Ordinal))
            return "ERR Missing library metadata";
        var length = code.IndexOf('\n', StringComparison.Ordinal);
        if (length is < 0 or > MaxBytes)
            return "ERR Invalid library metadata";
        var words = code[..length].Split([' ', '\t', '\r'], StringSplitOptions.RemoveEmptyEntries);
        string? given = null;
        foreach (var word in words[1..])
        {
            if (!word.StartsWith("name=", StringComparison.OrdinalIgnoreCase))
                return $"ERR Invalid metadata value given: {word}";
            if (given is not null)
                return "ERR Invalid metadata value, name argument was given multiple times";
            given = word["name=".Length..];
        }
        if (given is null)
            return "ERR Library name was not given";
        name = given is ['"', .., '"'] or ['\'', .., '\''] ? given[1..^1] : given;
        if (name.Length == 0 || !name.All(static c => char.IsAsciiLetterOrDigit(c) || c == '_'))
            return "ERR Library names can only contain letters, numbers, or underscores(_) and must be at least one character long";
        if (name.Length > DefinitionSet.MaxLibraryNameBytes)
            return $"ERR a library's name must not exceed {DefinitionSet.MaxLibraryNameBytes} bytes";
        return words[0].Equals("#!lua", StringComparison.OrdinalIgnoreCase)
            ? null
            : $"ERR Engine '{words[0][2..]}' not found";
    }
}
