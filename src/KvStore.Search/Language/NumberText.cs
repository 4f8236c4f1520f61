using System.Globalization;

namespace KvStore.Search.Language;

/// <summary>Prints the value of a numeric field.</summary>
internal static class NumberText
{
    /// <summary>Longer than any number that a program prints. It bounds the time of a call.</summary>
    private const int MaxLength = 64;

    /// <summary>The usual form of a number, such as 1 for 1.0. One that would lose a digit stays as it is.</summary>
    public static string Normalize(string text)
    {
        if (text.Length > MaxLength
            || (text is [not '0', ..] && !text.AsSpan().ContainsAnyExceptInRange('0', '9'))
            || !double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
            || Math.Abs(number) is not < long.MaxValue)
            return text;
        var printed = double.IsInteger(number)
            ? ((long)number).ToString(CultureInfo.InvariantCulture)
            : number.ToString("g", CultureInfo.InvariantCulture);
        return printed == text || SignificantDigits(printed) == SignificantDigits(text) ? printed : text;
    }

    private static string SignificantDigits(string number) =>
        string.Concat(number.TakeWhile(static c => c is not ('e' or 'E')).Where(char.IsAsciiDigit)).Trim('0');
}
