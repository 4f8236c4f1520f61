using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Import.Records;
using KvStore.Cli.Import.Redis;

namespace KvStore.Cli.Import;

/// <summary>Chooses the reader for the argument of <c>kv import</c>.</summary>
internal static class ImportSources
{
    public static bool IsServer(string source) =>
        source.StartsWith("redis://", StringComparison.OrdinalIgnoreCase)
        || source.StartsWith("rediss://", StringComparison.OrdinalIgnoreCase);

    /// <summary>The source for a URL. It connects when it is read.</summary>
    public static IImportSource ForServer(string url, CommandLine line) => new ServerSource(
        SourceUrl.Parse(url, Environment.GetEnvironmentVariable(SourceUrl.PasswordVariable)),
        line.Endpoint,
        line.Timeout);

    /// <summary>The source for a seekable file, which the caller closes.</summary>
    public static IImportSource ForFile(Stream file, string path, CommandLine line)
    {
        var format = line.Data!.Options["--format"].LastOrDefault() ?? Detect(file, path);
        if (format == "rdb")
            return new RdbFileSource(file);
        throw new UsageException($"--format takes rdb, jsonl or csv, not '{format}'");
    }

    private static string Detect(Stream file, string path)
    {
        Span<byte> start = stackalloc byte[9];
        start = start[..file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false)];
        file.Position = 0;
        var isRdb = start.StartsWith("REDIS0"u8) || start.StartsWith("VALKEY0"u8) || RdbHeader.IsAppendOnlyFile(start);
        return isRdb ? "rdb" : Path.GetExtension(path).TrimStart('.');
    }
}
