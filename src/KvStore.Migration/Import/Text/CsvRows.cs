using System.Buffers;
using System.Text;
using KvStore.Migration.Import.Records;
using nietras.SeparatedValues;

namespace KvStore.Migration.Import.Text;

/// <summary>
/// The rows of a CSV file that are not blank. Sep accepts any use of quotes, so they are checked here: a stray one
/// would otherwise join rows silently.
/// </summary>
internal sealed class CsvRows : IDisposable
{
    private const string NoQuotes = "--no-quotes reads quotes as data";

    private readonly StreamReader _text;
    private readonly SepReader _reader;
    private readonly int _skippedLines;
    private readonly bool _hasQuoting;
    private long _nextLine;

    public CsvRows(TextFile file, char delimiter, int skippedLines, bool hasQuoting)
    {
        _hasQuoting = hasQuoting;
        _text = file.OpenText(skippedLines);
        _skippedLines = skippedLines;
        Line = _nextLine = skippedLines + 1L;
        var options = Sep.New(delimiter).Reader() with
        {
            HasHeader = false,
            DisableColCountCheck = true,
            DisableQuotesParsing = !hasQuoting,
        };
        try
        {
            // This reads the first row.
            _reader = options.From(_text);
        }
        catch (NotSupportedException)
        {
            throw RowTooLong();
        }
    }

    /// <summary>The line on which the current row begins.</summary>
    public long Line { get; private set; }

    /// <summary>The number of cells in the current row.</summary>
    public int Cells => _reader.Current.ColCount;

    /// <summary>The number of cells without trailing blank ones.</summary>
    public int UsedCells { get; private set; }

    /// <summary>Whether spaces around cells are removed, except inside quotes.</summary>
    public bool Trims { get; init; }

    /// <summary>Whether a space follows the first delimiter of the current row.</summary>
    public bool IsPadded => Cells > 1 && _reader.Current[1].Span.StartsWith(' ');

    /// <summary>Whether a cell of the current row begins or ends with a space that is not inside quotes.</summary>
    public bool HasOuterSpace(int index) => RawCell(index) is [' ', ..] or [.., ' '];

    /// <summary>Whether a cell of the current row begins with a quote, after any spaces that are removed.</summary>
    public bool IsQuoted(int index) => TrimmedCell(index).StartsWith('"');

    public bool MoveNext()
    {
        do
        {
            Line = _nextLine;
            if (!TryAdvance())
                return false;
            var row = _reader.Current;
            _nextLine = (long)row.LineNumberToExcl + _skippedLines;
            UsedCells = row.ColCount;
            while (UsedCells > 0 && IsBlank(row[UsedCells - 1].Span.Trim()))
                UsedCells--;
        }
        while (UsedCells == 0);
        return true;
    }

    /// <summary>The text of a cell; empty if the row has no such cell.</summary>
    /// <exception cref="DamagedInputException">Its quotes are not balanced.</exception>
    public ReadOnlySpan<char> Cell(int index)
    {
        var cell = TrimmedCell(index);
        if (!_hasQuoting || !cell.Contains('"'))
            return cell;
        if (cell[0] != '"' && cell.Count('"') % 2 == 0 && !cell.ContainsAny('\r', '\n'))
            return cell;
        if (cell is ['"', .. var inner, '"'] && inner.Count('"') == 2 * inner.Count("\"\""))
            return inner.Contains('"') ? inner.ToString().Replace("\"\"", "\"", StringComparison.Ordinal) : inner;
        throw DamagedInputException.AtLine(
            Line,
            $"misplaced or unclosed quote; put the whole cell in quotes, and double each quote inside it; {NoQuotes}");
    }

    /// <summary>A cell as UTF-8, which stays in <paramref name="bytes"/>.</summary>
    public ReadOnlySpan<byte> Cell(int index, ArrayBufferWriter<byte> bytes)
    {
        bytes.ResetWrittenCount();
        Encoding.UTF8.GetBytes(Cell(index), bytes);
        return bytes.WrittenSpan;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _reader.Dispose();
        _text.Dispose();
    }

    private ReadOnlySpan<char> RawCell(int index) => index < Cells ? _reader.Current[index].Span : [];

    private ReadOnlySpan<char> TrimmedCell(int index) => Trims ? RawCell(index).Trim(' ') : RawCell(index);

    private bool IsBlank(ReadOnlySpan<char> cell) => cell.IsEmpty || (_hasQuoting && cell is "\"\"");

    private bool TryAdvance()
    {
        try
        {
            return _reader.MoveNext();
        }
        catch (NotSupportedException)
        {
            throw RowTooLong();
        }
    }

    private DamagedInputException RowTooLong() => DamagedInputException.AtLine(
        Line, "the row exceeds 16 million characters" + (_hasQuoting ? $"; is a quote not closed? {NoQuotes}" : ""));
}
