namespace KvStore.Commands.Values;

/// <summary>
/// Redis's glob, byte by byte, wherever there is one: KEYS, SCAN, PSUBSCRIBE, CONFIG GET and the rules of users.
/// <code>
/// pattern = { "*" | "?" | class | "\" byte | byte }
/// class   = "[" [ "^" ] { byte "-" byte | "\" byte | byte } "]"    an unclosed class ends with the pattern
/// </code>
/// Only the last star is ever retried, and where that takes too long <see cref="GlobStates"/> goes on: so time grows
/// with the length of the text, whatever the pattern is.
/// </summary>
public static class GlobPattern
{
    /// <summary>
    /// The longest pattern that a client may give: many times what any needs, and few enough that the longest key is
    /// matched in a millisecond.
    /// </summary>
    public const int MaxBytes = 1024;

    // Bytes of the pattern that are looked at before its states are: these cost about as much to set up.
    private const int Patience = 32 * 1024;

    /// <summary>True when <paramref name="pattern"/> matches all of <paramref name="text"/>.</summary>
    public static bool IsMatch(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> text, bool ignoreCase = false)
    {
        var p = 0;
        var t = 0;
        var afterStar = -1;
        var retryFrom = 0;
        var looked = 0;
        while (t < text.Length)
        {
            if (p < pattern.Length && pattern[p] == '*')
            {
                afterStar = ++p;
                retryFrom = t;
                if (p == pattern.Length)
                    return true;
            }
            else if (p < pattern.Length && TakeOne(pattern, ref p, text[t], ignoreCase))
            {
                t++;
            }
            else if (looked > Patience)
            {
                return GlobStates.IsMatch(pattern, text, ignoreCase);
            }
            else if (afterStar >= 0)
            {
                looked += p - afterStar;
                p = afterStar;
                t = ++retryFrom;
            }
            else
            {
                return false;
            }
        }
        while (p < pattern.Length && pattern[p] == '*')
            p++;
        return p == pattern.Length;
    }

    /// <summary>Matches one element against one byte and moves behind the element.</summary>
    internal static bool TakeOne(ReadOnlySpan<byte> pattern, ref int p, byte b, bool ignoreCase)
    {
        switch (pattern[p])
        {
            case (byte)'?':
                p++;
                return true;
            case (byte)'[':
                return TakeClass(pattern, ref p, b, ignoreCase);
            case (byte)'\\' when p + 1 < pattern.Length:
                p += 2;
                return Fold(pattern[p - 1], ignoreCase) == Fold(b, ignoreCase);
            default:
                return Fold(pattern[p++], ignoreCase) == Fold(b, ignoreCase);
        }
    }

    private static bool TakeClass(ReadOnlySpan<byte> pattern, ref int p, byte b, bool ignoreCase)
    {
        p++;
        var negated = p < pattern.Length && pattern[p] == '^';
        if (negated)
            p++;
        var matched = false;
        var folded = Fold(b, ignoreCase);
        for (; p < pattern.Length && pattern[p] != ']'; p++)
        {
            if (pattern[p] == '\\' && p + 1 < pattern.Length)
            {
                matched |= pattern[++p] == b;
            }
            else if (p + 2 < pattern.Length && pattern[p + 1] == '-')
            {
                var low = Fold(Math.Min(pattern[p], pattern[p + 2]), ignoreCase);
                var high = Fold(Math.Max(pattern[p], pattern[p + 2]), ignoreCase);
                matched |= folded >= low && folded <= high;
                p += 2;
            }
            else
            {
                matched |= Fold(pattern[p], ignoreCase) == folded;
            }
        }
        if (p < pattern.Length)
            p++;
        return matched != negated;
    }

    private static byte Fold(byte b, bool ignoreCase) =>
        ignoreCase && b is >= (byte)'A' and <= (byte)'Z' ? (byte)(b | 0x20) : b;
}
