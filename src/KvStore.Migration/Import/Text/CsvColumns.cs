using System.Globalization;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Text;

/// <summary>The columns of a CSV file that are imported. The first is 0.</summary>
/// <param name="Key">The column of the keys.</param>
/// <param name="Value">The column of the values.</param>
/// <param name="Count">The columns of the table. A row with more has a delimiter that should have been quoted.</param>
internal sealed record CsvColumns(int Key, int Value, int Count)
{
    private static readonly string[] TypeColumnNames = ["type", "keytype", "valuetype", "datatype", "redistype"];

    // Any other word, such as "admin", is an application's data.
    private static readonly HashSet<string>.AlternateLookup<ReadOnlySpan<char>> OtherTypes = new HashSet<string>(
        [
            "hash", "list", "set", "zset", "sortedset", "sorted set", "sorted_set", "stream", "vectorset", "json",
            "ReJSON-RL", "MBbloom--", "MBbloomCF", "CMSk-TYPE", "TopK-TYPE", "TDIS-TYPE", "TSDB-TYPE",
        ],
        StringComparer.OrdinalIgnoreCase).GetAlternateLookup<ReadOnlySpan<char>>();

    public static CsvColumns Two { get; } = new(Key: 0, Value: 1, Count: 2);

    /// <summary>The column of the expiry times, if there is one.</summary>
    public ExpiryColumn? Expiry { get; private init; }

    private (int Index, string Name)[] Types { get; init; } = [];

    /// <summary>The columns that a header calls key and value; null if the row is no such header.</summary>
    public static CsvColumns? OfHeader(string[] cells, ExpiryName? unit = null)
    {
        var key = Array.FindIndex(cells, static cell => CsvLayout.IsName(cell, "key"));
        var value = Array.FindIndex(cells, static cell => CsvLayout.IsName(cell, "value"));
        if (key < 0 || value < 0)
            return null;
        // Of several such columns, a plain time to live leaves the least to guess.
        var expiry = Enumerable.Range(0, cells.Length)
            .Select(index => (Index: index, Name: ExpiryName.Of(cells[index])))
            .Where(static column => column.Name.IsAboutKey)
            .OrderBy(static column => (column.Name.HasUnknownUnit, column.Name.Kind))
            .Select(column => ExpiryColumn.Of(cells, column.Index, unit, isChosen: false));
        return Create(cells, key, value, expiry.FirstOrDefault());
    }

    /// <summary>The columns of <c>--columns</c>, by their numbers or by their names in the first row.</summary>
    /// <exception cref="DamagedInputException">The row has no such column.</exception>
    public static CsvColumns Choose(IReadOnlyList<string> choices, string[] cells, long line, ExpiryName? unit)
    {
        int Find(string choice)
        {
            var index = NumberOf(choice) - 1
                ?? Array.FindIndex(cells, cell => cell.Trim().Equals(choice, StringComparison.OrdinalIgnoreCase));
            return index >= 0 && index < cells.Length ? index : throw DamagedInputException.AtLine(
                line, $"there is no column '{choice}'; --columns takes names of this row, or 1 to {cells.Length}");
        }
        var (key, value) = (Find(choices[0]), Find(choices[1]));
        var expiry = choices.Count > 2 ? ExpiryColumn.Of(cells, Find(choices[2]), unit, isChosen: true) : null;
        return Create(cells, key, value, expiry);
    }

    /// <summary>Null if the choice is a name.</summary>
    public static int? NumberOf(string choice) =>
        int.TryParse(choice, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    /// <summary>The names of a header's columns that are not imported.</summary>
    public IEnumerable<string> Ignored(string[] header) =>
        header.Where((name, i) => i != Key && i != Value && i != Expiry?.Index && name.Trim().Length > 0);

    /// <summary>CSV has no standard form for a collection, so its text would become a string.</summary>
    /// <exception cref="DamagedInputException">The current row says that it is no string.</exception>
    public void CheckIsString(CsvRows rows)
    {
        foreach (var (index, name) in Types)
        {
            if (OtherTypes.TryGetValue(rows.Cell(index).Trim(), out var type))
            {
                throw DamagedInputException.AtLine(
                    rows.Line,
                    $"column '{name}' says {type}, but CSV is imported only as strings; use JSON Lines for other "
                    + "types, or add --as-strings to store the values as they are");
            }
        }
    }

    private static CsvColumns Create(string[] cells, int key, int value, ExpiryColumn? expiry) =>
        new(key, value, cells.Length)
        {
            Expiry = expiry is null ? null : expiry with { Omission = $"--columns {key + 1},{value + 1}" },
            Types =
            [
                .. cells.Select(static (name, index) => (Index: index, Name: name.Trim()))
                    .Where(column => column.Index != key && column.Index != value && IsTypeName(column.Name)),
            ],
        };

    private static bool IsTypeName(string name) =>
        TypeColumnNames.Contains(string.Concat(name.Where(char.IsLetter)), StringComparer.OrdinalIgnoreCase);
}
