using System.Text.Unicode;

namespace KvStore;

/// <summary>
/// Reads every small file that a setting or an option names, so that none can exhaust the memory. Text is UTF-8, or
/// what a byte order mark says, with any line ends. Bytes that are not valid in the encoding are an error, since a
/// replacement character would silently change a name or a setting, and make different passwords equal.
/// </summary>
internal static class UserFile
{
    /// <summary>Far more than any configuration, list of users or bundle of certificates.</summary>
    public const int MaxBytes = 4 * 1024 * 1024;

    /// <summary>The text, with its line ends as they are.</summary>
    /// <exception cref="IOException">The file can't be read, is too long, or is not text.</exception>
    /// <exception cref="UnauthorizedAccessException">The file may not be read.</exception>
    public static string ReadText(string path)
    {
        var text = Decode(ReadBytes(path), "save the file as UTF-8");
        return text.Contains('\0', StringComparison.Ordinal)
            ? throw new IOException("it contains NUL bytes, as UTF-16 without a byte order mark does; save it as UTF-8")
            : text;
    }

    /// <summary>The lines, which may end in LF, CRLF or CR.</summary>
    /// <inheritdoc cref="ReadText" path="/exception"/>
    public static string[] ReadLines(string path) => Lines(ReadText(path));

    /// <summary>A password: the text without line ends and blank lines after it. Spaces on its line count.</summary>
    /// <inheritdoc cref="ReadText" path="/exception"/>
    public static string ReadPassword(string path)
    {
        var text = Decode(ReadBytes(path), "save it as UTF-8, or write random bytes as text: openssl rand -hex 32");
        var end = text.IndexOfAny(['\r', '\n'], text.TrimEnd().Length);
        return end < 0 ? text : text[..end];
    }

    /// <summary>The bytes. The path may name a pipe, which has no length.</summary>
    /// <exception cref="IOException">The file can't be read, or is too long.</exception>
    /// <exception cref="UnauthorizedAccessException">The file may not be read.</exception>
    public static byte[] ReadBytes(string path)
    {
        if (path.Length == 0 || path.Contains('\0', StringComparison.Ordinal))
            throw new IOException("it is not a valid path");
        if (Directory.Exists(path))
            throw new IOException("it is a folder; name a file");
        using var file = File.OpenRead(path);
        using var all = new MemoryStream();
        Span<byte> block = stackalloc byte[4096];
        while (file.Read(block) is > 0 and var count)
        {
            if (all.Length + count > MaxBytes)
                throw new IOException($"it is longer than {MaxBytes >> 20} MiB; check that it is the right file");
            all.Write(block[..count]);
        }
        return all.ToArray();
    }

    private static string Decode(byte[] bytes, string remedy)
    {
        using var reader = new StreamReader(new MemoryStream(bytes));
        var text = reader.ReadToEnd();
        // The reader replaces invalid bytes. A strict encoding would not tell the line, nor apply to UTF-16.
        if (text.IndexOf('\uFFFD', StringComparison.Ordinal) is >= 0 and var at && !Utf8.IsValid(bytes))
        {
            var encoding = reader.CurrentEncoding.WebName.ToUpperInvariant();
            throw new IOException($"line {Lines(text[..at]).Length} is not valid {encoding}; {remedy}");
        }
        return text;
    }

    private static string[] Lines(string text) => text.Split(["\r\n", "\n", "\r"], StringSplitOptions.None);
}
