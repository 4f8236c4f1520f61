using KvStore.Protocol.Resp;

namespace KvStore.Commands.Routing;

/// <summary>Takes apart the replies of a guest, in RESP2 or RESP3.</summary>
internal static class RespValues
{
    public static bool IsError(ReadOnlyMemory<byte> value) => value.Span is [(byte)'-', ..];

    public static bool IsNull(ReadOnlyMemory<byte> value) => value.Span is [(byte)'_', ..] or [_, (byte)'-', ..];

    /// <summary>Takes the first value, with everything in it, from a sequence of values.</summary>
    /// <exception cref="FormatException">It is cut short.</exception>
    public static ReadOnlyMemory<byte> Take(ref ReadOnlyMemory<byte> values)
    {
        var bytes = values.Span;
        var at = 0L;
        for (var left = 1L; left > 0; left--)
        {
            var line = LineAt(bytes, at);
            at += line.Length + 2;
            if (line[0] is (byte)'$' or (byte)'=' && NumberIn(line) is >= 0 and var length)
                at += length + 2;
            else if (line[0] is (byte)'*' or (byte)'~' or (byte)'>' or (byte)'%')
                left += Math.Max(NumberIn(line), 0) * (line[0] == '%' ? 2 : 1);
        }
        if (at > bytes.Length)
            throw Malformed();
        var value = values[..(int)at];
        values = values[(int)at..];
        return value;
    }

    /// <summary>The value of an integer, or the length of an array or string.</summary>
    public static long NumberOf(ReadOnlyMemory<byte> value) => NumberIn(LineAt(value.Span, 0));

    /// <summary>The elements of an array, as a sequence of values.</summary>
    public static ReadOnlyMemory<byte> ElementsOf(ReadOnlyMemory<byte> array) =>
        array[(LineAt(array.Span, 0).Length + 2)..];

    private static ReadOnlySpan<byte> LineAt(ReadOnlySpan<byte> bytes, long at) =>
        at < bytes.Length && bytes[(int)at..].IndexOf((byte)'\r') is > 0 and var length
            ? bytes.Slice((int)at, length)
            : throw Malformed();

    private static long NumberIn(ReadOnlySpan<byte> line) =>
        AsciiInteger.TryParse(line[1..], out var number) ? number : throw Malformed();

    private static FormatException Malformed() => new("The reply of another group is not RESP.");
}
