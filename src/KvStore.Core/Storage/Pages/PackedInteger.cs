using System.Buffers.Text;
using KvStore.Core.Memory;

namespace KvStore.Core.Storage.Pages;

/// <summary>Text that is stored as a number, because printing that number gives the same text.</summary>
internal static class PackedInteger
{
    /// <summary>The longest text of any number.</summary>
    public const int MaxTextBytes = 20;

    // Two characters take hardly more room than their number.
    private const int MinLength = 3;

    // The zigzag form then has 61 bits at most.
    private const int MaxLength = 18;

    /// <summary>Gives the number of such a text, in zigzag form.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out ulong number)
    {
        number = 0;
        if (text.Length is < MinLength or > MaxLength)
            return false;
        var digits = text[0] == '-' ? text[1..] : text;
        if (digits[0] is < (byte)'1' or > (byte)'9')
            return false;
        var value = 0L;
        foreach (var digit in digits)
        {
            if ((uint)(digit - '0') > 9)
                return false;
            value = (value * 10) + (digit - '0');
        }
        number = Varint.ZigZag(text[0] == '-' ? -value : value);
        return true;
    }

    /// <summary>Prints a number in zigzag form, and returns the length.</summary>
    public static int Print(ulong number, Span<byte> to)
    {
        Utf8Formatter.TryFormat(Varint.UnZigZag(number), to, out var length);
        return length;
    }
}
