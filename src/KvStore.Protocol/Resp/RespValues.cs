using System.Runtime.CompilerServices;

namespace KvStore.Protocol.Resp;

/// <summary>
/// Reads the replies that a <see cref="ReplyWriter"/> has written in RESP2 or RESP3, on this node or another. Anything
/// else, or a reply that is cut short, causes a <see cref="FormatException"/>.
/// <code>
/// value = ("$" | "=") length CRLF [ bytes CRLF ]      a string; no bytes if the length is -1
///       | ("*" | "~" | ">" | "%") count CRLF values   an aggregate; a map counts pairs
///       | type text CRLF
/// </code>
/// </summary>
public static class RespValues
{
    /// <summary>Whether the first value is an error.</summary>
    public static bool IsError(ReadOnlyMemory<byte> value) => value.Span is [(byte)'-', ..];

    /// <summary>Whether the first value, which must not be an integer, is a null.</summary>
    public static bool IsNull(ReadOnlyMemory<byte> value) => value.Span is [(byte)'_', ..] or [_, (byte)'-', ..];

    /// <summary>The value of an integer, or the length of an array or string.</summary>
    public static long NumberOf(ReadOnlyMemory<byte> value) => NumberIn(TextOf(value.Span));

    /// <summary>The contents of a bulk string.</summary>
    public static ReadOnlySpan<byte> BytesOf(ReadOnlyMemory<byte> bulk) => ElementsOf(bulk).Span[..(int)NumberOf(bulk)];

    /// <summary>The elements of an array, as a sequence of values.</summary>
    public static ReadOnlyMemory<byte> ElementsOf(ReadOnlyMemory<byte> array) =>
        array[(TextOf(array.Span).Length + 3)..];

    /// <summary>Takes the first value, with everything in it, from a sequence of values.</summary>
    public static ReadOnlyMemory<byte> Take(ref ReadOnlyMemory<byte> values)
    {
        var rest = values.Span;
        for (var left = 1L; left > 0; left--)
        {
            var type = Read(ref rest, out _, out var count);
            if (count > 0)
                left += type == '%' ? 2L * count : count;
        }
        var value = values[..^rest.Length];
        values = values[value.Length..];
        return value;
    }

    /// <summary>Takes the first value, but leaves its elements, and returns the character of its type.</summary>
    /// <param name="values">A sequence of values.</param>
    /// <param name="text">The bytes of a string; otherwise the rest of the first line.</param>
    /// <param name="count">An aggregate's elements or pairs, -1 for the nulls of RESP2, and otherwise 0.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static char Read(scoped ref ReadOnlySpan<byte> values, out ReadOnlySpan<byte> text, out int count)
    {
        text = TextOf(values);
        var type = (char)values[0];
        values = values[(text.Length + 3)..];
        count = type is '$' or '=' or '*' or '~' or '>' or '%' ? LengthIn(text) : 0;
        if (type is '$' or '=' && count >= 0)
        {
            text = count <= values.Length - 2 ? values[..count] : throw Malformed();
            values = values[(count + 2)..];
            count = 0;
        }
        return type;
    }

    private static ReadOnlySpan<byte> TextOf(ReadOnlySpan<byte> value) =>
        value.IndexOf((byte)'\r') is > 0 and var end && end + 1 < value.Length ? value[1..end] : throw Malformed();

    private static int LengthIn(ReadOnlySpan<byte> text) =>
        NumberIn(text) is >= -1 and <= int.MaxValue and var length ? (int)length : throw Malformed();

    private static long NumberIn(ReadOnlySpan<byte> text) =>
        AsciiInteger.TryParse(text, out var number) ? number : throw Malformed();

    private static FormatException Malformed() => new("A reply from another node is not valid RESP.");
}
