using System.Numerics;
using System.Text;

namespace KvStore.Commands.Values;

/// <summary>
/// The number that INCRBYFLOAT adds: C's <c>long double</c> as x86 has it, with 64 bits of significand. Redis reads,
/// adds and prints in it, and .NET has nothing like it: <c>double</c> rounds 10.5 + 0.1 elsewhere, and <c>decimal</c>
/// ends at 28 digits. Computed with integers, so that every step is rounded exactly once, to even where it is halfway.
/// </summary>
internal readonly partial struct ExtendedFloat
{
    /// <summary>Digits behind the point that are printed, before trailing zeros go.</summary>
    private const int PrintedDecimals = 17;

    private const int SignificandBits = 64;

    /// <summary>Values end below 2 to this power.</summary>
    private const int MaxBits = 16_384;

    /// <summary>The last bit that a value can have is 2 to this power.</summary>
    private const int MinExponent = -16_445;

    private static readonly BigInteger PrintedScale = BigInteger.Pow(10, PrintedDecimals);

    // The value is ±significand × 2^exponent.
    private readonly bool _isNegative;
    private readonly bool _isInfinite;
    private readonly ulong _significand;
    private readonly int _exponent;

    private ExtendedFloat(bool isNegative, ulong significand, int exponent, bool isInfinite = false)
    {
        _isNegative = isNegative;
        _significand = significand;
        _exponent = exponent;
        _isInfinite = isInfinite;
    }

    /// <summary>False for an infinity.</summary>
    public bool IsFinite => !_isInfinite;

    /// <summary>The greatest finite number.</summary>
    public static ExtendedFloat Max => new(isNegative: false, ulong.MaxValue, MaxBits - SignificandBits);

    public ExtendedFloat Negated => new(!_isNegative, _significand, _exponent, _isInfinite);

    private int InfiniteSign => !_isInfinite ? 0 : _isNegative ? -1 : 1;

    public bool IsBelow(ExtendedFloat other)
    {
        if (_isInfinite || other._isInfinite)
            return InfiniteSign < other.InfiniteSign;
        var exponent = Math.Min(_exponent, other._exponent);
        return Scaled(exponent) < other.Scaled(exponent);
    }

    /// <summary>Adds two numbers; false when that gives no number: an infinity, or one less another.</summary>
    public static bool TryAdd(ExtendedFloat left, ExtendedFloat right, out ExtendedFloat sum)
    {
        sum = default;
        if (left._isInfinite || right._isInfinite)
            return false;
        var exponent = Math.Min(left._exponent, right._exponent);
        var exact = left.Scaled(exponent) + right.Scaled(exponent);
        return TryRound(exact.Sign < 0, BigInteger.Abs(exact), BigInteger.One, exponent, out sum);
    }

    /// <summary>Multiplies by a positive factor and rounds up; false if the result is not a long.</summary>
    public bool TryCeiling(int factor, out long result)
    {
        result = 0;
        if (_isInfinite || !TryRound(_isNegative, (BigInteger)_significand * factor, 1, _exponent, out var product))
            return false;
        // A right shift rounds down, so the negated value rounds up.
        var ceiling = -(-product.Scaled(product._exponent) << product._exponent);
        if (ceiling < long.MinValue || ceiling > long.MaxValue)
            return false;
        result = (long)ceiling;
        return true;
    }

    /// <summary>
    /// The number as Redis prints it for people: no exponent, 17 decimals at most, no zeros at the end.
    /// </summary>
    public byte[] Print()
    {
        var scaled = ShiftRounded(_significand * PrintedScale, _exponent);
        if (scaled.IsZero)
            return [(byte)'0'];
        var digits = scaled.ToString().PadLeft(PrintedDecimals + 1, '0');
        var fraction = digits[^PrintedDecimals..].TrimEnd('0');
        var text = new StringBuilder(_isNegative ? "-" : "").Append(digits, 0, digits.Length - PrintedDecimals);
        if (fraction.Length > 0)
            text.Append('.').Append(fraction);
        return Encoding.ASCII.GetBytes(text.ToString());
    }

    private BigInteger Scaled(int exponent)
    {
        var magnitude = (BigInteger)_significand << (_exponent - exponent);
        return _isNegative ? -magnitude : magnitude;
    }

    /// <summary>
    /// The nearest value to numerator / denominator × 2^exponent; false where that is beyond the largest.
    /// </summary>
    private static bool TryRound(
        bool isNegative, BigInteger numerator, BigInteger denominator, int exponent, out ExtendedFloat value)
    {
        value = new ExtendedFloat(isNegative, 0, 0);
        if (numerator.IsZero)
            return true;
        // One bit too many at most: a quotient has as many bits as the difference in length, or one more.
        var quotientBits = numerator.GetBitLength() - denominator.GetBitLength();
        var drop = (int)Math.Max(quotientBits - SignificandBits, MinExponent - exponent);
        var quotient = DivideRounded(numerator, denominator, drop);
        if (quotient.GetBitLength() > SignificandBits)
            quotient = DivideRounded(numerator, denominator, ++drop);
        // 64 ones that were rounded up.
        if (quotient.GetBitLength() > SignificandBits)
            (quotient, drop) = (quotient >> 1, drop + 1);
        if (quotient.GetBitLength() + exponent + drop > MaxBits)
            return false;
        value = new ExtendedFloat(isNegative, (ulong)quotient, exponent + drop);
        return true;
    }

    /// <summary>numerator / denominator / 2^drop, to the nearest integer, or the even one of two.</summary>
    private static BigInteger DivideRounded(BigInteger numerator, BigInteger denominator, int drop)
    {
        if (drop < 0)
            numerator <<= -drop;
        else
            denominator <<= drop;
        var quotient = BigInteger.DivRem(numerator, denominator, out var remainder);
        var half = (remainder << 1).CompareTo(denominator);
        return half > 0 || (half == 0 && !quotient.IsEven) ? quotient + 1 : quotient;
    }

    private static BigInteger ShiftRounded(BigInteger value, int exponent) =>
        exponent >= 0 ? value << exponent : DivideRounded(value, BigInteger.One, -exponent);
}
