namespace KvStore.Scripting.Sandbox;

/// <summary>Where the tokens of Lua end, as far as <see cref="SourceTranslator"/> has to tell them apart.</summary>
internal static class LuaToken
{
    /// <summary>
    /// The place behind the token that begins at a place. A string, a comment, a number and a word are one each, and so
    /// are <c>..</c> and <c>...</c>; of anything else it is a byte.
    /// </summary>
    public static int EndOf(ReadOnlySpan<byte> source, int at)
    {
        var rest = source[at..];
        if (rest is [(byte)'"' or (byte)'\'', ..])
            return at + QuotedLength(rest);
        if (rest.StartsWith("--"u8))
            return at + CommentLength(rest);
        if (rest[0] == '[' && LongLength(rest) is > 0 and var length)
            return at + length;
        if (rest.StartsWith("..."u8))
            return at + 3;
        if (rest.StartsWith(".."u8))
            return at + 2;
        if (char.IsAsciiDigit((char)rest[0]) || (rest is [(byte)'.', var next, ..] && char.IsAsciiDigit((char)next)))
            return at + NumberLength(rest);
        var name = 0;
        while (name < rest.Length && IsOfWord(rest[name]))
            name++;
        return at + Math.Max(name, 1);
    }

    /// <summary>True for a byte of words and numbers.</summary>
    public static bool IsOfWord(byte value) => char.IsAsciiLetterOrDigit((char)value) || value == '_';

    /// <summary>Whether the text begins, after spaces, with a decimal integer of at most so many digits.</summary>
    public static bool BeginsWithInteger(ReadOnlySpan<byte> text, int maxDigits)
    {
        text = text.TrimStart((byte)' ');
        return !text.IsEmpty && EndOf(text[..Math.Min(text.Length, maxDigits + 1)], 0) is var end && end <= maxDigits
            && !text[..end].ContainsAnyExceptInRange((byte)'0', (byte)'9');
    }

    /// <summary>Whether a script has the word <c>load</c> or <c>loadstring</c>.</summary>
    public static bool NamesLoad(ReadOnlySpan<byte> source)
    {
        for (var at = 0; at < source.Length;)
        {
            var token = source[at..EndOf(source, at)];
            if (token.SequenceEqual("load"u8) || token.SequenceEqual("loadstring"u8))
                return true;
            at += token.Length;
        }
        return false;
    }

    private static int QuotedLength(ReadOnlySpan<byte> text)
    {
        for (var i = 1; i < text.Length; i++)
        {
            if (text[i] == '\\')
                i++;
            else if (text[i] == text[0] || text[i] == '\n')
                return i + 1;
        }
        return text.Length;
    }

    private static int CommentLength(ReadOnlySpan<byte> text)
    {
        if (text.Length > 2 && text[2] == '[' && LongLength(text[2..]) is > 0 and var length)
            return length + 2;
        var end = text.IndexOf((byte)'\n');
        return end < 0 ? text.Length : end;
    }

    // "[[ … ]]", with any number of "=" between the brackets; 0 where it is none.
    private static int LongLength(ReadOnlySpan<byte> text)
    {
        var level = text[1..].IndexOfAnyExcept((byte)'=');
        if (level < 0 || text[level + 1] != '[')
            return 0;
        Span<byte> close = new byte[level + 2];
        close.Fill((byte)'=');
        close[0] = close[^1] = (byte)']';
        var end = text.IndexOf(close);
        return end < 0 ? text.Length : end + close.Length;
    }

    // As Lua reads one: with all letters and dots that follow, and the sign of an exponent.
    private static int NumberLength(ReadOnlySpan<byte> text)
    {
        var isHexadecimal = text.Length > 1 && text[0] == '0' && (text[1] | 0x20) == 'x';
        var hasLetter = false;
        var i = 1;
        while (i < text.Length)
        {
            // Lua 5.1 takes no dots after a letter, so 1e15..'' is a concatenation.
            hasLetter |= char.IsAsciiLetter((char)text[i]);
            if (hasLetter && text[i..].StartsWith(".."u8))
                break;
            var isSign = text[i] is (byte)'+' or (byte)'-' && (text[i - 1] | 0x20) == (isHexadecimal ? 'p' : 'e');
            if (!isSign && text[i] != '.' && !char.IsAsciiLetterOrDigit((char)text[i]))
                break;
            i++;
        }
        return i;
    }
}
