using System.Globalization;
using System.Runtime.InteropServices;

namespace KvStore.Commands.Values.Json;

/// <summary>A number of a document: a signed or unsigned integer of 64 bits, or else a double.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct JsonNumber(Int128? Integer, double Real)
{
    private static CultureInfo Invariant => CultureInfo.InvariantCulture;

    /// <summary>The integer, if RESP can carry it.</summary>
    public long? Signed => Integer is { } integer && integer <= long.MaxValue ? (long)integer : null;

    public static JsonNumber Of(Int128 integer) => new(integer, (double)integer);

    public static JsonNumber OfReal(double real) => new(Integer: null, real);

    /// <summary>Reads a valid JSON number.</summary>
    public static JsonNumber Parse(ReadOnlySpan<byte> text) =>
        Int128.TryParse(text, NumberStyles.AllowLeadingSign, Invariant, out var integer)
        && integer >= long.MinValue && integer <= ulong.MaxValue && !text.SequenceEqual("-0"u8)
            ? Of(integer)
            : OfReal(double.Parse(text, Invariant));

    public static int Compare(JsonNumber left, JsonNumber right) =>
        (left.Integer, right.Integer) is ({ } a, { } b) ? a.CompareTo(b) : left.Real.CompareTo(right.Real);

    /// <summary>The shortest digits. A double has a fraction from 1e-5 to below 1e16, and else an exponent.</summary>
    public override string ToString()
    {
        if (Integer is { } integer)
            return integer.ToString(Invariant);
        var text = Real.ToString("R", Invariant);
        // .NET prints 2^-25 and 2^-958 one digit short, which reads back as the double below.
        if (double.IsPow2(Math.Abs(Real)) && double.Parse(text, Invariant).CompareTo(Real) != 0)
            text = Real.ToString("G17", Invariant);
        var e = text.IndexOf('E', StringComparison.Ordinal);
        if (Math.Abs(Real) is >= 1e16 or (> 0 and < 1e-5))
        {
            return e < 0
                ? text.Insert(Real < 0 ? 2 : 1, ".").TrimEnd('0').TrimEnd('.') + "e16"
                : string.Create(Invariant, $"{text[..e]}e{int.Parse(text.AsSpan(e + 1), Invariant)}");
        }
        if (e >= 0)
            text = decimal.Parse(text, NumberStyles.Float, Invariant).ToString(Invariant);
        return text.Contains('.', StringComparison.Ordinal) ? text : text + ".0";
    }
}
