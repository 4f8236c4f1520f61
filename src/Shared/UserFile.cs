using System.Text.Unicode;

namespace KvStore;

/// <summary>
/// Reads text files that people write: UTF-8, or what a byte order mark says, with any line ends. Bytes that are not
/// valid in the encoding are an error, since a replacement character would silently change a name or a setting.
/// </summary>
internal static class UserFile
{
    // Far more than any configuration, list of users or password.
    private const int MaxBytes = 64 * 1024 * 1024;

    /// <summary>The text, with its line ends as they are.</summary>
    /// <exception cref="IOException">The file can't be read, is too long, or is not text.</exception>
    /// <exception cref="UnauthorizedAccessException">The file may not be read.</exception>
    public static string ReadText(string path)
    {
        var bytes = ReadBytes(path);
        using var reader = new StreamReader(new MemoryStream(bytes));
        var text = reader.ReadToEnd();
        // The reader replaces invalid bytes. A strict encoding would not tell the line, nor apply to UTF-16.
        if (text.IndexOf('\uFFFD', StringComparison.Ordinal) is >= 0 and var at && !Utf8.IsValid(bytes))
        {
            var encoding = reader.CurrentEncoding.WebName.ToUpperInvariant();
            throw new IOException($"line {Lines(text[..at]).Length} is not valid {encoding}; save the file as UTF-8");
        }
        return text.Contains('\0', StringComparison.Ordinal)
            ? throw new IOException("it contains NUL bytes, as UTF-16 without a byte order mark does; save it as UTF-8")
            : text;
    }

    /// <summary>The lines, which may end in LF, CRLF or CR.</summary>
    /// <inheritdoc cref="ReadText" path="/exception"/>
    public static string[] ReadLines(string path) => Lines(ReadText(path));

    /// <summary>
    /// A password: the text without line ends and blank lines after it. Spaces on its line count. Invalid bytes become
    /// U+FFFD instead of an error, so a node and <c>kv</c> that share a file of any bytes agree on the password.
    /// </summary>
    /// <exception cref="IOException">The file can't be read, or is too long.</exception>
    /// <exception cref="UnauthorizedAccessException">The file may not be read.</exception>
    public static string ReadPassword(string path)
    {
        using var reader = new StreamReader(new MemoryStream(ReadBytes(path)));
        var text = reader.ReadToEnd();
        var end = text.IndexOfAny(['\r', '\n'], text.TrimEnd().Length);
        return end < 0 ? text : text[..end];
    }

    private static string[] Lines(string text) => text.Split(["\r\n", "\n", "\r"], StringSplitOptions.None);

    // The path may name a pipe, which has no length.
    private static byte[] ReadBytes(string path)
    {
        using var file = File.OpenRead(path);
        using var all = new MemoryStream();
        Span<byte> block = stackalloc byte[4096];
        while (file.Read(block) is > 0 and var count)
        {
            if (all.Length + count > MaxBytes)
                throw new IOException($"it is longer than {MaxBytes} bytes");
            all.Write(block[..count]);
        }
        return all.ToArray();
    }
}
