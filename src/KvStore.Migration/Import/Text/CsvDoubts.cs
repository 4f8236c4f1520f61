namespace KvStore.Migration.Import.Text;

/// <summary>Counts the rows that an option could make mean something else, and warns of them.</summary>
internal sealed class CsvDoubts(CsvOptions options, CsvLayout layout)
{
    private (long Rows, long FirstLine) _spaces;
    private (long Rows, long FirstLine) _quotes;

    public void Check(CsvRows rows)
    {
        var (key, value) = (layout.Columns.Key, layout.Columns.Value);
        if (options.Trims is null && (rows.HasOuterSpace(key) || rows.HasOuterSpace(value)))
            Count(ref _spaces, rows.Line);
        // Spreadsheets quote tab-separated cells as in CSV, but text/tab-separated-values has no quoting.
        if (options.HasQuoting is null && layout.Delimiter == '\t' && (rows.IsQuoted(key) || rows.IsQuoted(value)))
            Count(ref _quotes, rows.Line);
    }

    public IEnumerable<string> Warnings()
    {
        if (layout.Columns.Expiry is { AssumesSeconds: true } expiry)
            yield return $"column {expiry.Label} names no unit, so kv assumes seconds; --ttl-unit states one";
        if (_spaces.Rows > 0)
        {
            yield return $"spaces around a key or value are kept in {Place(_spaces)}; "
                + "add --trim to remove them, or --no-trim if they are data";
        }
        if (_quotes.Rows > 0)
        {
            yield return $"quotes around a key or value are removed in {Place(_quotes)}; "
                + "add --no-quotes if they are data, or --quotes if they are CSV's quoting";
        }
    }

    private static void Count(ref (long Rows, long FirstLine) found, long line) =>
        found = (found.Rows + 1, found.Rows == 0 ? line : found.FirstLine);

    private static string Place((long Rows, long FirstLine) found) =>
        found.Rows == 1 ? $"line {found.FirstLine}" : $"{found.Rows} rows, first in line {found.FirstLine}";
}
