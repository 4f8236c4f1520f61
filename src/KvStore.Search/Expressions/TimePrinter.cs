using System.Globalization;
using System.Text;

namespace KvStore.Search.Expressions;

/// <summary>Prints a time as glibc's strftime does. The C libraries of other platforms differ from it.</summary>
internal static class TimePrinter
{
    private static readonly DateTimeFormatInfo Names = DateTimeFormatInfo.InvariantInfo;

    /// <summary><c>timefmt(seconds, format)</c>; null if there is no such time, or nothing to print.</summary>
    public static Value Print(Value[] args, Allowance allowance) =>
        CalendarTime.Of(args[0]) is { } time
            ? Print(time, args.Length > 1 ? args[1].RequireText() : "%FT%TZ", allowance)
            : null;

    private static string? Print(CalendarTime time, ReadOnlySpan<char> format, Allowance allowance)
    {
        var text = new StringBuilder();
        while (format.IndexOf('%') is >= 0 and var start)
        {
            allowance.Spend(TimeSpecifier.Steps);
            var rest = format[start..];
            var specifier = TimeSpecifier.Read(ref rest);
            if (specifier.Width > TimeSpecifier.MaxWidth)
                return null;
            // An unknown specifier is printed as it was written.
            var part = Part(time, specifier, allowance) ?? format[start..^rest.Length].ToString();
            part = PadText(ChangeCase(part, specifier), specifier);
            // The caller counts the result. This only stops one that grows without bounds.
            if (text.Length > TimeSpecifier.MaxWidth)
                allowance.Allocate(2L * part.Length);
            text.Append(format[..start]).Append(part);
            format = rest;
        }
        return text.Append(format).Length > 0 ? text.ToString() : null;
    }

    private static string? Part(CalendarTime time, TimeSpecifier specifier, Allowance allowance)
    {
        if (!specifier.HasValidModifier("cCnpPrRstTuxXyYzZ%", "bBCdegGhHIjklmMnpPrRsStTuUVwWyzZ%"))
            return null;
        if (specifier.Expansion is { } format)
            return Print(time, format, allowance);
        var date = time.InCycle;
        return specifier.Letter switch
        {
            'a' => Names.GetAbbreviatedDayName(date.DayOfWeek),
            'A' => Names.GetDayName(date.DayOfWeek),
            'b' or 'h' => Names.GetAbbreviatedMonthName(date.Month),
            'B' => Names.GetMonthName(date.Month),
            'p' or 'P' => date.Hour < 12 ? "AM" : "PM",
            's' => time.Seconds.ToString(CultureInfo.InvariantCulture),
            'z' => PadText("+", specifier) + PadNumber(0, 4, specifier),
            'Z' => "GMT",
            '%' => "%",
            var letter => Number(time, letter) is var (number, digits) ? PadNumber(number, digits, specifier) : null,
        };
    }

    private static (long Number, int Digits)? Number(CalendarTime time, char letter)
    {
        var date = time.InCycle;
        var sinceSunday = (int)date.DayOfWeek;
        var sinceMonday = (sinceSunday + 6) % 7;
        return letter switch
        {
            'Y' => (time.Year, 1),
            'C' => ((time.Year - (date.Year % 100)) / 100, 1),
            'y' => (date.Year % 100, 2),
            'G' => (time.Year - date.Year + ISOWeek.GetYear(date), 1),
            'g' => (ISOWeek.GetYear(date) % 100, 2),
            'm' => (date.Month, 2),
            'U' => ((date.DayOfYear + 6 - sinceSunday) / 7, 2),
            'W' => ((date.DayOfYear + 6 - sinceMonday) / 7, 2),
            'V' => (ISOWeek.GetWeekOfYear(date), 2),
            'j' => (date.DayOfYear, 3),
            'd' or 'e' => (date.Day, 2),
            'u' => (sinceMonday + 1, 1),
            'w' => (sinceSunday, 1),
            'H' or 'k' => (date.Hour, 2),
            'I' or 'l' => (((date.Hour + 11) % 12) + 1, 2),
            'M' => (date.Minute, 2),
            'S' => (date.Second, 2),
            _ => null,
        };
    }

    private static string ChangeCase(string text, TimeSpecifier specifier) => specifier switch
    {
        { Letter: 'P' } or { SwapsCase: true, Letter: 'p' or 'Z' } => text.ToLowerInvariant(),
        { IsUpperCase: true } or { SwapsCase: true, Letter: 'A' or 'b' or 'B' or 'h' }
            or { SwapsCase: true, Letter: 'a', Modifier: null } =>
            StringFunctions.SwapCase(text, char.IsAsciiLetterLower)!,
        _ => text,
    };

    private static string PadText(string text, TimeSpecifier specifier) =>
        text.PadLeft(specifier.Width, specifier.Padding == '0' ? '0' : ' ');

    private static string PadNumber(long number, int digits, TimeSpecifier specifier)
    {
        var (text, width) = (number.ToString(CultureInfo.InvariantCulture), Math.Max(digits, specifier.Width));
        return specifier switch
        {
            { Padding: '-' } => PadText(text, specifier),
            { Padding: '_' } or { Padding: null, Letter: 'e' or 'k' or 'l' } => text.PadLeft(width),
            _ => number < 0 ? '-' + text[1..].PadLeft(width - 1, '0') : text.PadLeft(width, '0'),
        };
    }
}
