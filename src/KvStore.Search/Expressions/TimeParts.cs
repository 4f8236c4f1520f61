namespace KvStore.Search.Expressions;

/// <summary>The parts of a time that were parsed, by their specifiers, and glibc's rules for combining them.</summary>
internal sealed class TimeParts
{
    /// <summary>POSIX puts smaller years of two digits after 2000.</summary>
    private const int FirstShortYear = 69;

    // In the order of the text, since a later part overrides an earlier one with the same meaning.
    private readonly List<(char Letter, int Value)> _parts = [];
    private CalendarTime? _whole;

    public void Set(char letter, int value)
    {
        _parts.RemoveAll(part => part.Letter == letter);
        _parts.Add((letter, value));
    }

    /// <summary>Replaces the parts so far.</summary>
    public void SetAll(CalendarTime time)
    {
        _parts.Clear();
        _whole = time;
    }

    /// <summary>As in a zeroed <c>struct tm</c>, the default is day 0 of January 1900.</summary>
    public long ToSeconds()
    {
        var (year, whole) = (Year(), _whole?.InCycle);
        var (month, day) = (whole?.Month ?? 1, whole?.Day ?? 0);
        if (DayOfYear(year) is { } dayOfYear)
        {
            var date = CalendarTime.Of(year, 1, dayOfYear);
            (month, day) = date.Year == year ? (date.InCycle.Month, date.InCycle.Day) : (1, dayOfYear);
        }
        var hour = (Get("HI") ?? whole?.Hour ?? 0) + (Last("HI") is ('I', _) ? Get("p") ?? 0 : 0);
        var minutes = (hour * 60) + (Get("M") ?? whole?.Minute ?? 0);
        var seconds = (minutes * 60) + (Get("S") ?? whole?.Second ?? 0);
        return CalendarTime.Of(year, Get("m") ?? month, Get("d") ?? day).Seconds + seconds;
    }

    private long Year() => (Get("C"), Last("Yy")) switch
    {
        ({ } century, ('y', var year)) => (century * 100) + year,
        ({ } century, _) => century * 100,
        (_, ('y', var year)) => year + (year < FirstShortYear ? 2000 : 1900),
        _ => Get("Y") ?? _whole?.Year ?? CalendarTime.BaseYear,
    };

    // %j counts beside another part of a date, unless there is a weekday without a week.
    private int? DayOfYear(long year)
    {
        if (Get("w") is not { } weekday)
            return Get("YyCmd") is null ? null : Get("j");
        if (Get("UW") is not { } week)
            return null;
        var weekStart = (int)(Get("U") is null ? DayOfWeek.Monday : DayOfWeek.Sunday);
        var firstWeek = 1 + DaysUntil(weekStart, from: (int)CalendarTime.Of(year, 1, 1).InCycle.DayOfWeek);
        return Get("j") ?? (firstWeek + (7 * (week - 1)) + DaysUntil(weekday, from: weekStart));

        static int DaysUntil(int day, int from) => (day - from + 7) % 7;
    }

    private int? Get(string letters) => Last(letters)?.Value;

    private (char Letter, int Value)? Last(string letters)
    {
        for (var i = _parts.Count - 1; i >= 0; i--)
        {
            if (letters.Contains(_parts[i].Letter))
                return _parts[i];
        }
        return null;
    }
}
