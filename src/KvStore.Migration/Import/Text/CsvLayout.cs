using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Text;

/// <summary>What the user said about a CSV file; null where it is to be detected.</summary>
internal sealed record CsvOptions(char? Delimiter, bool? HasHeader, bool? Trims, bool? HasQuoting, int SkippedLines)
{
    /// <summary>The names or numbers of the key's, the value's and perhaps the time to live's column.</summary>
    public IReadOnlyList<string>? Columns { get; init; }

    /// <summary>The meaning of the expiry times, whatever their column is called.</summary>
    public ExpiryName? TtlUnit { get; init; }

    /// <summary>Whether a column of types is ignored.</summary>
    public bool AsStrings { get; init; }
}

/// <summary>
/// The delimiter of a CSV file and where its data begins, found from its first rows. Where two readings are plausible,
/// the file is refused with the options that select one.
/// </summary>
/// <param name="Delimiter">The character between cells.</param>
/// <param name="SkippedLines">Lines that are not parsed: those of --skip-lines, and a <c>sep=</c> line.</param>
/// <param name="HasQuoting">Whether quotes enclose cells, or are data.</param>
/// <param name="LastHeadingLine">Rows that begin up to this line are titles or the header; 0 if there are none.</param>
/// <param name="Columns">The columns to import.</param>
/// <param name="Note">An assumption that the user should hear of.</param>
internal sealed record CsvLayout(
    char Delimiter, int SkippedLines, bool HasQuoting, long LastHeadingLine, CsvColumns Columns, string? Note)
{
    private const int SampleRows = 100;

    /// <summary>More rows than this without a delimiter are not a title above a table that uses it.</summary>
    private const int MaxTitleRows = 10;

    /// <summary>Longer cells are data, and need not be kept to decide.</summary>
    private const int MaxSampleChars = 200;

    /// <summary>As many as a spreadsheet has.</summary>
    private const int MaxColumns = 16_384;

    private static readonly string[] CommonColumnNames =
    [
        "id", "key", "name", "code", "value", "data", "text", "content", "description", "email", "url", "count",
        "amount", "price", "setting", "k", "v",
    ];

    /// <summary>Names the columns that are left out, unless the user chose them.</summary>
    public string? Warning { get; private init; }

    /// <summary>Finds what the options leave open.</summary>
    /// <exception cref="DamagedInputException">The layout is ambiguous.</exception>
    public static CsvLayout Detect(TextFile file, CsvOptions options)
    {
        var declared = DeclaredDelimiter(file, options.SkippedLines);
        var skipped = options.SkippedLines + (declared is null ? 0 : 1);
        var delimiter = options.Delimiter ?? declared ?? DetectDelimiter(file, skipped, options.HasQuoting ?? true);
        var hasQuoting = options.HasQuoting ?? (delimiter != '\t' || HasQuotedCell(file, skipped));
        var layout = new CsvLayout(delimiter, skipped, hasQuoting, LastHeadingLine: 0, CsvColumns.Two, Note: null);
        var rows = Sample(file, delimiter, skipped, hasQuoting);
        var filled = rows.FindAll(static row => row.UsedCells > 1);
        if (options.Trims is null && filled.Count > 0 && filled.TrueForAll(static row => row.IsPadded))
        {
            throw DamagedInputException.AtLine(
                filled[0].Line, "each value begins with a space; --trim removes such spaces, and --no-trim keeps them");
        }
        // Above a header, a title may have an empty second cell, as spreadsheets save it.
        var first = filled.FirstOrDefault();
        if (first is not null && options.Columns is { } choices)
            layout = layout with { Columns = CsvColumns.Choose(choices, first.Cells, first.Line, options.TtlUnit) };
        var choosesByName = options.Columns?.Any(static choice => CsvColumns.NumberOf(choice) is null) == true;
        if (first is not null && (options.HasHeader ?? (first.IsHeader || choosesByName)))
            return layout.Below(first, hasTitle: rows.IndexOf(first) > 0, options);
        if (options.HasHeader is not null)
            return layout;
        return layout with
        {
            Note = CheckFirstRow(options.Columns is null ? rows : rows.ConvertAll(row => row.Only(layout.Columns))),
        };
    }

    /// <summary>Whether two cells are the names "key" and "value", in either order.</summary>
    public static bool IsHeader(ReadOnlySpan<char> first, ReadOnlySpan<char> second) =>
        (IsKey(first) && IsValue(second)) || (IsValue(first) && IsKey(second));

    public static bool IsName(ReadOnlySpan<char> cell, string name) =>
        cell.Trim().TrimEnd("sS").Equals(name, StringComparison.OrdinalIgnoreCase);

    private CsvLayout Below(Row header, bool hasTitle, CsvOptions options)
    {
        var names = header.Cells[..header.UsedCells];
        var named = options.Columns is null ? CsvColumns.OfHeader(names, options.TtlUnit) : null;
        var ignored = string.Join(", ", named?.Ignored(names).Select(static name => $"'{name}'") ?? []);
        return this with
        {
            LastHeadingLine = header.Line,
            Columns = named ?? Columns,
            Note = hasTitle ? $"the text above the header in line {header.Line} was taken for a title" : null,
            Warning = ignored.Length == 0 ? null : $"columns left out: {ignored}; --columns chooses others",
        };
    }

    private static bool IsKey(ReadOnlySpan<char> cell) => IsName(cell, "key");

    private static bool IsValue(ReadOnlySpan<char> cell) => IsName(cell, "value");

    private static bool IsWords(string cell) =>
        cell.Any(char.IsLetter) && cell.All(static c => char.IsLetter(c) || " _-()".Contains(c));

    // Such as "Column1", "user.id" or "Price ($)", but not "user:1", an address or a date.
    private static bool MayBeColumnName(string cell) =>
        cell.Any(char.IsLetter) && !char.IsDigit(cell[0]) && !cell.ContainsAny(':', '@');

    private static bool DifferOnlyInDigits(string one, string other) =>
        one.Where(static c => !char.IsDigit(c)).SequenceEqual(other.Where(static c => !char.IsDigit(c)));

    // Excel's convention: a first line such as "sep=;".
    private static char? DeclaredDelimiter(TextFile file, int skippedLines)
    {
        using var text = file.OpenText(skippedLines);
        Span<char> start = stackalloc char[8];
        start = start[..text.ReadBlock(start)];
        var line = start.IndexOfAny('\r', '\n') is >= 0 and var end ? start[..end] : start;
        return line.Trim('"') is ['s' or 'S', 'e' or 'E', 'p' or 'P', '=', var delimiter]
            && CsvSource.CanDelimit(delimiter)
            ? delimiter
            : null;
    }

    // A tab-separated file in which no cell begins with a quote has no quoting, so 5" is a value like any other.
    private static bool HasQuotedCell(TextFile file, int skippedLines)
    {
        using var rows = new CsvRows(file, '\t', skippedLines, hasQuoting: false) { Trims = true };
        while (rows.MoveNext())
        {
            for (var i = 0; i < rows.Cells; i++)
            {
                if (rows.IsQuoted(i))
                    return true;
            }
        }
        return false;
    }

    private static char DetectDelimiter(TextFile file, int skippedLines, bool hasQuoting)
    {
        // A delimiter fits if it splits every row below a possible title.
        (char Delimiter, int Rows, bool Fits, bool SplitsFirst) Score(char delimiter)
        {
            using var rows = new CsvRows(file, delimiter, skippedLines, hasQuoting);
            var splits = new List<bool>();
            while (splits.Count < SampleRows && rows.MoveNext())
                splits.Add(rows.Cells > 1);
            var first = splits.IndexOf(true);
            var fits = first is >= 0 and <= MaxTitleRows && splits.LastIndexOf(false) < first;
            return (delimiter, splits.Count(static isSplit => isSplit), fits, first == 0);
        }
        var ranking = ",;\t".Select(Score).OrderByDescending(static c => c.Rows).ToList();
        var best = ranking[0];
        // A bar is common inside keys, so it counts only if nothing else splits the rows.
        if (best.Rows == 0)
            return Score('|').Rows > 0 ? '|' : ',';
        // Titles have commas, but hardly a semicolon or a tab. So the first row decides against decimal commas.
        var firstRowDecides = best is { Delimiter: not ',', Fits: true, SplitsFirst: true };
        var rival = ranking.FindIndex(1, c => (c.Fits || c.Rows == best.Rows) && (c.SplitsFirst || !firstRowDecides));
        if (rival < 0 || Sample(file, best.Delimiter, skippedLines, hasQuoting, count: 1)[0].IsHeader)
            return best.Delimiter;
        var (one, other) = (CsvSource.NameOf(best.Delimiter), CsvSource.NameOf(ranking[rival].Delimiter));
        throw DamagedInputException.AtLine(
            skippedLines + 1L,
            $"both {one} and {other} could separate the columns; choose with --delimiter {one} or --delimiter {other}");
    }

    private static List<Row> Sample(
        TextFile file, char delimiter, int skippedLines, bool hasQuoting, int count = SampleRows)
    {
        static string Start(ReadOnlySpan<char> cell) => cell[..Math.Min(cell.Length, MaxSampleChars)].ToString();
        using var rows = new CsvRows(file, delimiter, skippedLines, hasQuoting) { Trims = true };
        var sample = new List<Row>();
        while (sample.Count < count && rows.MoveNext())
        {
            var cells = Enumerable.Range(0, Math.Min(rows.Cells, MaxColumns)).Select(i => Start(rows.Cell(i)));
            sample.Add(new Row(rows.Line, [.. cells], Math.Min(rows.UsedCells, MaxColumns), rows.IsPadded));
        }
        return sample;
    }

    // Returns a note if the first row is probably data, but could be a header.
    private static string? CheckFirstRow(List<Row> rows)
    {
        if (rows is not [var first, _, ..] || first.UsedCells > 2 || rows.TrueForAll(static row => row.UsedCells == 1))
            return null;
        if (first.UsedCells == 1)
        {
            var lastTitleLine = rows.Find(static row => row.UsedCells > 1)!.Line - 1;
            throw DamagedInputException.AtLine(
                first.Line,
                $"'{first.Key}' has no value; if it is a title, add --skip-lines {lastTitleLine}, "
                + "and if it is a key with an empty value, --no-header");
        }
        var note = $"line {first.Line} was taken for data; if '{first.Key}' is the name of a column, add --header";
        if (!IsWords(first.Key) || !IsWords(first.Value))
        {
            var mayBeHeader = MayBeColumnName(first.Key) && MayBeColumnName(first.Value);
            return mayBeHeader && !DifferOnlyInDigits(first.Key, rows[1].Key) ? note : null;
        }
        var rest = rows[1..];
        var areNames = new[] { first.Key, first.Value }
            .All(static cell => CommonColumnNames.Contains(cell.Trim(), StringComparer.OrdinalIgnoreCase));
        if (!areNames && rest.Exists(static row => IsWords(row.Key)) && rest.Exists(static row => IsWords(row.Value)))
            return note;
        throw DamagedInputException.AtLine(
            first.Line,
            $"'{first.Key}' and '{first.Value}' may be the names of the columns; add --header or --no-header");
    }

    private sealed record Row(long Line, string[] Cells, int UsedCells, bool IsPadded)
    {
        public string Key => Cell(0);

        public string Value => Cell(1);

        public bool IsHeader => CsvColumns.OfHeader(Cells) is not null;

        public Row Only(CsvColumns columns) =>
            this with { Cells = [Cell(columns.Key), Cell(columns.Value)], UsedCells = Math.Min(UsedCells, 2) };

        private string Cell(int index) => Cells.ElementAtOrDefault(index) ?? "";
    }
}
