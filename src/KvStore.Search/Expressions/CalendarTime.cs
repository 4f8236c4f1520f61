using System.Runtime.InteropServices;

namespace KvStore.Search.Expressions;

/// <summary>A time in UTC, in any year that C has. The calendar repeats every 400 years, weekdays included.</summary>
/// <param name="Seconds">Since 1970.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct CalendarTime(long Seconds)
{
    /// <summary>C counts years from this one, in an int.</summary>
    public const int BaseYear = 1900;

    private const int CycleYears = 400;
    private const long CycleSeconds = 146_097 * TimeSpan.SecondsPerDay;

    /// <summary>The same date, weekday and time in a year that <see cref="DateTime"/> has.</summary>
    public DateTime InCycle => DateTime.UnixEpoch.AddSeconds(Seconds % CycleSeconds);

    public long Year => InCycle.Year + (Seconds / CycleSeconds * CycleYears);

    /// <summary>Drops the fraction of a second. Null unless the value is a number within C's years.</summary>
    public static CalendarTime? Of(Value value) =>
        value.AsNumber() is { } seconds and not double.NaN
        && new CalendarTime((long)seconds) is var time && time.Year - BaseYear is >= int.MinValue and <= int.MaxValue
            ? time
            : null;

    /// <summary>The start of a day. A day outside the month is carried into the adjacent months.</summary>
    public static CalendarTime Of(long year, int month, int day)
    {
        var (cycles, years) = Math.DivRem(year - DateTime.UnixEpoch.Year, CycleYears);
        var date = DateTime.UnixEpoch.AddYears((int)years).AddMonths(month - 1).AddDays(day - 1);
        return new((cycles * CycleSeconds) + ((date - DateTime.UnixEpoch).Days * TimeSpan.SecondsPerDay));
    }

    /// <summary>The start of its minute, hour or day.</summary>
    public long RoundDown(long unitSeconds) => Seconds - ((long)InCycle.TimeOfDay.TotalSeconds % unitSeconds);
}
