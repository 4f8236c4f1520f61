using System.Globalization;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Text;

/// <summary>Reads a CSV column of times to live or deadlines. A cell that fits two readings is refused.</summary>
/// <param name="Index">Its place. The first is 0.</param>
/// <param name="Label">Its name or number, for messages.</param>
/// <param name="Meaning">What its name or <c>--ttl-unit</c> says.</param>
internal sealed record ExpiryColumn(int Index, string Label, ExpiryName Meaning)
{
    private const long DayMs = 86_400_000;

    /// <summary>A thousand years. Later deadlines are reserved.</summary>
    private const long MaxTtlMs = 1000 * 365 * DayMs;

    private const int MaxQuotedChars = 40;

    private static readonly string[] DateFormats =
        ["yyyy-MM-dd'T'HH:mm:ss.FFFFFFFzzz", "yyyy-MM-dd HH:mm:ss.FFFFFFFzzz", "yyyy-MM-dd HH:mm:ss.FFFFFFFzz"];

    /// <summary>Whether <c>--ttl-unit</c> gave the meaning, so that no number is doubted.</summary>
    public bool IsStated { get; private init; }

    /// <summary>Set if the user chose a column whose name has no unit, which is then read as seconds.</summary>
    public bool AssumesSeconds { get; private init; }

    /// <summary>How to leave the column out.</summary>
    public string Omission { get; init; } = "";

    /// <summary>The column of a header, or of <c>--columns</c> if <paramref name="isChosen"/>.</summary>
    public static ExpiryColumn Of(string[] firstRow, int index, ExpiryName? stated, bool isChosen)
    {
        var name = firstRow[index].Trim();
        var hasName = name is [var first, ..] && !char.IsAsciiDigit(first) && first != '-';
        var meaning = stated ?? ExpiryName.Of(hasName ? name : "ttl");
        return new(index, hasName ? $"'{name}'" : $"{index + 1}", meaning)
        {
            IsStated = stated is not null,
            AssumesSeconds = isChosen && meaning is { UnitMs: null, Kind: not ExpiryKind.Deadline },
        };
    }

    /// <summary>When the key of the current row expires; null if it does not.</summary>
    /// <exception cref="DamagedInputException">The cell has no such time, or its meaning is open.</exception>
    public long? DeadlineOf(CsvRows rows, long nowMs)
    {
        var cell = rows.Cell(Index).Trim();
        // Data frames write whole numbers in this way if their column has a gap.
        cell = cell.EndsWith(".0") ? cell[..^2] : cell;
        if (cell is "" or "-1")
            return null;
        try
        {
            var deadlineMs = Read(cell, nowMs);
            return deadlineMs - nowMs <= MaxTtlMs ? deadlineMs : throw TooLate();
        }
        catch (FormatException error)
        {
            var quoted = cell[..Math.Min(cell.Length, MaxQuotedChars)];
            throw DamagedInputException.AtLine(
                rows.Line,
                $"the time to live '{quoted}' in column {Label} {error.Message}; {Omission} ignores that column");
        }
    }

    private static FormatException TooLate() => NeedsUnit("is more than 1,000 years away");

    private static FormatException NeedsUnit(string why) => new($"{why}; add --ttl-unit with {ExpiryName.Units}");

    // People write "a hundred years" for "never".
    private static bool IsWholeYears(long ms) => ms % (365 * DayMs) == 0 || ms % (1461 * DayMs / 4) == 0;

    private static long DateOf(ReadOnlySpan<char> cell)
    {
        var text = cell is [.. var local, 'Z'] ? $"{local}+00:00" : cell;
        return DateTimeOffset.TryParseExact(text, DateFormats, CultureInfo.InvariantCulture, default, out var date)
            ? date.ToUnixTimeMilliseconds()
            // Tools disagree on whether 0 means expired or never.
            : throw new FormatException("is not a positive whole number, a time with its zone such as "
                + "2030-05-04T13:30:00Z, or -1 or empty for none");
    }

    private long Read(ReadOnlySpan<char> cell, long nowMs)
    {
        if (!long.TryParse(cell, NumberStyles.None, CultureInfo.InvariantCulture, out var number) || number == 0)
            return DateOf(cell);
        if (Meaning.HasUnknownUnit)
            throw NeedsUnit("has an unknown unit");
        var leastDeadline = Meaning.UnitMs == 1 ? UnixTime.LeastMs : UnixTime.LeastSeconds;
        var isDeadline = Meaning.Kind == ExpiryKind.Deadline
            || (Meaning.Kind == ExpiryKind.Either && number >= UnixTime.LeastSeconds);
        if (!isDeadline)
            return nowMs + DurationOf(number);
        if (number < leastDeadline || Meaning.UnitMs > 1000)
            throw NeedsUnit("is no plausible Unix time");
        return number < UnixTime.LeastMs ? number * 1000 : number;
    }

    private long DurationOf(long number)
    {
        var unitMs = Meaning.UnitMs ?? (AssumesSeconds ? 1000 : throw NeedsUnit("has no unit"));
        var ms = Math.Min(number, (MaxTtlMs / unitMs) + 1) * unitMs;
        var isLikeUnixTime = number >= UnixTime.LeastSeconds && ms >= UnixTime.LeastSeconds * 1000 && !IsWholeYears(ms);
        return isLikeUnixTime && !IsStated ? throw NeedsUnit("looks like a Unix time") : ms;
    }
}
