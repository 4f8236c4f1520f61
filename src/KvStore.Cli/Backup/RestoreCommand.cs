using System.Text;
using KvStore.Backup;
using KvStore.Cli.Arguments;
using KvStore.Cli.Connections;
using KvStore.Cli.Errors;
using KvStore.Cli.Groups;
using KvStore.Cli.Printing;
using KvStore.Core.Slots;
using KvStore.Core.Storage;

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
        var layout = await ClusterLayout.AskIfSeveralAsync(connection, line.Endpoint!);
        var pins = new PinRestore(line.Data.Flags.Contains("--without-pins") ? PinTable.None : file.Pins, layout);
        if (layout is null)
            await CheckNodeAsync(connection, plan, nowMs);
        else
            await CheckGroupsAsync(connection, layout, pins.Result, plan, nowMs);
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
        var exitCode = await LoadLibrariesAsync(connection, file.Libraries);
        if (!await new IndexRestore(line, terminal, connection).RunAsync(file.Indexes, replaces: !_onlyNewer))
            exitCode = ExitCode.ErrorReply;
        return await configuration.RunAsync(connection) ? exitCode : ExitCode.ErrorReply;
    }

    // After the keys, which a refused library must not keep from being restored.
    private async Task<int> LoadLibrariesAsync(NodeConnection connection, IReadOnlyList<byte[]> libraries)
    {
        string[] load = _onlyNewer ? ["FUNCTION", "LOAD"] : ["FUNCTION", "LOAD", "REPLACE"];
        var exitCode = ExitCode.Ok;
        foreach (var code in libraries)
        {
            var reply = await connection.SendAsync([.. load.Select(Encoding.ASCII.GetBytes), code]);
            if (reply.IsError && !LibraryReplies.SaysExists(reply))
            {
                terminal.WriteError($"kv: a function library was not restored: {reply}");
                exitCode = ExitCode.ErrorReply;
            }
            else if (!reply.IsError && !line.Json)
            {
                terminal.WriteLine($"function library {reply} restored");
            }
        }
        return exitCode;
    }

    // Each group has its own keys, limits and disks. The writes then go through the node that was asked.
    private async Task CheckGroupsAsync(
        NodeConnection asked, ClusterLayout layout, PinTable pins, RestorePlan plan, long nowMs)
    {
        if (_replaces && layout.IsRebalancing)
        {
            throw new FailedException(
                "nothing was changed: a rebalance is running; wait for it, or stop it with kv rebalance --cancel");
        }
        var gateway = new RestoreTarget(await asked.AskAsync("KVDATA", "IMPORT", "CHECK"), RangeSet.None, Group: null);
        plan.CheckFormat(gateway.Node);
        var keys = 0L;
        var targets = new List<RestoreTarget>();
        foreach (var group in layout.Owners)
        {
            using var connection = await group.ConnectAsync(line);
            keys += (await connection.AskAsync("KVDATA", "DIGEST")).Number("keys");
            targets.Add(new(await connection.AskAsync("KVDATA", "IMPORT", "CHECK"), group.Ranges, group.Name));
            plan.CheckFormat(targets[^1].Node);
        }
        CheckMode(keys);
        Warn(plan.Warning, plan.CheckLimits(targets, nowMs, writesAll: !_onlyNewer, gateway, pins));
    }

    private void CheckMode(long keys)
    {
        if (keys > 0 && !_replaces && !_onlyNewer && !line.Data!.Flags.Contains("--merge"))
        {
            throw new FailedException(
                $"the store has {keys} keys: --replace removes them first, --merge writes the backup's keys over them "
                + "and keeps the rest, --newer writes only those that are newer in the backup");
        }
    }

    private async Task CheckNodeAsync(NodeConnection connection, RestorePlan plan, long nowMs)
    {
        // Of all databases, as in the backup.
        CheckMode((await connection.AskAsync("KVDATA", "DIGEST")).Number("keys"));
        var limits = await connection.SendAsync("KVDATA", "IMPORT", "CHECK");
        // A node of an earlier release. It has checked nothing, not even the user's permissions.
        var isOld = limits.IsError && limits.ToString().StartsWith("ERR wrong number", StringComparison.Ordinal);
        if (isOld && _onlyNewer)
            throw new FailedException("the node's release does not support --newer");
        if (isOld || !limits.IsError)
            plan.CheckFormat(isOld ? null : limits);
        var warning = isOld ? "the node's release does not report its limits, so entries are not checked against them"
            : limits.IsError ? throw new RefusedException(limits)
            : plan.CheckLimits([new(limits, RangeSet.All, Group: null)], nowMs, writesAll: !_onlyNewer);
        Warn(plan.Warning, warning);
    }

    private void Warn(params string?[] warnings)
    {
        _progress.Clear();
        foreach (var text in warnings.OfType<string>())
            terminal.WriteError($"kv: warning: {text}");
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
