using System.Text;
using KvStore.Cli.Arguments;
using KvStore.Cli.Connections;
using KvStore.Cli.Errors;
using KvStore.Cli.Export;
using KvStore.Cli.Import.Records;
using KvStore.Cli.Import.Writing;
using KvStore.Cli.Printing;

namespace KvStore.Cli;

/// <summary>The import and export of <c>kv</c>, for a server that runs them on itself.</summary>
public static class RedisFiles
{
    /// <summary>Imports into a lone node, and returns the report with any warnings.</summary>
    /// <param name="connect">Opens a connection that needs no login.</param>
    /// <param name="path">The file or manifest.</param>
    /// <param name="isAof">False for a snapshot.</param>
    /// <exception cref="InvalidDataException">Not everything was imported.</exception>
    public static async Task<string> ImportAsync(Func<Stream> connect, string path, bool isAof)
    {
        using var output = new MemoryStream();
        var line = CommandLine.InProcess(connect, "import", Path.GetFullPath(path), "--format", isAof ? "aof" : "rdb");
        var code = await KvCommand.RunAsync(line, new Terminal(Stream.Null, output, output));
        var lines = Encoding.UTF8.GetString(output.ToArray()).Trim().Split('\n', StringSplitOptions.TrimEntries);
        var report = string.Join("; ", lines.Select(static text => text is ['k', 'v', ':', ..] ? text[4..] : text));
        return code == ExitCode.Ok ? report : throw new InvalidDataException(report);
    }

    /// <summary>Writes all data as Redis 7.4 would, or throws. Its memory does not grow with the keys.</summary>
    /// <param name="connect">Opens a connection that needs no login.</param>
    /// <param name="output">Takes the RDB file. A write may block.</param>
    public static async Task ExportAsync(Func<Stream> connect, Stream output)
    {
        using var connection = await NodeConnection.OpenAsync(CommandLine.InProcess(connect, "export"));
        // A backup must not change which keys are evicted.
        await connection.AskAsync("CLIENT", "NO-TOUCH", "ON");
        using var repeats = new DuplicateCounter();
        var options = new RdbOptions(RdbDialect.Redis74, HasDocuments: true, HasFunctions: true, HasFilters: true);
        var export = new RdbExport(connection, output, options, static _ => { })
        {
            OnWritten = key => repeats.Add(new RecordKey(key.Database, key.Name)),
        };
        foreach (var database in await connection.ListDatabasesAsync())
            await export.WriteAsync(database, "*");
        if (repeats.Count() > 0)
            throw new InvalidDataException("a move of slots or a failover repeated keys; try again, or use kv export");
        if (export.Omissions.FirstOrDefault() is { } omission)
            throw new InvalidDataException(omission);
        await export.CompleteAsync();
    }
}
