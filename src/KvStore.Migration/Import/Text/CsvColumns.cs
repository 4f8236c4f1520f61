using System.Globalization;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Text;

/// <summary>The columns of a CSV file that are imported. The first is 0.</summary>
/// <param name="Key">The column of the keys.</param>
/// <param name="Value">The column of the values.</param>
/// <param name="Ttl">The column of the times to live, if there is one.</param>
/// <param name="Count">The columns of the table. A row with more has a delimiter that should have been quoted.</param>
internal sealed record CsvColumns(int Key, int Value, int? Ttl, int Count)
{
    /// <summary>A thousand years. Later deadlines are reserved.</summary>
    private const long MaxTtlMs = 1000L * 365 * 24 * 3600 * 1000;

    public static CsvColumns Two { get; } = new(Key: 0, Value: 1, Ttl: null, Count: 2);

    /// <summary>The unit of <see cref="Ttl"/>.</summary>
    public int TtlUnitMs { get; init; } = 1000;

    /// <summary>The columns that a header calls key and value; null if the row is no such header.</summary>
    public static CsvColumns? OfHeader(string[] cells)
    {
        var key = Array.FindIndex(cells, static cell => CsvLayout.IsName(cell, "key"));
        var value = Array.FindIndex(cells, static cell => CsvLayout.IsName(cell, "value"));
        var ttl = Array.FindIndex(cells, static cell => UnitOf(cell) is not null);
        return key < 0 || value < 0 ? null : Create(cells, key, value, ttl < 0 ? null : ttl);
    }

    /// <summary>The columns of <c>--columns</c>, by their numbers or by their names in the first row.</summary>
    /// <exception cref="DamagedInputException">The row has no such column.</exception>
    public static CsvColumns Choose(IReadOnlyList<string> choices, string[] cells, long line)
    {
        int Find(string choice)
        {
            var index = NumberOf(choice) - 1
                ?? Array.FindIndex(cells, cell => cell.Trim().Equals(choice, StringComparison.OrdinalIgnoreCase));
            return index >= 0 && index < cells.Length ? index : throw DamagedInputException.AtLine(
                line, $"there is no column '{choice}'; --columns takes names of this row, or 1 to {cells.Length}");
        }
        return Create(cells, Find(choices[0]), Find(choices[1]), choices.Count > 2 ? Find(choices[2]) : null);
    }

    /// <summary>Null if the choice is a name.</summary>
    public static int? NumberOf(string choice) =>
        int.TryParse(choice, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    /// <summary>The names of a header's columns that are not imported.</summary>
    public IEnumerable<string> Ignored(string[] header) =>
        header.Where((name, i) => i != Key && i != Value && i != Ttl && name.Trim().Length > 0);

    /// <summary>The time to live of the current row; null if its key does not expire.</summary>
    /// <exception cref="DamagedInputException">The cell has no such time.</exception>
    public long? TtlMsOf(CsvRows rows)
    {
        var cell = Ttl is { } column ? rows.Cell(column).Trim() : [];
        // Data frames write whole numbers in this way if their column has a gap.
        cell = cell.EndsWith(".0") ? cell[..^2] : cell;
        if (cell is "" or "-1")
            return null;
        var isNumber = long.TryParse(cell, NumberStyles.None, CultureInfo.InvariantCulture, out var ttl);
        if (isNumber && ttl > 0 && ttl <= MaxTtlMs / TtlUnitMs)
            return ttl * TtlUnitMs;
        // Tools disagree on whether 0 means expired or never.
        throw DamagedInputException.AtLine(
            rows.Line,
            $"the time to live '{cell[..Math.Min(cell.Length, 40)]}' is not a positive whole number of "
            + $"{(TtlUnitMs == 1 ? "milliseconds" : "seconds")}, nor -1 or empty for none; "
            + $"--columns {Key + 1},{Value + 1} ignores that column");
    }

    private static CsvColumns Create(string[] cells, int key, int value, int? ttl) => new(key, value, ttl, cells.Length)
    {
        TtlUnitMs = (ttl is { } column ? UnitOf(cells[column]) : null) ?? 1000,
    };

    private static int? UnitOf(string name) => string.Concat(name.Where(char.IsLetter)).ToLowerInvariant() switch
    {
        "ttl" or "ttls" or "ttlsec" or "ttlseconds" => 1000,
        "pttl" or "ttlms" or "ttlmillis" or "ttlmilliseconds" => 1,
        _ => null,
    };
}
