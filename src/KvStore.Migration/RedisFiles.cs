using System.Buffers;
using System.Text;
using KvStore.Backup;
using KvStore.Backup.Redis;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;
using KvStore.Migration.Export;
using KvStore.Migration.Import;
using KvStore.Migration.Import.Aof;
using KvStore.Migration.Import.Redis;
using KvStore.Migration.Import.Writing;

namespace KvStore.Migration;

/// <summary>Imports and exports the files of Redis, for a server that runs this on itself.</summary>
public static class RedisFiles
{
    /// <summary>Imports into a lone node, and returns the report with any warnings, as one line.</summary>
    /// <param name="connect">Opens a connection that needs no login.</param>
    /// <param name="path">The file or manifest.</param>
    /// <param name="isAof">False for a snapshot.</param>
    /// <exception cref="InvalidDataException">Not everything was imported.</exception>
    public static async Task<string> ImportAsync(Func<Stream> connect, string path, bool isAof)
    {
        var node = new ConnectOptions
        {
            Endpoint = new("localhost", Port: 1),
            Access = new() { Password = null, Connect = connect },
            // A slow machine must not fail the start.
            Timeout = TimeSpan.FromMinutes(10),
        };
        var log = new ImportLog();
        try
        {
            var report = await ImportAsync(node, Path.GetFullPath(path), isAof, log);
            var text = log.EndWith(report.ToText(isDryRun: false));
            return report.HasLosses ? throw new InvalidDataException(text) : text;
        }
        catch (Exception error) when (IsFailure(error))
        {
            throw new InvalidDataException(log.EndWith(error.Message), error);
        }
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

    private static async Task<ImportReport> ImportAsync(ConnectOptions node, string path, bool isAof, ImportLog log)
    {
        if (isAof && AofManifest.Find(path) is { } manifest)
            return await new AofImport(node, log).RunAsync(manifest);
        await using var file = File.OpenRead(path);
        // A device has the length 0, and would pass for an empty file.
        if (isAof && file.SafeFileHandle.Type != FileHandleType.RegularFile)
            throw new IOException("it is not a regular file");
        if (isAof)
            return await new AofImport(node, log).RunAsync([(path, file)]);
        using var source = new RdbFileSource(file);
        return await new SourceImport(node, path, log).RunAsync(source);
    }

    private static bool IsFailure(Exception error) => error
        is FailedException or RefusedException or UsageException or NoConnectionException
        or BackupException or BackupRefusedException or BackupInterruptedException or InvalidReplyException
        or IOException or UnauthorizedAccessException;

    private sealed class ImportLog : IImportObserver
    {
        private readonly List<string> _warnings = [];

        public bool ShowsProgress => false;

        public void OnProgress(string text)
        {
        }

        public void OnWarning(string text) => _warnings.Add(text);

        // The text may have the names of keys, and goes to the server's log.
        public string EndWith(string outcome)
        {
            var lines = _warnings.Append(outcome)
                .SelectMany(static text => text.Split('\n', StringSplitOptions.TrimEntries));
            var line = new ArrayBufferWriter<byte>();
            ControlCharacters.Escape(line, Encoding.UTF8.GetBytes(string.Join("; ", lines)));
            return Encoding.UTF8.GetString(line.WrittenSpan);
        }
    }
}
