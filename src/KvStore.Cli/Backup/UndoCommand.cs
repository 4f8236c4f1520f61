using KvStore.Backup;
using KvStore.Backup.Undo;
using KvStore.Cli.Arguments;
using KvStore.Cli.Connections;
using KvStore.Cli.Errors;
using KvStore.Cli.Groups;
using KvStore.Cli.Printing;

namespace KvStore.Cli.Backup;

/// <summary>
/// Runs <c>kv restore --until</c>: replays the history into a backup, compares that with the cluster, and only then
/// writes the keys that differ.
/// </summary>
internal sealed class UndoCommand(CommandLine line, Terminal terminal)
{
    private readonly Progress _progress = new(terminal);
    private readonly DataArguments _data = line.Data!;

    private UndoMode Mode => _data.Flags.Contains("--replace") ? UndoMode.Replace
        : _data.Flags.Contains("--merge") ? UndoMode.Merge
        : UndoMode.Missing;

    /// <summary>Returns the exit code.</summary>
    public async Task<int> RunAsync()
    {
        using var shown = _progress;
        var (until, database) = (_data.Options["--until"].Last(), _data.Number("--db"));
        if (until == "last-flush")
            (until, database) = await FindLastFlushAsync(database);
        var output = _data.Options["--output"].LastOrDefault();
        using var moment = new MomentCopy(ReadOptions(until, database), _progress.Show);
        using var interrupt = terminal.OnInterrupt(moment.DeleteFiles);
        if (output?.Contains("://", StringComparison.Ordinal) == true)
            throw new UsageException("--output takes a local file");
        if (Path.Exists(output))
            throw new FailedException($"{output} already exists: choose another name, or remove it");
        var now = output is not null && _data.Words.Count > 0 ? terminal.Time.GetUtcNow() : await AskTimeAsync();
        using (var sources = new HistorySources())
        {
            await sources.OpenAsync(line);
            await moment.ReadAsync(sources.All, MomentText.Parse(until, now), output, CancellationToken.None);
        }
        _progress.Clear();
        if (!line.Json)
            terminal.WriteError($"kv: read the history of {string.Join(", ", moment.Sources)}");
        foreach (var warning in moment.Warnings)
            Warn(warning);
        var report = new UndoReport(line, terminal, MomentText.Of(moment.Time), Mode);
        if (output is null)
            return await RestoreAsync(moment, report);
        report.PrintFile(moment.Plan);
        return ExitCode.Ok;
    }

    private void Warn(string text)
    {
        _progress.Clear();
        terminal.WriteError($"kv: warning: {text}");
    }

    private async Task<(string At, int? Database)> FindLastFlushAsync(int? database)
    {
        if (_data.Words.Count > 0)
            throw new UsageException("last-flush needs the history of a running cluster; kv history lists the times");
        using var sources = new HistorySources();
        await sources.OpenAsync(line);
        var flush = await LastFlush.FindAsync(sources.All, database, _progress.Show, CancellationToken.None);
        _progress.Clear();
        if (!line.Json)
            terminal.WriteError($"kv: found {HistoryCommand.FlushName(flush.Database)} at {MomentText.Of(flush.At)}");
        return (MomentText.Of(flush.At), database ?? flush.Database);
    }

    private KeyFilter ReadOptions(string until, int? database)
    {
        try
        {
            _ = MomentText.Parse(until, terminal.Time.GetUtcNow());
            return new(_data.Options["--match"], database);
        }
        catch (FormatException error)
        {
            throw new UsageException(error.Message);
        }
    }

    // The log has the node's times, and this machine's clock may differ.
    private async Task<DateTimeOffset> AskTimeAsync()
    {
        using var connection = await NodeConnection.OpenAsync(line.Endpoint!, line.Timeout);
        return DateTimeOffset.FromUnixTimeMilliseconds(await NodeClock.AskAsync(connection));
    }

    private async Task<int> RestoreAsync(MomentCopy moment, UndoReport report)
    {
        using var connection = await NodeConnection.OpenAsync(line.Endpoint!, line.Timeout);
        var nowMs = await NodeClock.AskAsync(connection);
        var check = new RestoreCheck(line, terminal, _progress, onKeys: static _ => { });
        var pins = await check.RunAsync(connection, moment.Plan, nowMs);
        using var cluster = new DialedCluster(line, terminal, connection);
        var layout = await ClusterLayout.AskIfSeveralAsync(connection, line.Endpoint!);
        using var plan = await UndoPlan.MakeAsync(
            moment, cluster, Mode, nowMs,
            layout is null ? null : range => layout.Groups.First(group => group.Ranges.Contains(range)).Name,
            _data.Flags.Contains("--force") || _data.Flags.Contains("--dry-run") ? Warn : null);
        _progress.Clear();
        var needsMode = plan.Keys.Changed.Count > 0 && Mode == UndoMode.Missing && !_data.Flags.Contains("--missing");
        if (_data.Flags.Contains("--dry-run"))
        {
            report.PrintPreview(plan, needsMode);
            return ExitCode.Ok;
        }
        if (needsMode)
            throw new FailedException($"nothing was restored: {report.Choice(plan.Keys)}");
        await pins.RunAsync(connection, line, terminal);
        await WriteKeysAsync(connection, plan, moment.Time, moment.Filter.Database);
        _progress.Clear();
        report.PrintResult(plan);
        var definitions = RestoreCommand.Definitions(connection, line, terminal);
        if (!await definitions.RunAsync(plan.Libraries, plan.Indexes, replaces: Mode != UndoMode.Missing))
            return ExitCode.ErrorReply;
        if (Mode == UndoMode.Missing && definitions.Restored < plan.Libraries.Count + plan.Indexes.Count)
            terminal.WriteError("kv: warning: changed libraries, indexes or aliases were kept; --merge replaces them");
        return ExitCode.Ok;
    }

    private async Task WriteKeysAsync(NodeConnection connection, UndoPlan plan, DateTimeOffset time, int? database)
    {
        // No time names the ends of several stopped groups.
        var until = _data.Words.Count > 0 && MomentText.Parse(_data.Options["--until"].Last(), time) is null
            ? "latest"
            : MomentText.Of(time);
        // A collection that was written in part counts as changed the next time.
        var advice = $"the restore is incomplete: run it again with --until {until}"
            + (database is null ? "" : $" --db {database}")
            + (Mode == UndoMode.Missing ? "; a key that was written in part needs --merge" : "");
        try
        {
            await plan.WriteKeysAsync(
                async commands => await Task.WhenAll(commands.Select(command => connection.SendAsync(command))),
                _progress.Show);
        }
        catch (NoConnectionException error)
        {
            throw new NoConnectionException($"{error.Message}; {advice}");
        }
        catch (BackupException error)
        {
            throw new FailedException($"{error.Message}; {advice}");
        }
    }
}
