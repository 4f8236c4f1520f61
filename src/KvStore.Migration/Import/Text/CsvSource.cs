using System.Buffers;
using System.Text;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Text;

/// <summary>Reads strings from two columns of CSV, key and value. Numbers and dates stay as they are.</summary>
internal sealed class CsvSource(TextFile file, CsvOptions options, Action<string> onNotice) : IImportSource
{
    private readonly ArrayBufferWriter<byte> _key = new();
    private readonly ArrayBufferWriter<byte> _value = new();
    private CsvLayout? _layout;
    private long _nowMs;

    /// <inheritdoc/>
    public bool CanReadTwice => true;

    /// <inheritdoc/>
    public long Position => file.Position;

    /// <inheritdoc/>
    public long Total => file.Length;

    public static bool CanDelimit(char delimiter) => delimiter is '\t' or (>= ' ' and <= '~' and not ('"' or '#'));

    /// <summary>A delimiter as the value of <c>--delimiter</c>.</summary>
    public static string NameOf(char delimiter) => delimiter == '\t' ? "tab" : $"'{delimiter}'";

    /// <inheritdoc/>
    public void SetTime(long nowMs) => _nowMs = nowMs;

    /// <inheritdoc/>
    public Task ReadAsync(IRecordSink sink)
    {
        try
        {
            var isFirstPass = _layout is null;
            _layout ??= CsvLayout.Detect(file, options);
            if (options.TtlUnit is not null && _layout.Columns.Expiry is null)
                throw new UsageException("--ttl-unit needs a column of expiry times: add --columns KEY,VALUE,TTL");
            using var rows = new CsvRows(file, _layout.Delimiter, _layout.SkippedLines, _layout.HasQuoting)
            {
                Trims = options.Trims == true,
            };
            var doubts = isFirstPass ? new CsvDoubts(options, _layout) : null;
            while (rows.MoveNext())
            {
                if (rows.Line <= _layout.LastHeadingLine)
                    continue;
                Read(rows, _layout, sink);
                doubts?.Check(rows);
            }
            if (isFirstPass && _layout.Note is { } note)
                onNotice($"note: {note}");
            if (isFirstPass && _layout.Warning is { } ignored)
                onNotice($"warning: {ignored}");
            foreach (var warning in doubts?.Warnings() ?? [])
                onNotice($"warning: {warning}");
        }
        catch (DecoderFallbackException)
        {
            throw file.Invalid();
        }
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        // The caller closes the file.
    }

    private void Read(CsvRows rows, CsvLayout layout, IRecordSink sink)
    {
        var columns = layout.Columns;
        var key = rows.Cell(columns.Key, _key);
        var value = rows.Cell(columns.Value, _value);
        var isShort = rows.Cells <= Math.Max(columns.Key, columns.Value);
        if (isShort || rows.UsedCells > columns.Count)
        {
            var advice = isShort ? "--skip-lines skips a title"
                : columns.Count > 2 ? "put a value that contains it in quotes"
                : "choose two with --columns 1,2, or put a value that contains it in quotes";
            throw DamagedInputException.AtLine(
                rows.Line,
                $"expected {columns.Count} columns{(columns.Count == 2 ? ", key and value" : "")}, but found "
                + $"{rows.UsedCells} with the delimiter {NameOf(layout.Delimiter)}; {advice}, "
                + "and --delimiter chooses another one");
        }
        if (key.IsEmpty)
            throw DamagedInputException.AtLine(rows.Line, "the key is empty");
        var isHeader = key.Length < 8 && CsvLayout.IsHeader(rows.Cell(columns.Key), rows.Cell(columns.Value));
        if (isHeader && options.HasHeader != false)
        {
            throw DamagedInputException.AtLine(
                rows.Line,
                $"a header below other rows; remove it, skip the lines above it with --skip-lines {rows.Line - 1}, "
                + "or import it as data with --no-header");
        }
        if (!options.AsStrings)
            columns.CheckIsString(rows);
        sink.String(new RecordKey(0, key, columns.Expiry?.DeadlineOf(rows, _nowMs)), value);
    }
}
