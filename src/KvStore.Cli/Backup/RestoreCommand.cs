using KvStore.Backup;
using KvStore.Cli.Arguments;
using KvStore.Cli.Connections;
using KvStore.Cli.Errors;
using KvStore.Cli.Printing;

namespace KvStore.Cli.Backup;

/// <summary>
/// Runs <c>kv restore</c>: checks the whole file, and that the node accepts it, before it changes anything. Then it
/// writes the entries under new versions, as a client does, so that they win over what the cluster has. With
/// <c>--newer</c> the node skips an entry unless its version in the backup is the latest. Expired entries are left out.
/// </summary>
internal sealed class RestoreCommand(CommandLine line, Terminal terminal)
{
    private readonly Progress _progress = new(terminal);
    private readonly bool _replaces = line.Data!.Flags.Contains("--replace");
    private readonly bool _onlyNewer = line.Data.Flags.Contains("--newer");

    private string HowToResume => "run it again with " + (_onlyNewer ? "--newer" : _replaces ? "--replace" : "--merge");

    /// <summary>Restores the backup and returns the exit code.</summary>
    public async Task<int> RunAsync()
    {
        using var shown = _progress;
        using var file = await BackupReader.OpenAsync(line.Data!.Words[0], _progress.Show);
        bool? hasPlainKeys = line.Data.Flags.Contains("--plain-keys") ? true
            : line.Data.Flags.Contains("--encoded-keys") ? false
            : null;
        var plan = RestorePlan.Verify(file, hasPlainKeys, keys => _progress.Show($"checking the file: {keys} keys"));
        var configuration = new ConfigurationRestore(line, terminal, file);
        configuration.Check();
        using var connection = await NodeConnection.OpenAsync(line.Endpoint!, line.Timeout);
        var nowMs = await NodeClock.AskAsync(connection);
        var pins = await new RestoreCheck(line, terminal, _progress, CheckMode).RunAsync(connection, plan, nowMs);
        var restorer = new Restorer(plan, nowMs, _onlyNewer);
        try
        {
            if (_replaces)
            {
                // In cluster mode FLUSHALL would cover one group. An older node refuses this, and has only one.
                await connection.SendAsync("KVCLUSTER", "FORWARD");
                if (await connection.FlushKeysAsync() is { IsError: true } refusal)
                    throw new RefusedException(refusal);
            }
            // Pins come first, so that no restored key has to move. But a move gives new versions to the present
            // keys, which --newer would then prefer.
            if (!_onlyNewer)
                await pins.RunAsync(connection, line, terminal);
            await WriteAsync(connection, restorer, plan.Keys);
            _progress.Clear();
            if (_onlyNewer)
                await pins.RunAsync(connection, line, terminal);
        }
        catch (NoConnectionException error)
        {
            throw new NoConnectionException(
                $"{error.Message}; {restorer.Restored} of {plan.Keys} keys were restored: {HowToResume}");
        }
        terminal.WriteLine(Summary(restorer, plan.Deletions.Count));
        var isComplete =
            await Definitions(connection, line, terminal).RunAsync(file.Libraries, file.Indexes, replaces: !_onlyNewer);
        return await configuration.RunAsync(connection) && isComplete ? ExitCode.Ok : ExitCode.ErrorReply;
    }

    /// <summary>Restores libraries and indexes through a connection, and prints the results.</summary>
    public static DefinitionRestore Definitions(NodeConnection connection, CommandLine line, Terminal terminal) => new(
        connection.SendAsync,
        line.Json ? static _ => { } : terminal.WriteLine,
        text => terminal.WriteError($"kv: {text}"));

    private void CheckMode(long keys)
    {
        if (keys > 0 && !_replaces && !_onlyNewer && !line.Data!.Flags.Contains("--merge"))
        {
            throw new FailedException(
                $"the store has {keys} keys: --replace removes them first, --merge writes the backup's keys over them "
                + "and keeps the rest, --newer writes only those that are newer in the backup");
        }
    }

    private async Task WriteAsync(NodeConnection connection, Restorer restorer, long keys)
    {
        while (restorer.NextPipeline() is { Count: > 0 } commands)
        {
            foreach (var sent in commands.Select(command => connection.SendAsync(command)).ToList())
            {
                try
                {
                    restorer.Take(await sent);
                }
                catch (BackupException error)
                {
                    throw new FailedException($"{error.Message}; when that is resolved, {HowToResume}");
                }
            }
            _progress.Show($"{restorer.Done} of {keys} keys");
        }
    }

    private string Summary(Restorer restorer, int deletions)
    {
        var skipped = _onlyNewer ? $",\"skipped\":{restorer.Skipped}" : "";
        var deleted = deletions > 0 ? $",\"deleted\":{restorer.Deleted}" : "";
        if (line.Json)
            return $$"""{"restored":{{restorer.Restored}},"expired":{{restorer.Expired}}{{skipped}}{{deleted}}}""";
        return $"{restorer.Restored} {(restorer.Restored == 1 ? "key" : "keys")} restored"
            + (_onlyNewer ? $", {restorer.Skipped} skipped (the database has the same or a later version)" : "")
            + (restorer.Expired > 0 ? $", {restorer.Expired} had expired" : "")
            + (deletions > 0 ? $", {restorer.Deleted} of {deletions} deletions applied" : "");
    }
}
