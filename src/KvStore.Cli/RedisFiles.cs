using System.Text;
using KvStore.Backup.Redis;
using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Export;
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

    /// <summary>Writes a snapshot as an RDB file. Returns why Redis would not get all data from it, if so.</summary>
    /// <param name="snapshot">The data, already read.</param>
    /// <param name="output">Takes the file. A write may block.</param>
    /// <param name="isForValkey">Whose encoding the deadlines of hash fields get, if there are any.</param>
    /// <param name="cancellation">Stops the work.</param>
    public static string? Write(ExactSnapshot snapshot, Stream output, bool isForValkey, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(snapshot);
        return new RdbSnapshot(snapshot, output, isForValkey).Write(cancellation);
    }
}
