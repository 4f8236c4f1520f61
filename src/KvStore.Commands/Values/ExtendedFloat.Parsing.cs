using System.Globalization;
using System.Numerics;
using System.Text;

namespace KvStore.Commands.Values;

/// <content>
/// Numbers as C's strtold reads them:
/// <code>
/// number   = [ "+" | "-" ] ( "inf" | "infinity" | decimal | "0x" hex )       in any case, and nothing around it
/// decimal  = digits with at most one point, and at least one digit  [ "e" [ "+" | "-" ] digits ]     × 10^e
/// hex      = the same of hexadecimal digits                         [ "p" [ "+" | "-" ] digits ]     × 2^p
/// </code>
/// </content>
internal readonly partial struct ExtendedFloat
{
    /// <summary>Where Redis's buffer ends.</summary>
    internal const int MaxTextBytes = (5 * 1024) - 1;

    /// <summary>Exponents beyond this give zero or nothing, however many digits stand before them.</summary>
    private const int MaxPower = 100_000;

    // The largest value has 4933 digits before the point; half of the smallest begins 4951 behind it.
    private const int MaxDigitsBefore = 4_940;
    private const int MaxZerosBehind = 4_960;

    /// <summary>
    /// Reads all of <paramref name="text"/>; false when it is no number, or one that would read as 0 or as infinite.
    /// </summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out ExtendedFloat value)
    {
        value = default;
        if (text.IsEmpty || text.Length > MaxTextBytes)
            return false;
        var isNegative = text[0] == '-';
        if (text[0] is (byte)'-' or (byte)'+')
            text = text[1..];
        if (Ascii.EqualsIgnoreCase(text, "inf"u8) || Ascii.EqualsIgnoreCase(text, "infinity"u8))
        {
            value = new ExtendedFloat(isNegative, 0, 0, isInfinite: true);
            return true;
        }
        var isHexadecimal = text.Length > 2 && text[0] == '0' && text[1] is (byte)'x' or (byte)'X';
        if (isHexadecimal)
        {
            const NumberStyles hexadecimal = NumberStyles.AllowHexSpecifier;
            return TryParseDigits(text[2..], 'p', hexadecimal, out var digits, out var decimals, out var power)
                && TryRoundHexadecimal(isNegative, digits, power - (4 * decimals), out value);
        }
        else
        {
            return TryParseDigits(text, 'e', NumberStyles.None, out var digits, out var decimals, out var power)
                && TryRoundDecimal(isNegative, digits, power - decimals, out value);
        }
    }

    private static bool TryRoundHexadecimal(bool isNegative, BigInteger digits, int power, out ExtendedFloat value)
    {
        var bits = digits.GetBitLength() + power;
        value = default;
        if (!digits.IsZero && (bits > MaxBits || bits < MinExponent))
            return false;
        return TryRound(isNegative, digits, BigInteger.One, power, out value) && !value.IsLost(digits);
    }

    private static bool TryRoundDecimal(bool isNegative, BigInteger digits, int power, out ExtendedFloat value)
    {
        value = new ExtendedFloat(isNegative, 0, 0);
        if (digits.IsZero)
            return true;
        var digitsBefore = (digits.GetBitLength() * 0.30103) + power;
        if (digitsBefore is > MaxDigitsBefore or < -MaxZerosBehind)
            return false;
        var scale = BigInteger.Pow(10, Math.Abs(power));
        var isRounded = power >= 0
            ? TryRound(isNegative, digits * scale, BigInteger.One, 0, out value)
            : TryRound(isNegative, digits, scale, 0, out value);
        return isRounded && !value.IsLost(digits);
    }

    // Too small: strtold says so, and Redis takes it for no number.
    private bool IsLost(BigInteger digits) => _significand == 0 && !digits.IsZero;

    /// <summary>Reads digits with a point among them, and the exponent behind.</summary>
    /// <param name="text">All of it.</param>
    /// <param name="mark">The letter before the exponent, in lower case.</param>
    /// <param name="style">Which digits.</param>
    /// <param name="digits">The digits without the point.</param>
    /// <param name="decimals">How many of them stood behind it.</param>
    /// <param name="power">The exponent; 0 without one.</param>
    private static bool TryParseDigits(
        ReadOnlySpan<byte> text, char mark, NumberStyles style, out BigInteger digits, out int decimals, out int power)
    {
        digits = BigInteger.Zero;
        decimals = 0;
        power = 0;
        var markAt = text.IndexOfAny((byte)mark, (byte)char.ToUpperInvariant(mark));
        if (markAt >= 0 && !TryParsePower(text[(markAt + 1)..], out power))
            return false;
        var number = Encoding.Latin1.GetString(markAt < 0 ? text : text[..markAt]);
        var point = number.IndexOf('.', StringComparison.Ordinal);
        if (point >= 0)
        {
            decimals = number.Length - point - 1;
            number = number.Remove(point, 1);
        }
        // .NET passes over NULs at the end. The zero in front keeps a hexadecimal number from being negative.
        return number.Length > 0 && !number.Contains('\0', StringComparison.Ordinal)
            && BigInteger.TryParse("0" + number, style, null, out digits);
    }

    private static bool TryParsePower(ReadOnlySpan<byte> text, out int power)
    {
        power = 0;
        var isNegative = text.Length > 0 && text[0] == '-';
        if (text.Length > 0 && text[0] is (byte)'-' or (byte)'+')
            text = text[1..];
        if (text.IsEmpty || text.ContainsAnyExceptInRange((byte)'0', (byte)'9'))
            return false;
        foreach (var digit in text)
            power = Math.Min((power * 10) + digit - '0', MaxPower);
        if (isNegative)
            power = -power;
        return true;
    }
}
