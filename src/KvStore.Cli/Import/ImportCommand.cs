using KvStore.Cli.Arguments;
using KvStore.Cli.Backup;
using KvStore.Cli.Connections;
using KvStore.Cli.Errors;
using KvStore.Cli.Import.Aof;
using KvStore.Cli.Import.Records;
using KvStore.Cli.Import.Writing;
using KvStore.Cli.Printing;

namespace KvStore.Cli.Import;

/// <summary>Runs <c>kv import</c>: reads a file once to check it, and again to write its keys as a client.</summary>
internal sealed class ImportCommand(CommandLine line, Terminal terminal)
{
    /// <summary>Formatting the progress for every record would cost more than the record.</summary>
    private const int RecordsPerProgress = 256;

    private readonly Progress _progress = new(terminal);
    private readonly string _argument = line.Data!.Words[0];
    private readonly bool _isDryRun = line.Data.Flags.Contains("--dry-run");
    private long _records;

    // A URL may contain a password.
    private string Name =>
        _argument == "-" ? "standard input" : ImportSources.IsServer(_argument) ? "the source" : _argument;

    /// <summary>Imports the keys and returns the exit code.</summary>
    public async Task<int> RunAsync()
    {
        using var shown = _progress;
        var database = line.Data!.Number("--db");
        if (line.Data.Options["--format"].LastOrDefault() is null or "aof" && AofManifest.Find(_argument) is { } list)
            return await new AofImport(line, terminal, _progress).RunAsync(list);
        using var file = ImportSources.IsServer(_argument) ? null : await OpenFileAsync();
        if (file is not null && ImportSources.IsAof(file, _argument, line.Data))
            return await new AofImport(line, terminal, _progress).RunAsync([(Name, file)]);
        using var source = file is null
            ? ImportSources.ForServer(_argument, line)
            : ImportSources.ForFile(file, _argument, line, Notify);
        using var connection = await NodeConnection.OpenAsync(line);
        // In cluster mode the node would redirect. Other servers refuse this, and do not need it.
        await connection.SendAsync("KVCLUSTER", "FORWARD");
        if (!line.Data.Flags.Contains("--replace"))
            await RequireLeaderAsync(connection);
        var target = await ImportTarget.AskAsync(connection);
        var pipeline = new CommandPipeline(connection, line.Timeout);
        if (database is { } chosen && !pipeline.TrySelect(chosen))
            throw new UsageException($"the node has no database {chosen}");
        if (source.CanReadTwice && !_isDryRun)
            await CheckAsync(source, target);
        var options = new WriteOptions(
            line.Data.Flags.Contains("--replace"), _isDryRun, database, await NowAsync(connection));
        var activity = _isDryRun ? "checking" : "importing";
        using var writer = new KeyWriter(pipeline, target, options, () => Show(activity, source))
        {
            OnWarning = Notify,
        };
        await WriteAsync(source, writer);
        _progress.Clear();
        terminal.WriteLine(line.Json ? writer.Report.ToJson(_isDryRun) : writer.Report.ToText(_isDryRun));
        return writer.Report.HasLosses ? ExitCode.ErrorReply : ExitCode.Ok;
    }

    // At level one, a lagging node would take an existing key for absent. A user who may not ask keeps the default.
    private static async Task RequireLeaderAsync(NodeConnection connection)
    {
        if ((await connection.SendAsync("CONSISTENCY")).Find("conditional")?.ToString() == "one")
            await connection.AskAsync("CONSISTENCY", "CONDITIONAL", "leader");
    }

    // The time only decides which keys count as expired, so this machine's will do if the user may not ask.
    private async Task<long> NowAsync(NodeConnection connection)
    {
        try
        {
            return await NodeClock.AskAsync(connection);
        }
        catch (RefusedException)
        {
            return terminal.Time.GetUtcNow().ToUnixTimeMilliseconds();
        }
    }

    // A pipe is copied to a temporary file, because it has to be read twice.
    private async Task<Stream> OpenFileAsync()
    {
        if (_argument != "-" && !File.Exists(_argument))
        {
            throw new FailedException(Directory.Exists(_argument)
                ? $"{_argument}: is a folder, and has no manifest of an AOF"
                : $"{PasswordMask.Apply(_argument)}: no such file");
        }
        var input = _argument == "-" ? terminal.Input : File.OpenRead(_argument);
        if (_argument != "-" && input.CanSeek)
            return input;
        await using (input)
        {
            var copy = ScratchFile.Create();
            await input.CopyToAsync(copy);
            copy.Position = 0;
            return copy;
        }
    }

    private async Task CheckAsync(IImportSource source, ImportTarget target)
    {
        try
        {
            await source.ReadAsync(new CheckingSink(target.MaxValueBytes, () => Show("checking", source)));
        }
        catch (DamagedInputException error)
        {
            throw new FailedException($"nothing was imported: {Name}, {error.Message}");
        }
    }

    private async Task WriteAsync(IImportSource source, KeyWriter writer)
    {
        string Stopped(string cause) => _isDryRun || _records == 0
            ? cause
            : $"{cause}; stopped with {writer.Report.Imported} imported and {writer.Report.Skipped} skipped, "
                + "though more keys may have been written; run the same command again to continue";
        try
        {
            await source.ReadAsync(writer);
            writer.Finish();
        }
        catch (NoConnectionException error)
        {
            throw new NoConnectionException(Stopped(error.Message));
        }
        catch (Exception error) when (error is DamagedInputException or FailedException or IOException)
        {
            writer.DiscardUnfinished();
            var place = error is DamagedInputException ? $"{Name}, " : "";
            throw new FailedException(Stopped(place + error.Message));
        }
    }

    private void Show(string activity, IImportSource source)
    {
        if (_records++ % RecordsPerProgress != 0 || !terminal.IsInteractive)
            return;
        var (done, total) = (source.Position, source.Total);
        _progress.Show(total > 0 ? $"{activity}: {Math.Min(100, 100 * done / total)} %" : $"{activity}: {done}");
    }

    private void Notify(string text)
    {
        _progress.Clear();
        terminal.WriteError($"kv: {text}");
    }
}
