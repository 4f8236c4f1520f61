using KvStore.Backup;
using KvStore.Backup.Publishing;
using KvStore.Backup.Undo;
using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Groups;
using KvStore.Cli.Printing;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Backup;

/// <summary>
/// Runs <c>kv restore --until</c>: replays the history into a backup, compares that with the cluster, and only then
/// writes the keys that differ.
/// </summary>
internal sealed class UndoCommand(CommandLine line, Terminal terminal)
{
    /// <summary>Within this time, two flushes are probably one mistake.</summary>
    private static readonly TimeSpan RelatedFlushes = TimeSpan.FromMinutes(1);

    private readonly Progress _progress = new(terminal);
    private readonly DataArguments _data = line.Data!;

    // The handler of Ctrl-C reads these, on another thread.
    private volatile MomentCopy? _moment;
    private volatile string? _advice;

    private string? Output => _data.Options["--output"].LastOrDefault();

    private UndoMode Mode => _data.Flags.Contains("--replace") ? UndoMode.Replace
        : _data.Flags.Contains("--merge") ? UndoMode.Merge
        : UndoMode.Missing;

    /// <summary>Returns the exit code.</summary>
    public async Task<int> RunAsync()
    {
        using var shown = _progress;
        var (until, database) = (_data.Options["--until"].Last(), _data.Number("--db"));
        _ = ReadOptions(until == "last-flush" ? "latest" : until, database);
        if (until == "last-flush" && _data.Words.Count > 0)
            throw new UsageException("last-flush needs the history of a running cluster; kv history lists the times");
        if (Output?.Contains("://", StringComparison.Ordinal) == true)
            throw new UsageException("--output takes a local file");
        if (Path.Exists(Output))
            throw new FailedException($"{Output} already exists: choose another name, or remove it");
        using var interrupt = terminal.OnInterrupt(OnInterrupt);
        var publishes = Output is null && !_data.Flags.Contains("--dry-run");
        // First, so that no write after the start is overwritten.
        var publisher = publishes ? await KeyPublishing.MarkAsync(line, Warn) : null;
        using var moment =
            until == "last-flush" ? await ReadLastFlushAsync(database) : await ReadAsync(until, database);
        if (!line.Json)
            terminal.WriteError($"kv: read the history of {string.Join(", ", moment.Sources)}");
        foreach (var warning in moment.Warnings)
            Warn(warning);
        var report = new UndoReport(line, terminal, MomentText.Of(moment.Time), Mode);
        if (Output is null)
            return await RestoreAsync(publisher, moment, report);
        report.PrintFile(moment.Plan);
        return ExitCode.Ok;
    }

    private void OnInterrupt()
    {
        _moment?.DeleteFiles();
        terminal.WriteError($"\nkv: interrupted; {_advice ?? "nothing was changed"}");
    }

    private async Task<MomentCopy> ReadAsync(string until, int? database)
    {
        var moment = _moment = new(ReadOptions(until, database), _progress.Show);
        try
        {
            var now = Output is not null && _data.Words.Count > 0 ? terminal.Time.GetUtcNow() : await AskTimeAsync();
            using var sources = new HistorySources();
            await sources.OpenAsync(line);
            await moment.ReadAsync(sources.All, MomentText.Parse(until, now), Output, CancellationToken.None);
            _progress.Clear();
            return moment;
        }
        catch
        {
            moment.Dispose();
            throw;
        }
    }

    private void Warn(string text)
    {
        _progress.Clear();
        terminal.WriteError($"kv: warning: {text}");
    }

    // Tools for clusters send FLUSHALL to every node, and only the first finds the keys.
    private async Task<MomentCopy> ReadLastFlushAsync(int? database)
    {
        IReadOnlyList<ListedFlush> flushes;
        using (var sources = new HistorySources())
        {
            await sources.OpenAsync(line);
            flushes = await LastFlush.FindAsync(sources.All, database, _progress.Show, CancellationToken.None);
        }
        for (var i = 0; ; i++)
        {
            var (flush, earlier) = (flushes[i], flushes.ElementAtOrDefault(i + 1));
            _progress.Clear();
            if (!line.Json)
                terminal.WriteError($"kv: found {Describe(flush)}");
            var moment = await ReadAsync(MomentText.Of(flush.At), database ?? flush.Database);
            if (moment.HadKeys || earlier is null || (database ?? earlier.Database) != (database ?? flush.Database))
            {
                if (earlier is not null && (!moment.HadKeys || flush.At - earlier.At < RelatedFlushes))
                    Warn($"{Describe(earlier)} came before; undo it too with {OptionsFor(earlier, database)}");
                return moment;
            }
            moment.Dispose();
            if (Output is not null)
                File.Delete(Output);
            if (!line.Json)
                terminal.WriteError("kv: it deleted no key");
        }
    }

    private static string Describe(ListedFlush flush) =>
        $"{HistoryCommand.FlushName(flush.Database)} at {MomentText.Of(flush.At)}";

    private static string OptionsFor(ListedFlush flush, int? database) =>
        $"--until {MomentText.Of(flush.At)}{((database ?? flush.Database) is { } db ? $" --db {db}" : "")} --missing";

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

    private async Task<int> RestoreAsync(KeyPublisher? publisher, MomentCopy moment, UndoReport report)
    {
        using var connection = await NodeConnection.OpenAsync(line.Endpoint!, line.Timeout);
        publisher?.Send = connection.SendPipelineAsync;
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
        if (publisher is null)
        {
            report.PrintPreview(plan, needsMode);
            return ExitCode.Ok;
        }
        if (needsMode)
            throw new FailedException($"nothing was restored: {report.Choice(plan.Keys)}");
        RestoreCommand.RequirePublishing(publisher, _data);
        _advice = AdviceFor(moment, publisher);
        await pins.RunAsync(connection, publisher, line, terminal);
        await WriteKeysAsync(plan, publisher);
        _progress.Clear();
        report.PrintResult(plan);
        var definitions = RestoreCommand.Definitions(connection, line, terminal);
        if (!await definitions.RunAsync(plan.Libraries, plan.Indexes, replaces: Mode != UndoMode.Missing))
            return ExitCode.ErrorReply;
        if (Mode == UndoMode.Missing && definitions.Restored < plan.Libraries.Count + plan.Indexes.Count)
            terminal.WriteError("kv: warning: changed libraries, indexes or aliases were kept; --merge replaces them");
        return _data.ExitCodeOf(isComplete: Mode == UndoMode.Missing || plan.Skipped.Count == 0);
    }

    private string AdviceFor(MomentCopy moment, KeyPublisher publisher)
    {
        // No time names the ends of several stopped groups.
        var until = _data.Words.Count > 0 && MomentText.Parse(_data.Options["--until"].Last(), moment.Time) is null
            ? "latest"
            : MomentText.Of(moment.Time);
        return $"the restore is incomplete: run it again with --until {until}"
            + (moment.Filter.Database is { } database ? $" --db {database}" : "")
            + (Mode == UndoMode.Missing && publisher.Obstacle is not null
                ? "; a key that was written in part needs --merge"
                : "");
    }

    private async Task WriteKeysAsync(UndoPlan plan, KeyPublisher publisher)
    {
        try
        {
            await plan.WriteKeysAsync(publisher, _data.Flags.Contains("--overwrite"), _progress.Show);
        }
        catch (NoConnectionException error)
        {
            throw new NoConnectionException($"{error.Message}; {_advice}");
        }
        catch (BackupException error)
        {
            throw new FailedException($"{error.Message}; {_advice}");
        }
    }
}
