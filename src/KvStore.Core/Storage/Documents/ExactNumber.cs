using System.Buffers;
using System.Globalization;

namespace KvStore.Core.Storage.Documents;

/// <summary>
/// A number that a document stores with all its digits, although a double would round it. Every other number is a
/// 64-bit integer, or the shortest digits of a double.
/// </summary>
public static class ExactNumber
{
    /// <summary>A double keeps 15 digits.</summary>
    private const int MinLength = 16;

    /// <summary>Enough for 256 bits. A filter may parse one number millions of times.</summary>
    private const int MaxLength = 100;

    private static readonly SearchValues<byte> Starts = SearchValues.Create("\"-0123456789"u8);
    private static readonly SearchValues<byte> Characters = SearchValues.Create("+-.0123456789Ee"u8);

    private static CultureInfo Invariant => CultureInfo.InvariantCulture;

    /// <summary>Whether a JSON number is one.</summary>
    public static bool Is(ReadOnlySpan<byte> number)
    {
        if (number.Length is < MinLength or > MaxLength
            || long.TryParse(number, NumberStyles.AllowLeadingSign, Invariant, out _)
            || ulong.TryParse(number, NumberStyles.None, Invariant, out _)
            || !double.TryParse(number, NumberStyles.Float, Invariant, out var nearest) || !double.IsNormal(nearest))
            return false;
        Span<byte> shortest = stackalloc byte[MaxLength];
        nearest.TryFormat(shortest, out var length, "R", Invariant);
        // .NET prints 2^-25 and 2^-958 one digit short, which reads back as the double below.
        if (double.IsPow2(Math.Abs(nearest)) && double.Parse(shortest[..length], Invariant).CompareTo(nearest) != 0)
            nearest.TryFormat(shortest, out length, "G17", Invariant);
        return !DigitsOf(number, stackalloc byte[MaxLength])
            .SequenceEqual(DigitsOf(shortest[..length], stackalloc byte[MaxLength]));
    }

    /// <summary>Whether a JSON text has one. It may be malformed.</summary>
    public static bool IsIn(ReadOnlySpan<byte> json)
    {
        while (json.IndexOfAny(Starts) is >= 0 and var start)
        {
            json = json[start..];
            if (json[0] == '"')
            {
                json = AfterString(json[1..]);
                continue;
            }
            var length = json.IndexOfAnyExcept(Characters) is >= 0 and var end ? end : json.Length;
            if (Is(json[..length]))
                return true;
            json = json[length..];
        }
        return false;
    }

    private static ReadOnlySpan<byte> AfterString(ReadOnlySpan<byte> json)
    {
        while (json.IndexOfAny((byte)'"', (byte)'\\') is >= 0 and var at)
        {
            if (json[at] == '"')
                return json[(at + 1)..];
            json = json[Math.Min(at + 2, json.Length)..];
        }
        return default;
    }

    private static Span<byte> DigitsOf(scoped ReadOnlySpan<byte> number, Span<byte> buffer)
    {
        var count = 0;
        foreach (var next in number)
        {
            if ((char)next is 'e' or 'E')
                break;
            if (char.IsAsciiDigit((char)next))
                buffer[count++] = next;
        }
        return buffer[..count].Trim((byte)'0');
    }
}
