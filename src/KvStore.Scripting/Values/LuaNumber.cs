using System.Buffers.Text;
using KvStore.Protocol.Resp;

namespace KvStore.Scripting.Values;

/// <summary>Numbers as C prints them with <c>%.14g</c>, which is how Lua 5.1 writes them.</summary>
internal static class LuaNumber
{
    /// <summary>The longest spelling.</summary>
    public const int MaxLength = 32;

    /// <summary>The digits that Lua 5.1 gives a number as text.</summary>
    public const int TextDigits = 14;

    /// <summary>As many digits as the number needs; Redis writes them where a command gets a number.</summary>
    public const int AllDigits = 17;

    /// <summary>Writes a number, and returns how many bytes it took.</summary>
    public static int Write(Span<byte> destination, double value, int digits)
    {
        if (!double.IsFinite(value))
            return WriteSpecial(destination, value);
        // Below this, an integer has fewer digits than either format gives.
        if (Math.Abs(value) < 1e14 && Math.Truncate(value) == value && (value != 0 || !double.IsNegative(value)))
        {
            Utf8Formatter.TryFormat((long)value, destination, out var length);
            return length;
        }
        if (digits == AllDigits)
            return AsciiDouble.Write(destination, value);
        var format = digits == TextDigits ? "G14" : $"G{digits}";
        value.TryFormat(destination, out var written, format);
        destination[..written].Replace((byte)'E', (byte)'e');
        return written;
    }

    private static int WriteSpecial(Span<byte> destination, double value)
    {
        var text = double.IsNaN(value) ? double.IsNegative(value) ? "-nan"u8 : "nan"u8 : value > 0 ? "inf"u8 : "-inf"u8;
        text.CopyTo(destination);
        return text.Length;
    }
}
