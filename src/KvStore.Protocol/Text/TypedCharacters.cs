namespace KvStore.Protocol.Text;

/// <summary>
/// Names characters that come with text pasted from a web page or a word processor. They look like spaces and quotes
/// but are data, so they are only mentioned to explain an error.
/// </summary>
public static class TypedCharacters
{
    /// <summary>A hint if the UTF-8 text contains a space that separates no arguments; otherwise null.</summary>
    public static string? HintOnSpaces(ReadOnlySpan<byte> text)
    {
        var name = text.IndexOf("\u00A0"u8) >= 0 ? "a no-break space (U+00A0)"
            : text.IndexOf("\u202F"u8) >= 0 ? "a narrow no-break space (U+202F)"
            : text.IndexOf("\u2007"u8) >= 0 ? "a figure space (U+2007)"
            : text.IndexOf("\u200B"u8) >= 0 ? "a zero-width space (U+200B)"
            : text.IndexOf("\u3000"u8) >= 0 ? "an ideographic space (U+3000)"
            : null;
        return name is null ? null : $"the command contains {name}; only plain spaces separate arguments";
    }

    /// <summary>A hint if the UTF-8 argument begins with a curly quote; otherwise null.</summary>
    public static string? HintOnQuotes(ReadOnlySpan<byte> argument) =>
        // U+2018 to U+201F.
        argument is [0xE2, 0x80, >= 0x98 and <= 0x9F, ..]
            ? "curly quotes do not quote an argument; use straight ones (\")"
            : null;
}
