using System.Globalization;
using KvStore.Search.Model;

namespace KvStore.Search.Expressions;

/// <summary>Converts between Unix seconds and text in UTC, with the specifiers of C's strftime.</summary>
internal static class TimeFunctions
{
    private static readonly CultureInfo Culture = CultureInfo.InvariantCulture;

    public static double SecondsOf(DateTime time) => (time - DateTime.UnixEpoch).Ticks / TimeSpan.TicksPerSecond;

    /// <summary>Null unless the value is a time in the years 1 to 9999.</summary>
    public static DateTime? TimeOf(Value value) =>
        value.AsNumber() is { } seconds
        && seconds >= SecondsOf(DateTime.MinValue) && seconds <= SecondsOf(DateTime.MaxValue)
            ? DateTime.UnixEpoch.AddSeconds(Math.Floor(seconds))
            : null;

    /// <summary><c>timefmt(seconds, template)</c>.</summary>
    public static Value Format(Value[] args, Allowance allowance)
    {
        if (TimeOf(args[0]) is not { } time)
            return Value.Null;
        var template = args.Length > 1 ? args[1].RequireText() : "%FT%TZ";
        return StringFunctions.Expand(template, allowance, specifier => specifier switch
        {
            'e' => $"{time.Day,2}",
            'j' => $"{time.DayOfYear:000}",
            's' => SecondsOf(time).ToString(Culture),
            'u' => $"{(((int)time.DayOfWeek + 6) % 7) + 1}",
            'w' => $"{(int)time.DayOfWeek}",
            'G' => $"{ISOWeek.GetYear(time)}",
            'V' => $"{ISOWeek.GetWeekOfYear(time):00}",
            'z' => "+0000",
            _ => time.ToString(PatternsOf(specifier).Printed, Culture),
        });
    }

    /// <summary><c>parsetime(text, template)</c>; null if they do not match.</summary>
    public static Value Parse(Value[] args, Allowance allowance)
    {
        var (text, hasYear) = (args[0].RequireText(), false);
        var pattern = StringFunctions.Expand(args[1].RequireText(), allowance, PatternOf, escape: "\\");
        // C assumes this year, where .NET would read the clock.
        if (!hasYear)
            (text, pattern) = ("1900 " + text, "yyyy " + pattern);
        const DateTimeStyles InUtc = DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal;
        return DateTime.TryParseExact(text, pattern, Culture, InUtc, out var time) ? SecondsOf(time) : Value.Null;

        string PatternOf(char specifier)
        {
            var patterns = PatternsOf(specifier);
            hasYear |= patterns.Printed.Contains('y');
            // The empty literal keeps adjacent patterns apart.
            return (patterns.Parsed ?? patterns.Printed) + "''";
        }
    }

    // .NET's patterns. Those for parsing make leading zeros optional.
    private static (string Printed, string? Parsed) PatternsOf(char specifier) => specifier switch
    {
        'Y' => ("yyyy", null),
        'y' => ("yy", null),
        'm' => ("MM", "M"),
        'b' or 'h' => ("MMM", null),
        'B' => ("MMMM", null),
        'd' => ("dd", "d"),
        'a' => ("ddd", null),
        'A' => ("dddd", null),
        'H' => ("HH", "H"),
        'I' => ("hh", "h"),
        'p' => ("tt", null),
        'M' => ("mm", "m"),
        'S' => ("ss", "s"),
        'F' => ("yyyy-MM-dd", "yyyy-M-d"),
        'D' or 'x' => ("MM/dd/yy", "M/d/yy"),
        'T' or 'X' => ("HH:mm:ss", "H:m:s"),
        'R' => ("HH:mm", "H:m"),
        'z' => ("zzz", null),
        'Z' => ("'GMT'", null),
        '%' => ("'%'", null),
        _ => throw SearchException.Unsupported($"%{specifier} in a time format"),
    };
}
