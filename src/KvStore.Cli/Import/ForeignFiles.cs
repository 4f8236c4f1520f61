using System.Buffers;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Text.Unicode;

namespace KvStore.Cli.Import;

/// <summary>Recognises the files that <c>kv import</c> cannot read. Each description follows the file's name.</summary>
internal static partial class ForeignFiles
{
    private const string SaveAsCsv = "save its table as CSV";
    private const string Formats = "kv imports RDB, AOF, JSON Lines, CSV and commands";
    private const int TarMagicOffset = 257;

    // A delimiter after a tag ends a cell.
    [GeneratedRegex(
        @"^(?!.*>[,;\t|])<(?:\?xml\s|!doctype\s|[a-z][\w:-]*(?:\s[^<>]*)?>.*</[\w:-]+>$)", RegexOptions.IgnoreCase, -1)]
    private static partial Regex Markup { get; }

    [GeneratedRegex(
        @"^(?:insert into \S+.*\bvalues\s*\(.*\)\s*;$|create table \S+ ?\(|-- (?:mysql|mariadb|postgresql) .*dump)",
        RegexOptions.IgnoreCase,
        -1)]
    private static partial Regex Sql { get; }

    [GeneratedRegex(@"^\d+\.\d{6} \[\d+ [^\]]+\] """, RegexOptions.None, -1)]
    private static partial Regex Monitored { get; }

    [GeneratedRegex(@"^(?:redis|[\w.-]+:\d+)(?:\[\d+\])?> \w", RegexOptions.None, -1)]
    private static partial Regex Prompt { get; }

    [GeneratedRegex(@"^(?:#!/|(?:redis|valkey)-cli \S+ \S)", RegexOptions.None, -1)]
    private static partial Regex Shell { get; }

    [GeneratedRegex(@"^file .+ seq \d+ type [bih]\b", RegexOptions.None, -1)]
    private static partial Regex Manifest { get; }

    /// <summary>Null unless the file begins with a known signature.</summary>
    public static string? BySignature(ReadOnlySpan<byte> start) => start switch
    {
        [] => "is empty",
        [0x1F, 0x8B or 0x9D, ..] => Compressed("gzip", "zcat"),
        [0xFD, 0x37, 0x7A, 0x58, 0x5A, 0, ..] or [0x5D, 0, 0, _, _, 0xFF, 0xFF, ..] => Compressed("xz", "xzcat"),
        [0x28, 0xB5, 0x2F, 0xFD, ..] => Compressed("zstd", "zstdcat"),
        [0x42, 0x5A, 0x68, _, 0x31, 0x41, 0x59, 0x26, 0x53, 0x59, ..] => Compressed("bzip2", "bzcat"),
        [0x04, 0x22, 0x4D, 0x18, ..] => Compressed("lz4", "lz4cat"),
        [0x50, 0x4B, 3, 4, ..] or [0xD0, 0xCF, 0x11, 0xE0, ..] =>
            "is a workbook or an archive; save it as CSV, or unpack it",
        [0x37, 0x7A, 0xBC, 0xAF, ..] or [0x52, 0x61, 0x72, 0x21, 0x1A, 7, ..] => "is an archive; unpack it first",
        _ when start.Length > TarMagicOffset && start[TarMagicOffset..].StartsWith("ustar"u8) && start.Contains((byte)0)
            => "is a tar archive; unpack it first",
        _ when start.StartsWith("SQLite format 3\0"u8) => $"is an SQLite database; {SaveAsCsv}",
        _ when start.StartsWith("PAR1\u0015"u8) => $"is a Parquet file; {SaveAsCsv}",
        _ when start.StartsWith("%PDF-"u8) => $"is a PDF document; {SaveAsCsv}",
        _ when start.StartsWith(@"{\rtf1"u8) => "is an RTF document; save it as plain text",
        [0x89, 0x50, 0x4E, 0x47, ..] or [0xFF, 0xD8, 0xFF, ..] => $"is an image; {Formats}",
        _ => null,
    };

    /// <summary>For a file that should be UTF-8. Text in another encoding has no control characters.</summary>
    public static string? IfBinary(ReadOnlySpan<byte> start) =>
        start.ContainsAnyInRange((byte)0, (byte)8) && start.Length > 4 && !IsUtf8(start)
            ? $"is binary data of an unknown kind, perhaps encrypted; {Formats}"
            : null;

    /// <summary>Null unless the name or the first line shows another kind of text.</summary>
    public static string? ByText(string extension, TextSample sample) =>
        Describe(sample.IsPlainTable ? "" : extension, sample);

    private static string? Describe(string extension, TextSample sample) => (extension, sample.FirstLine) switch
    {
        (_, var line) when Monitored.IsMatch(line) || (line == "OK" && sample.Lines.Any(Monitored.IsMatch)) =>
            "is the output of MONITOR; keep only the commands, without the times and clients",
        (_, var line) when Prompt.IsMatch(line) =>
            "is a transcript of redis-cli; keep only the commands, without the prompts and replies",
        (_, var line) when Shell.IsMatch(line) || extension == ".sh" =>
            "is a shell script; run it, or keep only the commands that it sends",
        (_, var line) when Manifest.IsMatch(line) => "is the manifest of an AOF; import its folder",
        (_, var line) when Markup.IsMatch(line) || extension is ".xml" or ".html" or ".htm" =>
            $"is XML or HTML; {SaveAsCsv}",
        (_, var line) when Sql.IsMatch(line) || extension == ".sql" => $"is SQL; {SaveAsCsv}",
        (_, var line) when line == "[" || IsJsonArray(line) =>
            """is a JSON array; kv needs JSON Lines, such as {"key":"a","value":"1"}""",
        (".yaml" or ".yml" or ".toml" or ".ini" or ".env" or ".properties" or ".conf", _) =>
            $"is a configuration file; {Formats}",
        (".md", _) => $"is Markdown; {Formats}",
        _ => null,
    };

    private static string Compressed(string format, string program) =>
        $"is compressed with {format}; decompress it first, as in: {program} FILE | kv import -";

    private static bool IsUtf8(ReadOnlySpan<byte> start) =>
        Utf8.ToUtf16(start, new char[start.Length], out _, out _, replaceInvalidSequences: false, isFinalBlock: false)
            != OperationStatus.InvalidData;

    private static bool IsJsonArray(string line)
    {
        if (line is not ['[', .., ']'])
            return false;
        try
        {
            JsonDocument.Parse(line).Dispose();
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
