using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace KvStore.Client;

/// <summary>
/// Keeps the numbers that a node would round to a double. Such a number is sent as a string that ends in <c>E-0</c>,
/// with the letter escaped. By that mark a node stores a number with all its digits, from protocol 19 on. Any other
/// server stores the string, which is read as the number. A real string of that form gets the suffix once more.
/// This works on JSON text, so it covers every type and converter.
/// </summary>
internal static partial class ExactNumbers
{
    private const string Suffix = "E-0";

    private const string EscapedSuffix = @"\u0045-0";

    /// <summary>A double keeps 15 digits.</summary>
    private const int SafeLength = 15;

    /// <summary>The exponent of <see cref="UInt128.MaxValue"/>.</summary>
    private const int MaxIntegerExponent = 38;

    private static readonly JsonReaderOptions AnyDepth = new() { MaxDepth = int.MaxValue };

    /// <summary>Returns the JSON to send.</summary>
    public static ReadOnlyMemory<byte> Encode(ReadOnlyMemory<byte> json) => Replace(
        json,
        static number => IsRounded(number) ? Mark(WithoutSuffix(number)) : null,
        static text => $"\"{text}{Suffix}\"");

    /// <summary>Returns the JSON to deserialize.</summary>
    public static ReadOnlyMemory<byte> Decode(ReadOnlyMemory<byte> json) => Replace(
        json,
        Expand,
        static text => text[..^Suffix.Length] is var rest && rest == WithoutSuffix(rest) ? rest : $"\"{rest}\"");

    // A capital letter keeps Expand, also that of release 0.6.0, from taking the number for a node's double.
    private static string Mark(string number) =>
        $"\"{(Expand(number) is null ? number : number.ToUpperInvariant())}{EscapedSuffix}\"";

    // Only long numbers, those with an exponent, and strings in our form are offered. Null keeps a token.
    private static ReadOnlyMemory<byte> Replace(
        ReadOnlyMemory<byte> json, Func<string, string?> ofNumber, Func<string, string> ofString)
    {
        ArrayBufferWriter<byte>? output = null;
        var copied = 0;
        var reader = new Utf8JsonReader(json.Span, AnyDepth);
        while (reader.Read())
        {
            var token = reader.ValueSpan;
            var replacement = reader.TokenType switch
            {
                JsonTokenType.Number when token.Length > SafeLength || token.ContainsAny("eE"u8) =>
                    ofNumber(Encoding.UTF8.GetString(token)),
                JsonTokenType.String when token.EndsWith("E-0"u8) && Encoding.UTF8.GetString(token) is var text
                    && WithoutSuffix(text) is var number && Number().IsMatch(number) && IsRounded(number) =>
                    ofString(text),
                _ => null,
            };
            if (replacement is null)
                continue;
            output ??= new(json.Length);
            output.Write(json.Span[copied..(int)reader.TokenStartIndex]);
            Encoding.UTF8.GetBytes(replacement, output);
            copied = (int)reader.BytesConsumed;
        }
        output?.Write(json.Span[copied..]);
        return output?.WrittenMemory ?? json;
    }

    private static string WithoutSuffix(string text)
    {
        var rest = text.AsSpan();
        while (rest.EndsWith(Suffix, StringComparison.Ordinal))
            rest = rest[..^Suffix.Length];
        return rest.ToString();
    }

    // A node answers with the shortest digits of the nearest double.
    private static bool IsRounded(string number)
    {
        var invariant = CultureInfo.InvariantCulture;
        if (Int128.TryParse(number, NumberStyles.AllowLeadingSign, invariant, out var integer)
            && integer >= long.MinValue && integer <= ulong.MaxValue)
            return false;
        var nearest = double.Parse(number, invariant);
        return !double.IsFinite(nearest) || Digits(number) != Digits(nearest.ToString("R", invariant));
    }

    private static string Digits(string number) =>
        string.Concat(number.TakeWhile(static c => c is not ('e' or 'E')).Where(char.IsAsciiDigit)).Trim('0');

    // A node writes 10^20 as 1e20, which the serializer does not read as an integer.
    private static string? Expand(string number) =>
        number.Split('e') is [var mantissa, var power]
        && int.TryParse(power, CultureInfo.InvariantCulture, out var exponent)
        && exponent is > SafeLength and <= MaxIntegerExponent
            ? (mantissa[0] == '-' ? "-" : "") + Digits(mantissa).PadRight(exponent + 1, '0')
            : null;

    [GeneratedRegex(@"\A-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?(?:[eE][-+]?[0-9]+)?\z", RegexOptions.NonBacktracking)]
    private static partial Regex Number();
}
