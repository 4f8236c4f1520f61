using KvStore.Backup;
using KvStore.Backup.Publishing;
using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Printing;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Backup;

/// <summary>
/// Runs <c>kv restore</c>: checks the whole file, and that the node accepts it, before it changes anything. Then it
/// publishes each key under new versions, as a client writes. A key that a client writes meanwhile is kept.
/// </summary>
internal sealed class RestoreCommand(CommandLine line, Terminal terminal)
{
    private readonly Progress _progress = new(terminal);
    private readonly bool _replaces = line.Data!.Flags.Contains("--replace");
    private readonly bool _onlyNewer = line.Data.Flags.Contains("--newer");
    private readonly bool _merges = line.Data.Flags.Contains("--merge");
    private readonly bool _onlyMissing = line.Data.Flags.Contains("--missing");
    private bool _wasEmpty;

    /// <summary>Restores the backup and returns the exit code.</summary>
    public async Task<int> RunAsync()
    {
        using var shown = _progress;
        // First, so that no write after the start is overwritten. An error in the file is still reported first.
        var marking = KeyPublishing.MarkAsync(line, Warn);
        using var file = await BackupReader.OpenAsync(line.Data!.Words[0], _progress.Show);
        bool? hasPlainKeys = line.Data.Flags.Contains("--plain-keys") ? true
            : line.Data.Flags.Contains("--encoded-keys") ? false
            : null;
        var plan = RestorePlan.Verify(file, hasPlainKeys, keys => _progress.Show($"checking the file: {keys} keys"));
        var configuration = new ConfigurationRestore(line, terminal, file);
        configuration.Check();
        var publisher = await marking;
        using var connection = await NodeConnection.OpenAsync(line.Endpoint!, line.Timeout);
        publisher.Send = connection.SendPipelineAsync;
        var nowMs = await NodeClock.AskAsync(connection);
        var pins = await new RestoreCheck(line, terminal, _progress, CheckMode).RunAsync(connection, plan, nowMs);
        if (_onlyMissing && publisher.Obstacle is { } obstacle)
            throw new FailedException($"nothing was changed: --missing needs KVDATA PUBLISH: {obstacle}");
        RequirePublishing(publisher, line.Data);
        var mode = _onlyNewer ? RestoreMode.Newer : _merges ? RestoreMode.Merge : RestoreMode.Missing;
        var restorer = new Restorer(plan, nowMs, mode) { Overwrites = line.Data.Flags.Contains("--overwrite") };
        var howToResume = HowToResume(publisher);
        using var interrupt = terminal.OnInterrupt(() => terminal.WriteError($"\nkv: interrupted: {howToResume}"));
        try
        {
            if (_replaces)
                await FlushAsync(connection, publisher);
            // Pins come first, so that no restored key has to move. But a move gives new versions to the present
            // keys, which --newer would then prefer.
            if (!_onlyNewer)
                await pins.RunAsync(connection, publisher, line, terminal);
            await restorer.RunAsync(publisher, () => Show(restorer, plan.Keys));
            _progress.Clear();
            if (_onlyNewer)
                await pins.RunAsync(connection, publisher, line, terminal);
        }
        catch (NoConnectionException error)
        {
            throw new NoConnectionException(
                $"{error.Message}; {restorer.Restored} of {plan.Keys} keys were restored: {howToResume}");
        }
        catch (BackupException error)
        {
            throw new FailedException($"{error.Message}; when that is resolved, {howToResume}");
        }
        terminal.WriteLine(Summary(restorer, plan.Deletions.Count));
        if (!_onlyMissing)
            UndoReport.WarnOfSkipped(terminal, restorer.Kept, mayOverwrite: _merges || _replaces);
        var isComplete = await Definitions(connection, line, terminal)
            .RunAsync(file.Libraries, file.Indexes, replaces: !_onlyNewer && !_onlyMissing);
        return await configuration.RunAsync(connection, _wasEmpty) && isComplete
            ? line.Data.ExitCodeOf(isComplete: pins.IsComplete && (_onlyMissing || restorer.Kept.Count == 0))
            : ExitCode.ErrorReply;
    }

    /// <summary>Refuses a user who cannot write keys on a condition, unless the operator accepts that.</summary>
    public static void RequirePublishing(KeyPublisher publisher, DataArguments data)
    {
        if (publisher.Obstacle is not { } obstacle || data.Flags.Contains(DataArguments.AllowPartial))
            return;
        throw new FailedException(
            $"nothing was changed: this restore could overwrite what clients write meanwhile: {obstacle}; grant the "
            + "user +kvdata|mark +kvdata|stage +kvdata|publish, or stop the writers and add --allow-partial");
    }

    /// <summary>Restores libraries and indexes through a connection, and prints the results.</summary>
    public static DefinitionRestore Definitions(NodeConnection connection, CommandLine line, Terminal terminal) => new(
        connection.SendAsync,
        line.Json ? static _ => { } : terminal.WriteLine,
        text => terminal.WriteError($"kv: {text}"));

    private async Task FlushAsync(NodeConnection connection, KeyPublisher publisher)
    {
        // In cluster mode FLUSHALL would cover one group.
        await connection.SendAsync("KVCLUSTER", "FORWARD");
        var atStart = publisher.LatestWrites;
        await publisher.MarkAsync();
        var isAccepted = line.Data!.Flags.Overlaps(["--overwrite", DataArguments.AllowPartial]);
        if (publisher.LatestWrites != atStart && !isAccepted)
        {
            throw new FailedException(
                "nothing was changed: clients have written since this restore began, and --replace would delete those "
                + "writes too; stop the writers, or add --allow-partial");
        }
        if (await connection.SendAsync("FLUSHALL", "KEEPINDEXES") is { IsError: true } refusal)
            throw new RefusedException(refusal);
        // Or the flush would count as a client's deletion of every key.
        await publisher.MarkAsync();
    }

    private void CheckMode(long keys)
    {
        _wasEmpty = keys == 0;
        if (keys > 0 && !_replaces && !_onlyNewer && !_merges && !_onlyMissing)
        {
            throw new FailedException(
                $"the store has {keys} keys: --replace removes them first, --merge writes the backup's keys over them "
                + "and keeps the rest, --newer writes only those that are newer in the backup, and --missing only "
                + "those that are absent");
        }
    }

    private string HowToResume(KeyPublisher publisher) => "run it again with " + (_onlyNewer ? "--newer"
        : _replaces ? "--replace"
        : _merges || publisher.Obstacle is not null ? "--merge"
        : "--missing");

    private ValueTask Show(Restorer restorer, long keys)
    {
        if (terminal.IsInteractive)
            _progress.Show($"{restorer.Done} of {keys} keys");
        return ValueTask.CompletedTask;
    }

    private void Warn(string text)
    {
        _progress.Clear();
        terminal.WriteError($"kv: warning: {text}");
    }

    private string Summary(Restorer restorer, int deletions)
    {
        var skipped = _onlyNewer ? $",\"skipped\":{restorer.Skipped}" : "";
        var deleted = deletions > 0 ? $",\"deleted\":{restorer.Deleted}" : "";
        var kept = restorer.Kept.Count > 0 ? $",\"kept\":{restorer.Kept.Count}" : "";
        if (line.Json)
            return $$"""{"restored":{{restorer.Restored}},"expired":{{restorer.Expired}}{{skipped}}{{deleted}}{{kept}}}""";
        return $"{restorer.Restored} {(restorer.Restored == 1 ? "key" : "keys")} restored"
            + (_onlyNewer ? $", {restorer.Skipped} skipped (the database has the same or a later version)" : "")
            + (restorer.Kept.Count > 0 ? $", {restorer.Kept.Count} kept as they are" : "")
            + (restorer.Expired > 0 ? $", {restorer.Expired} had expired" : "")
            + (deletions > 0 ? $", {restorer.Deleted} of {deletions} deletions applied" : "");
    }
}
