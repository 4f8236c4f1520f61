using KvStore.Cli.Arguments;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Records;
using KvStore.Migration.Import.Redis;
using KvStore.Migration.Import.Text;

namespace KvStore.Cli.Import;

/// <summary>Chooses the reader for the argument of <c>kv import</c>.</summary>
internal static class ImportSources
{
    /// <summary>Covers the properties at the start of a snapshot, and the start of a log's first command.</summary>
    private const int SniffedBytes = 256;

    private static readonly string[] CsvOnly =
        ["--header", "--no-header", "--trim", "--no-trim", "--quotes", "--no-quotes", "--delimiter", "--skip-lines"];

    /// <summary>True for a URL of any scheme, so that no error quotes its password as the name of a file.</summary>
    public static bool IsServer(string source) =>
        source.IndexOf("://", StringComparison.Ordinal) is var end and > 1 && Uri.CheckSchemeName(source[..end]);

    /// <summary>The source for a URL. It connects when it is read.</summary>
    public static IImportSource ForServer(string url, CommandLine line) => new ServerSource(
        SourceUrl.Parse(url, Environment.GetEnvironmentVariable(SourceUrl.PasswordVariable)),
        line.Endpoint,
        line.Timeout);

    /// <summary>Whether a seekable file is a whole AOF. The RDB reader refuses a single part of one.</summary>
    public static bool IsAof(Stream file, string path, DataArguments data)
    {
        if (data.Options["--format"].LastOrDefault() is { } format)
            return format == "aof";
        if (Path.GetExtension(path).ToLowerInvariant() is ".csv" or ".tsv"
            || Path.GetExtension(Path.GetFileNameWithoutExtension(path)) is ".base" or ".incr")
            return false;
        Span<byte> start = stackalloc byte[SniffedBytes];
        start = start[..file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false)];
        file.Position = 0;
        ReadOnlySpan<byte> preamble = [0xFA, 12, .. "aof-preamble"u8, 0xC0, 1];
        return RdbHeader.IsAppendOnlyFile(start) || (start.StartsWith("REDIS0"u8) && start.IndexOf(preamble) > 0);
    }

    /// <summary>The source for a seekable file, which the caller closes.</summary>
    public static IImportSource ForFile(Stream file, string path, CommandLine line, Action<string> onNotice)
    {
        var data = line.Data!;
        var text = new TextFile(file, data.Options["--encoding"].LastOrDefault());
        var format = data.Options["--format"].LastOrDefault() ?? Detect(file, text, path);
        if (format is not ("rdb" or "jsonl" or "csv"))
            throw new UsageException($"--format takes rdb, aof, jsonl or csv, not '{format}'");
        if (format == "csv")
            return new CsvSource(text, CsvOptionsOf(data, path), onNotice);
        if (Array.Find(CsvOnly, name => data.Flags.Contains(name) || data.Options.Contains(name)) is { } option)
            throw new UsageException($"{option} is an option for CSV, but the format is {format}");
        file.Position = 0;
        return format == "rdb" ? new RdbFileSource(file) : new JsonLinesSource(text);
    }

    private static string Detect(Stream file, TextFile text, string path)
    {
        Span<byte> start = stackalloc byte[SniffedBytes];
        file.Position = 0;
        start = start[..file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false)];
        var extension = Path.GetExtension(path).ToLowerInvariant();
        var isRdb = start.StartsWith("REDIS0"u8) || start.StartsWith("VALKEY0"u8) || RdbHeader.IsAppendOnlyFile(start);
        if (isRdb && extension is not (".csv" or ".tsv"))
            return "rdb";
        var advice = start switch
        {
            [] => "is empty",
            [0x1F, 0x8B, ..] => "is compressed; decompress it first, as in: zcat FILE | kv import -",
            [0x50, 0x4B, 3, 4, ..] or [0xD0, 0xCF, 0x11, 0xE0, ..] => "is a workbook or an archive; save it as CSV",
            _ => extension == ".kvb" ? "is a backup; use kv restore" : null,
        };
        if (advice is not null)
            throw new FailedException($"{(path == "-" ? "standard input" : path)} {advice}");
        return extension switch
        {
            ".rdb" => "rdb",
            ".jsonl" or ".ndjson" or ".json" => "jsonl",
            _ => text.StartsLikeJson() ? "jsonl" : "csv",
        };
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
        return new CsvOptions(
            delimiter, Choice("header"), Choice("trim"), Choice("quotes"), data.Number("--skip-lines") ?? 0);
    }
}
