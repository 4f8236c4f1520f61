using System.Buffers;
using System.Globalization;
using System.Text;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Values;

/// <summary>
/// Doubles as Redis reads them (C's strtod, without NaN):
/// <code>
/// number  = [ "+" | "-" ] ( "inf" | "infinity" | decimal | "0x" hex )        in any case
/// decimal = digits with at most one point  [ "e" [ "+" | "-" ] digits ]      × 10^e
/// hex     = hex digits with at most one point  [ "p" [ "+" | "-" ] digits ]  × 2^p
/// </code>
/// </summary>
internal static class DoubleText
{
    private const int SignificandBits = 53;
    private const int MinExponent = -1074;

    // Larger than any exponent that the digits of an argument could offset.
    private const long MaxPower = 1L << 40;

    private static readonly SearchValues<byte> NonzeroDigits = SearchValues.Create("123456789"u8);

    /// <summary>Reads a value, such as a score. One that overflows, or underflows to 0, is refused.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out double value)
    {
        if (!AsciiInteger.TryParse(text, out var integer))
            return TryParseNumber(text, out value, out var isOutOfRange) && !isOutOfRange;
        value = integer;
        return true;
    }

    /// <summary>
    /// Reads the bound of a range, where Redis is more lenient: the text ends at a NUL, may begin with white space,
    /// is 0 if it is empty, and may overflow or underflow.
    /// </summary>
    public static bool TryParseBound(ReadOnlySpan<byte> text, out double value)
    {
        if (AsciiInteger.TryParse(text, out var integer))
        {
            value = integer;
            return true;
        }
        if (text.IndexOf((byte)0) is >= 0 and var end)
            text = text[..end];
        return TryParseNumber(text.TrimStart(" \t\n\v\f\r"u8), out value, out _) || text.IsEmpty;
    }

    private static bool TryParseNumber(ReadOnlySpan<byte> text, out double value, out bool isOutOfRange)
    {
        (value, isOutOfRange) = (0, false);
        var magnitude = text is [(byte)'-' or (byte)'+', .. var rest] ? rest : text;
        if (Ascii.EqualsIgnoreCase(magnitude, "inf"u8) || Ascii.EqualsIgnoreCase(magnitude, "infinity"u8))
        {
            value = double.PositiveInfinity;
        }
        else
        {
            var isNumber = magnitude is [(byte)'0', (byte)'x' or (byte)'X', .. var digits]
                ? TryParseHex(digits, out value, out var isZero)
                : TryParseDecimal(magnitude, out value, out isZero);
            if (!isNumber)
                return false;
            isOutOfRange = double.IsInfinity(value) || (value == 0 && !isZero);
        }
        if (text[0] == '-')
            value = -value;
        return true;
    }

    private static bool TryParseDecimal(ReadOnlySpan<byte> text, out double value, out bool isZero)
    {
        const NumberStyles style = NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;
        (value, isZero) = (0, false);
        // .NET also accepts NaN, and NULs at the end.
        if (text is not [.., (>= (byte)'0' and <= (byte)'9') or (byte)'.']
            || !double.TryParse(text, style, CultureInfo.InvariantCulture, out value))
            return false;
        if (value == 0)
        {
            var mark = text.IndexOfAny("eE"u8);
            isZero = !(mark < 0 ? text : text[..mark]).ContainsAny(NonzeroDigits);
        }
        return true;
    }

    private static bool TryParseHex(ReadOnlySpan<byte> text, out double value, out bool isZero)
    {
        (value, isZero) = (0, false);
        var power = 0L;
        var mark = text.IndexOfAny("pP"u8);
        if (mark >= 0 && !TryParsePower(text[(mark + 1)..], out power))
            return false;
        var (bits, hasPoint, hasDigit) = (0UL, false, false);
        foreach (var c in mark < 0 ? text : text[..mark])
        {
            if (c == '.' && !hasPoint)
            {
                hasPoint = true;
                continue;
            }
            if (!char.IsAsciiHexDigit((char)c))
                return false;
            hasDigit = true;
            var digit = (uint)(c <= '9' ? c - '0' : (c | 0x20) - 'a' + 10);
            // Digits that no longer fit only decide a tie in rounding, so the lowest bit stands for them all.
            var fits = bits < 1UL << 58;
            bits = fits ? (bits << 4) | digit : bits | Math.Min(digit, 1);
            power += (fits ? 0 : 4) - (hasPoint ? 4 : 0);
        }
        (value, isZero) = (Round(bits, power), bits == 0);
        return hasDigit;
    }

    // bits × 2^power, rounded once to the nearest even, also where the result is subnormal.
    private static double Round(ulong bits, long power)
    {
        var length = 64 - (long)ulong.LeadingZeroCount(bits);
        var excess = Math.Max(length - SignificandBits, MinExponent - power);
        if (excess > length)
            return 0;
        if (excess > 0)
        {
            var shift = (int)excess;
            bits = (bits + (1UL << (shift - 1)) - 1 + ((bits >> shift) & 1)) >> shift;
            power += shift;
        }
        return Math.ScaleB(bits, (int)Math.Min(power, short.MaxValue));
    }

    private static bool TryParsePower(ReadOnlySpan<byte> text, out long power)
    {
        power = 0;
        var digits = text is [(byte)'-' or (byte)'+', .. var rest] ? rest : text;
        if (digits.IsEmpty || digits.ContainsAnyExceptInRange((byte)'0', (byte)'9'))
            return false;
        foreach (var digit in digits)
            power = Math.Min((power * 10) + digit - '0', MaxPower);
        if (text[0] == '-')
            power = -power;
        return true;
    }
}
