namespace KvStore.Commands.Values.Rdb;

/// <summary>
/// The LZF compression of Marc Lehmann, in which Redis dumps longer strings:
/// <code>
/// text    = { literal | copy }
/// literal = 000nnnnn, n + 1 bytes
/// copy    = lllddddd dddddddd              l + 2 bytes from d + 1 bytes back, where l is from 1 to 6
///         | 111ddddd llllllll dddddddd     l + 9 bytes
/// </code>
/// </summary>
internal static class Lzf
{
    /// <summary>The greatest expansion: a copy of 3 bytes yields 264.</summary>
    private const int MaxRatio = 88;

    /// <summary>Whether a text can have this compressed length. Check it before allocating either.</summary>
    public static bool IsPlausible(ulong compressedLength, int textLength) =>
        compressedLength <= 2UL * (ulong)textLength && (ulong)textLength <= compressedLength * MaxRatio;

    /// <summary>Expands all of <paramref name="compressed"/>; false when it does not fill the text exactly.</summary>
    public static bool TryExpand(ReadOnlySpan<byte> compressed, Span<byte> text)
    {
        var input = new ByteCursor(compressed);
        var at = 0;
        while (at < text.Length && !input.HasFailed)
        {
            if (!TryExpandNext(ref input, text, ref at))
                return false;
        }
        return !input.HasFailed && input.Remaining == 0;
    }

    /// <summary>Expands one literal or copy at a position, and advances that. False if it does not fit.</summary>
    public static bool TryExpandNext(ref ByteCursor input, scoped Span<byte> text, ref int at)
    {
        var control = input.Byte();
        if (control < 0x20)
        {
            var literal = input.Take(control + 1UL);
            if (!literal.TryCopyTo(text[at..]))
                return false;
            at += literal.Length;
            return true;
        }
        var length = (control >> 5) + 2;
        if (length == 9)
            length += input.Byte();
        var from = at - (((control & 0x1F) << 8) | input.Byte()) - 1;
        if (from < 0 || length > text.Length - at)
            return false;
        // A copy may reach into what it writes, and so repeat it. Each step can copy all that is there by then.
        for (var end = at + length; at < end;)
        {
            var step = Math.Min(at - from, end - at);
            text.Slice(from, step).CopyTo(text[at..]);
            at += step;
        }
        return true;
    }
}
