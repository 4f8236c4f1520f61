using System.Text;

namespace KvStore;

/// <summary>
/// Reads text files that people write: UTF-8, or what a byte order mark says, with any line ends. Bytes that are not
/// valid in the encoding are an error, since a replacement character would silently change a name or a setting.
/// </summary>
internal static class UserFile
{
    // Far more than any configuration, list of users or password.
    private const int MaxBytes = 64 * 1024 * 1024;

    // UTF-32's little-endian mark begins with UTF-16's.
    private static readonly Encoding[] Encodings =
    [
        new UTF8Encoding(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true),
        new UTF32Encoding(bigEndian: false, byteOrderMark: true, throwOnInvalidCharacters: true),
        new UTF32Encoding(bigEndian: true, byteOrderMark: true, throwOnInvalidCharacters: true),
        new UnicodeEncoding(bigEndian: false, byteOrderMark: true, throwOnInvalidBytes: true),
        new UnicodeEncoding(bigEndian: true, byteOrderMark: true, throwOnInvalidBytes: true),
    ];

    /// <summary>The text, with its line ends as they are.</summary>
    /// <exception cref="IOException">The file can't be read, is too long, or is not text.</exception>
    /// <exception cref="UnauthorizedAccessException">The file may not be read.</exception>
    public static string ReadText(string path)
    {
        var bytes = ReadBytes(path);
        var marked = Array.Find(Encodings, encoding => bytes.AsSpan().StartsWith(encoding.Preamble));
        var content = bytes.AsSpan(marked?.Preamble.Length ?? 0);
        var encoding = marked ?? Encodings[0];
        if (marked is null && content.Contains((byte)0))
            throw new IOException("it contains NUL bytes, as UTF-16 without a byte order mark does; save it as UTF-8");
        try
        {
            return encoding.GetString(content);
        }
        catch (DecoderFallbackException error)
        {
            var valid = content[..Math.Clamp(error.Index, 0, content.Length)];
            var line = Lines(Encoding.GetEncoding(encoding.CodePage).GetString(valid)).Length;
            throw new IOException(
                $"line {line} is not valid {encoding.WebName.ToUpperInvariant()}; save the file as UTF-8", error);
        }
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
