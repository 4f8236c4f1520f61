using System.Buffers;
using System.Globalization;

namespace KvStore.Commands.Values.Json;

/// <summary>
/// Follows the most common paths through <see cref="CompactJson"/> without copying or allocating. Other paths, and
/// those without a match, are left to <see cref="PathParser"/>.
/// <code>
/// path = "." | "$" { step } | step { step }
/// step = "." name | "[" digits "]"
/// </code>
/// </summary>
internal static class PlainPath
{
    /// <summary>A match that ends later is found faster by the <see cref="JsonOutline"/>.</summary>
    private const int MaxScannedBytes = 8 * 1024;

    private static readonly SearchValues<byte> NameBytes =
        SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-"u8);

    /// <summary>The only match; empty if there is none near the start, or the path is not plain.</summary>
    public static ReadOnlySpan<byte> Find(ReadOnlySpan<byte> text, scoped ReadOnlySpan<byte> path, JsonBudget budget)
    {
        if (path is [(byte)'.' or (byte)'$'])
            return text;
        if (path.Length is 0 or > PathParser.MaxBytes)
            return default;
        text = text[..Math.Min(text.Length, MaxScannedBytes)];
        budget.SpendBytes(text.Length + path.Length);
        // The text is cut to begin with the match so far.
        for (path = path[0] == '$' ? path[1..] : path; !path.IsEmpty && !text.IsEmpty;)
        {
            var word = path[1..].IndexOfAnyExcept(NameBytes) is >= 0 and var length ? path.Slice(1, length) : path[1..];
            var isName = path[0] == '.' && !word.IsEmpty;
            var isIndex = path[0] == '[' && path[(1 + word.Length)..] is [(byte)']', ..];
            text = isName ? SkipToName(text, word) : isIndex ? SkipToIndex(text, word) : default;
            path = path[(word.Length + (isIndex ? 2 : 1))..];
        }
        return EndOf(text, 0) is var end && end < text.Length ? text[..end] : default;
    }

    private static ReadOnlySpan<byte> SkipToName(ReadOnlySpan<byte> text, scoped ReadOnlySpan<byte> name)
    {
        if (!text.StartsWith("{\""u8))
            return default;
        for (var at = 0; at < text.Length && text[at] != '}';)
        {
            var quote = ClosingQuote(text, at + 1);
            if (quote + 2 < text.Length && text[(at + 2)..quote].SequenceEqual(name))
                return text[(quote + 2)..];
            at = EndOf(text, quote + 2);
        }
        return default;
    }

    private static ReadOnlySpan<byte> SkipToIndex(ReadOnlySpan<byte> text, scoped ReadOnlySpan<byte> digits)
    {
        if (text is not [(byte)'[', not (byte)']', ..]
            || !int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var index))
            return default;
        for (var at = 0; at < text.Length && text[at] != ']'; at = EndOf(text, at + 1))
        {
            if (index-- == 0)
                return text[(at + 1)..];
        }
        return default;
    }

    // The position of the comma or bracket after a child. Utf8JsonReader would validate the text again.
    private static int EndOf(ReadOnlySpan<byte> text, int at)
    {
        for (var depth = 0; at < text.Length; at++)
        {
            var next = (char)text[at];
            if (next == '"')
                at = ClosingQuote(text, at);
            else if (next is '[' or '{')
                depth++;
            else if (next is ']' or '}' ? depth-- == 0 : next == ',' && depth == 0)
                return at;
        }
        return at;
    }

    private static int ClosingQuote(ReadOnlySpan<byte> text, int at)
    {
        for (at++; at < text.Length && text[at] != '"'; at++)
        {
            if (text[at] == '\\')
                at++;
        }
        return at;
    }
}
