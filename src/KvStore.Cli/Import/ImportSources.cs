using KvStore.Cli.Arguments;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Records;
using KvStore.Migration.Import.Redis;
using KvStore.Migration.Import.Text;

namespace KvStore.Cli.Import;

/// <summary>Chooses the reader for the argument of <c>kv import</c>.</summary>
internal static class ImportSources
{
    /// <summary>Covers a snapshot's properties, a log's first command, and the signature of tar.</summary>
    private const int SniffedBytes = 512;

    private static readonly string[] CsvOnly =
    [
        "--header", "--no-header", "--trim", "--no-trim", "--quotes", "--no-quotes", "--delimiter", "--skip-lines",
        "--columns", "--ttl-unit", "--as-strings",
    ];

    /// <summary>True for a URL of any scheme, so that no error quotes its password as the name of a file.</summary>
    public static bool IsServer(string source) =>
        source.IndexOf("://", StringComparison.Ordinal) is var end and > 1 && Uri.CheckSchemeName(source[..end]);

    /// <summary>The source for a URL. It connects when it is read.</summary>
    public static IImportSource ForServer(string url, CommandLine line) => new ServerSource(
        SourceUrl.Parse(url, Environment.GetEnvironmentVariable(SourceUrl.PasswordVariable)),
        line.Endpoint,
        line.Timeout);

    /// <summary>The value of <c>--format</c>, or else the one that a seekable file and its name show.</summary>
    /// <exception cref="FailedException">It is another kind of file, or ambiguous.</exception>
    public static string FormatOf(Stream file, TextFile text, DataArguments data, Action<string> onNotice)
    {
        var format = data.Options["--format"].LastOrDefault() ?? Detect(file, text, data, onNotice);
        if (format is not ("rdb" or "aof" or "jsonl" or "csv" or "commands"))
            throw new UsageException($"--format takes rdb, aof, jsonl, csv or commands, not '{format}'");
        if (format is not ("rdb" or "aof"))
            RefuseUnmarkedUtf16(text);
        file.Position = 0;
        return format != "csv" && CsvOptionIn(data) is { } option
            ? throw new UsageException($"{option} is an option for CSV, but the format is {format}")
            : format;
    }

    /// <summary>The source for a seekable file of keys, which the caller closes.</summary>
    public static IImportSource ForFile(
        Stream file, TextFile text, string format, DataArguments data, Action<string> onNotice) => format switch
    {
        "csv" => new CsvSource(text, CsvOptionsOf(data, data.Words[0]), onNotice),
        "rdb" => new RdbFileSource(file),
        _ => new JsonLinesSource(text),
    };

    /// <summary>Whether neither the file's name nor an option speaks of CSV.</summary>
    public static bool IsCsvOnlyByDefault(DataArguments data) => !data.Options.Contains("--format")
        && CsvOptionIn(data) is null && !IsCsv(Path.GetExtension(data.Words[0]));

    // Its bytes may be valid UTF-8 too, and would become keys with NULs.
    private static void RefuseUnmarkedUtf16(TextFile text)
    {
        if (!text.LacksMark)
            return;
        throw new FailedException("the input has NUL bytes, as UTF-16 without a byte order mark does; "
            + "save it as UTF-8, or name its encoding with --encoding utf-16 or utf-16be");
    }

    private static bool IsCsv(string extension) => extension.ToLowerInvariant() is ".csv" or ".tsv";

    private static string? CsvOptionIn(DataArguments data) =>
        Array.Find(CsvOnly, name => data.Flags.Contains(name) || data.Options.Contains(name));

    private static string Detect(Stream file, TextFile text, DataArguments data, Action<string> onNotice)
    {
        Span<byte> start = stackalloc byte[SniffedBytes];
        file.Position = 0;
        start = start[..file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false)];
        var path = data.Words[0];
        var (name, extension) = (path == "-" ? "standard input" : path, Path.GetExtension(path).ToLowerInvariant());
        if (RedisFormatOf(file, start, path, IsCsv(extension)) is { } format)
            return format;
        if ((extension == ".kvb" ? "is a backup; use kv restore" : ForeignFiles.BySignature(start)) is { } kind)
            throw new FailedException($"{name} {kind}");
        if (extension == ".rdb")
            return "rdb";
        RefuseUnmarkedUtf16(text);
        if (text.IsPlainUtf8 && ForeignFiles.IfBinary(start) is { } binary)
            throw new FailedException($"{name} {binary}");
        if (extension is ".jsonl" or ".ndjson" or ".json" || text.StartsLikeJson())
            return "jsonl";
        return CsvOptionIn(data) is null ? DetectText(new TextSample(text), name, extension, onNotice) : "csv";
    }

    private static string? RedisFormatOf(Stream file, ReadOnlySpan<byte> start, string path, bool isNamedCsv)
    {
        // A key may begin like a snapshot, but a snapshot's version is followed by an opcode.
        var isSnapshot = (start.StartsWith("REDIS0"u8) || start.StartsWith("VALKEY0"u8))
            && (!isNamedCsv || (start.Length > RdbHeader.Size && start[RdbHeader.Size] >= 0xF8));
        if (!isSnapshot && !RdbHeader.IsAppendOnlyFile(start))
            return null;
        if (!isSnapshot && isNamedCsv && start[0] == '#')
            return null;
        // The RDB reader refuses a single part of an AOF.
        if (Path.GetExtension(Path.GetFileNameWithoutExtension(path)) is ".base" or ".incr")
            return "rdb";
        ReadOnlySpan<byte> preamble = [0xFA, 12, .. "aof-preamble"u8, 0xC0, 1];
        if (isSnapshot)
            return start.StartsWith("REDIS0"u8) && start.IndexOf(preamble) > 0 ? "aof" : "rdb";
        var isLog = Path.GetExtension(path) == ".aof" || start.StartsWith("#TS:"u8);
        return isLog || !RespFiles.IsFromClient(file) ? "aof" : "commands";
    }

    private static string DetectText(TextSample sample, string name, string extension, Action<string> onNotice)
    {
        var isNamedCsv = IsCsv(extension);
        if (ForeignFiles.ByText(extension, sample) is { } kind)
        {
            if (!isNamedCsv)
                throw new FailedException($"{name} {kind}; if that is wrong, name its format with --format");
            onNotice($"warning: {name} is read as CSV because of its name, but it seems that it {kind}");
            return "csv";
        }
        switch (sample.Judge(isNamedCsv))
        {
            case CommandLikeness.Certain:
                return "commands";
            case CommandLikeness.Ambiguous:
                throw new FailedException($"{name} could be commands or CSV; add --format commands or --format csv");
            case CommandLikeness.Slight:
                onNotice($"warning: {name} is read as CSV, but has lines that begin like commands; "
                    + "--format commands runs them, and --format csv ends this warning");
                return "csv";
            default:
                return sample.HasDelimiter || sample.FirstLine.Length == 0 ? "csv" : throw new FailedException(
                    $"{name} is text with neither columns nor known commands; name the character between keys and "
                    + "values with --delimiter, or add --format commands");
        }
    }

    private static CsvOptions CsvOptionsOf(DataArguments data, string path)
    {
        char? delimiter = data.Options["--delimiter"].LastOrDefault() switch
        {
            null => path.EndsWith(".tsv", StringComparison.OrdinalIgnoreCase) ? '\t' : null,
            "tab" or "\\t" => '\t',
            [var one] when CsvSource.CanDelimit(one) => one,
            var other => throw new UsageException($"--delimiter takes a character such as ';', or tab, not '{other}'"),
        };
        bool? Choice(string name) =>
            data.Flags.Contains($"--{name}") ? true : data.Flags.Contains($"--no-{name}") ? false : null;
        var columns = data.Options["--columns"].LastOrDefault()?.Split(',', StringSplitOptions.TrimEntries);
        if (columns is { Length: not (2 or 3) })
            throw new UsageException("--columns takes KEY,VALUE or KEY,VALUE,TTL, as names or numbers");
        return new CsvOptions(
            delimiter, Choice("header"), Choice("trim"), Choice("quotes"), data.Number("--skip-lines") ?? 0)
        {
            Columns = columns,
            TtlUnit = data.Options["--ttl-unit"].Select(TtlUnitOf).LastOrDefault(),
            AsStrings = data.Flags.Contains("--as-strings"),
        };
    }

    private static ExpiryName TtlUnitOf(string text) =>
        ExpiryName.OfOption(text) ?? throw new UsageException($"--ttl-unit takes {ExpiryName.Units}, not '{text}'");
}
