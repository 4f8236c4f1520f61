using System.Globalization;

namespace KvStore.Protocol.Resp;

/// <summary>Prints doubles in the layout of Redis 7.2, with the fewest digits that read back exactly.</summary>
public static class AsciiDouble
{
    /// <summary>Enough room for any number.</summary>
    public const int MaxLength = 32;

    // Whole numbers up to here keep all their digits.
    private const double MaxInteger = 1L << 62;

    // Beyond these, a number gets an exponent. One within MaxPlainExponent may have any number of decimals.
    private const int MaxTrailingZeros = 7;
    private const int MaxDecimals = 6;
    private const int MaxPlainExponent = 3;

    /// <summary>Writes a number into <see cref="MaxLength"/> bytes, and returns its length.</summary>
    public static int Write(Span<byte> destination, double value)
    {
        var integer = double.ConvertToIntegerNative<long>(value);
        // Comparing the bits excludes -0.
        if (Math.Abs(value) <= MaxInteger
            && BitConverter.DoubleToInt64Bits(integer) == BitConverter.DoubleToInt64Bits(value))
            return AsciiInteger.Write(destination, integer);
        if (double.IsNaN(value))
            return Join(destination, "nan"u8);
        if (double.IsNegative(value))
            return Join(destination, "-"u8) + Write(destination[1..], -value);
        return double.IsInfinity(value) ? Join(destination, "inf"u8) : WritePositive(destination, value);
    }

    private static int WritePositive(Span<byte> destination, double value)
    {
        var digits = Digits(stackalloc byte[MaxLength], value, out var point);
        var (decimals, exponent) = (digits.Length - point, point - 1);
        var zeros = "0000000"u8;
        if (decimals is <= 0 and >= -MaxTrailingZeros)
            return Join(destination, digits, zeros[..-decimals]);
        if (decimals > 0 && (decimals <= MaxDecimals || Math.Abs(exponent) <= MaxPlainExponent))
        {
            return point > 0
                ? Join(destination, digits[..point], "."u8, digits[point..])
                : Join(destination, "0."u8, zeros[..-point], digits);
        }
        var length = Join(destination, digits[..1], digits.Length > 1 ? "."u8 : [], digits[1..]);
        length += Join(destination[length..], exponent < 0 ? "e-"u8 : "e+"u8);
        Math.Abs(exponent).TryFormat(destination[length..], out var written, provider: CultureInfo.InvariantCulture);
        return length + written;
    }

    // The significant digits, such that the value is 0.digits × 10^point.
    private static ReadOnlySpan<byte> Digits(Span<byte> buffer, double value, out int point)
    {
        var culture = CultureInfo.InvariantCulture;
        value.TryFormat(buffer, out var length, "R", culture);
        // .NET's shortest form of some powers of two reads back as the next lower number.
        if (double.IsPow2(value) && double.Parse(buffer[..length], culture).CompareTo(value) != 0)
            value.TryFormat(buffer, out length, "G17", culture);
        var mark = buffer[..length].IndexOf((byte)'E');
        var text = buffer[..(mark < 0 ? length : mark)];
        var dot = text.IndexOf((byte)'.');
        point = (dot < 0 ? text.Length : dot) + (mark < 0 ? 0 : int.Parse(buffer[(mark + 1)..length], culture));
        if (dot >= 0)
        {
            text[..dot].CopyTo(text[1..]);
            text = text[1..];
        }
        point -= text.IndexOfAnyExcept((byte)'0');
        return text.Trim((byte)'0');
    }

    private static int Join(
        Span<byte> destination, ReadOnlySpan<byte> first, ReadOnlySpan<byte> second = default,
        ReadOnlySpan<byte> third = default)
    {
        first.CopyTo(destination);
        second.CopyTo(destination[first.Length..]);
        third.CopyTo(destination[(first.Length + second.Length)..]);
        return first.Length + second.Length + third.Length;
    }
}
