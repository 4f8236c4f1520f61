using System.Text.Json.Nodes;
using KvStore.Backup;
using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Printing;
using KvStore.Migration.Errors;
using KvStore.Migration.Import;
using KvStore.Migration.Import.Aof;
using KvStore.Migration.Import.Records;
using KvStore.Migration.Import.Scripts;
using KvStore.Migration.Import.Text;
using KvStore.Migration.Import.Writing;

namespace KvStore.Cli.Import;

/// <summary>Runs <c>kv import</c>: opens the source that the command line names, and prints the report.</summary>
internal sealed class ImportCommand(CommandLine line, Terminal terminal) : IImportObserver
{
    private readonly Progress _progress = new(terminal);
    private readonly DataArguments _data = line.Data!;
    private readonly string _argument = line.Data!.Words[0];
    private readonly int? _database = line.Data.Number("--db");
    private readonly bool _isDryRun = line.Data.Flags.Contains("--dry-run");

    public bool ShowsProgress => terminal.IsInteractive;

    // A URL may contain a password.
    private string Name =>
        _argument == "-" ? "standard input" : ImportSources.IsServer(_argument) ? "the source" : _argument;

    /// <summary>Imports the keys and returns the exit code.</summary>
    public async Task<int> RunAsync()
    {
        using var shown = _progress;
        if (_data.Options["--format"].LastOrDefault() is null or "aof" && AofManifest.Find(_argument) is { } list)
            return PrintAof(await NewAofImport().RunAsync(list));
        if (ImportSources.IsServer(_argument))
        {
            using var server = ImportSources.ForServer(_argument, line);
            return await ImportKeysAsync(server);
        }
        await using var file = await OpenFileAsync();
        var text = new TextFile(file, _data.Options["--encoding"].LastOrDefault());
        await using var plain = await RespFiles.CopyAsPlainAsync(text, Name);
        return await (plain is null ? ImportAsync(file, text) : ImportAsync(plain, new(plain, encodingName: null)));
    }

    public void OnProgress(string text) => _progress.Show(text);

    public void OnWarning(string text)
    {
        _progress.Clear();
        terminal.WriteError($"kv: {text}");
    }

    private async Task<int> ImportAsync(Stream file, TextFile text)
    {
        var isResp = RespFiles.IsResp(text);
        var format = ImportSources.FormatOf(file, text, _data, OnWarning);
        if (format == "commands")
            return await RunCommandsAsync(isResp ? CommandFile.ReadResp(file) : CommandFile.ReadTyped(text));
        if (format == "aof")
            return await ReplayAsync(file, isResp);
        using var source = ImportSources.ForFile(file, text, format, _data, OnWarning);
        try
        {
            return await ImportKeysAsync(source);
        }
        catch (FailedException error) when (format == "csv" && ImportSources.IsCsvOnlyByDefault(_data)
            && error.Message.Contains($"{Name}, line ", StringComparison.Ordinal))
        {
            throw new FailedException($"{error.Message}\nthe text was read as CSV, because it is in no other format "
                + "that kv knows; --format names one");
        }
    }

    private async Task<int> ImportKeysAsync(IImportSource source)
    {
        var import = new SourceImport(line, Name, this)
        {
            Replaces = _data.Flags.Contains("--replace"),
            IsDryRun = _isDryRun,
            Database = _database,
            Time = terminal.Time,
        };
        return Print(await import.RunAsync(source));
    }

    private async Task<int> RunCommandsAsync(IEnumerable<FileCommand> commands)
    {
        var import = new CommandImport(line, Name, this)
        {
            IsDryRun = _isDryRun,
            Database = _database,
            SkipsBadLines = _data.Flags.Contains(DataArguments.AllowPartial),
        };
        var (count, failed) = await import.RunAsync(commands);
        _progress.Clear();
        var json = new JsonObject { ["commands"] = count, ["failed"] = failed, ["dryRun"] = _isDryRun };
        var text = $"{count} {(count == 1 ? "command" : "commands")} "
            + (_isDryRun ? "would run" : $"ran, {failed} failed");
        if (import.Skipped > 0)
            (json["skipped"], text) = (import.Skipped, $"{text}, {import.Skipped} skipped");
        terminal.WriteLine(line.Json ? json.ToJsonString() : text);
        return failed > 0 ? ExitCode.ErrorReply : ExitCode.Ok;
    }

    // Without a snapshot, a log cannot be told from a file for redis-cli --pipe.
    private async Task<int> ReplayAsync(Stream file, bool isResp)
    {
        const string otherwise = "if the file is meant for redis-cli --pipe, add --format commands";
        try
        {
            return PrintAof(await NewAofImport().RunAsync([(Name, file)]));
        }
        catch (FailedException error)
            when (isResp && error.Message.EndsWith(AofImport.NothingImported, StringComparison.Ordinal)
                && !error.Message.Contains($"{Name}, byte ", StringComparison.Ordinal))
        {
            throw new FailedException($"{error.Message}; {otherwise}");
        }
        catch (UsageException error) when (isResp)
        {
            throw new UsageException($"{error.Message}; {otherwise}");
        }
    }

    private AofImport NewAofImport()
    {
        var options = _data.Flags.Concat(_data.Options.Select(static option => option.Key));
        if (options.FirstOrDefault(static name => name is not ("--dry-run" or "--format")) is { } other)
            throw new UsageException($"{other} does not apply to an AOF, which is replayed into an empty target");
        return new(line, this) { IsDryRun = _isDryRun };
    }

    private int PrintAof(ImportReport report)
    {
        if (!_isDryRun)
            return Print(report);
        _progress.Clear();
        terminal.WriteLine(
            line.Json ? """{"dryRun":true}""" : "the AOF is readable; only an import can count its keys");
        return ExitCode.Ok;
    }

    private int Print(ImportReport report)
    {
        _progress.Clear();
        terminal.WriteLine(line.Json ? report.ToJson(_isDryRun) : report.ToText(_isDryRun));
        return _data.ExitCodeOf(isComplete: !report.HasLosses);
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
        var input = _argument == "-" ? terminal.Input : InputFile.Open(_argument, allowsPipe: true);
        if (_argument != "-" && input.CanSeek)
            return input;
        await using (input)
            return await ScratchFile.CopyAsync(input, Name);
    }
}
