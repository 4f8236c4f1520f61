using System.Text;
using KvStore.Cli.Arguments;
using KvStore.Cli.Connections;
using KvStore.Cli.Errors;
using KvStore.Cli.Groups;
using KvStore.Cli.Printing;
using KvStore.Client;
using KvStore.Core.Backup;
using KvStore.Core.Slots;

namespace KvStore.Cli.Backup;

/// <summary>
/// Runs <c>kv restore</c>: checks the whole file, and that the node accepts it, before it changes anything. Then it
/// writes the entries under new versions, as a client does, so that they win over what the cluster has. With
/// <c>--newer</c> the node skips an entry unless its version in the backup is the latest. Expired entries are left out.
/// </summary>
internal sealed class RestoreCommand(CommandLine line, Terminal terminal)
{
    /// <summary>
    /// Commands sent at once: enough to hide the round trip, with replies that fit into the buffers of a connection.
    /// </summary>
    private const int CommandsAtOnce = 512;

    /// <summary>Bytes sent at once, give or take a value.</summary>
    private const int BytesAtOnce = 256 * 1024;

    private readonly Progress _progress = new(terminal);
    private readonly List<(byte[] Key, Task<Reply> Reply)> _sent = [];
    private readonly bool _replaces = line.Data!.Flags.Contains("--replace");
    private readonly bool _onlyNewer = line.Data.Flags.Contains("--newer");
    private readonly KeyCounter _restored = new();
    private readonly KeyCounter _skipped = new();
    private readonly KeyCounter _expired = new();
    private byte[] _name = [];
    private int _sentBytes;

    private string HowToResume => "run it again with " + (_onlyNewer ? "--newer" : _replaces ? "--replace" : "--merge");

    /// <summary>Restores the backup and returns the exit code.</summary>
    public async Task<int> RunAsync()
    {
        using var shown = _progress;
        using var file = new BackupReader(line.Data!.Words[0]);
        var plan = RestorePlan.Verify(file, line.Data.Flags, _progress);
        using var connection = await NodeConnection.OpenAsync(line.Endpoint!, line.Timeout);
        var nowMs = await NodeClock.AskAsync(connection);
        await CheckClusterAsync(connection, plan, nowMs);
        try
        {
            if (_replaces)
            {
                // In cluster mode FLUSHALL would cover one group. An older node refuses this, and has only one.
                await connection.SendAsync("KVCLUSTER", "FORWARD");
                await connection.AskAsync("FLUSHALL");
            }
            await WriteAsync(connection, plan, nowMs);
        }
        catch (NoConnectionException error)
        {
            throw new NoConnectionException(
                $"{error.Message}; {_restored.Count} of {plan.Keys} keys were restored: {HowToResume}");
        }
        _progress.Clear();
        terminal.WriteLine(Summary());
        return ExitCode.Ok;
    }

    private static byte[] Ascii(string text) => Encoding.ASCII.GetBytes(text);

    // Each group has its own keys, limits and disks. The writes then go through the node that was asked.
    private async Task CheckClusterAsync(NodeConnection asked, RestorePlan plan, long nowMs)
    {
        if (await ClusterLayout.AskIfSeveralAsync(asked, line.Endpoint!) is not { } layout)
        {
            await CheckNodeAsync(asked, plan, nowMs);
            return;
        }
        if (_replaces && layout.IsRebalancing)
        {
            throw new FailedException(
                "nothing was changed: a rebalance is running; wait for it, or stop it with kv rebalance --cancel");
        }
        var gateway = new RestoreTarget(await asked.AskAsync("KVDATA", "IMPORT", "CHECK"), RangeSet.None, Group: null);
        var keys = 0L;
        var targets = new List<RestoreTarget>();
        foreach (var group in layout.Groups.Where(static g => !g.Ranges.IsEmpty))
        {
            using var connection = await group.ConnectAsync(line);
            keys += (await connection.AskAsync("KVDATA", "DIGEST")).Number("keys");
            targets.Add(new(await connection.AskAsync("KVDATA", "IMPORT", "CHECK"), group.Ranges, group.Name));
        }
        CheckMode(keys);
        Warn(plan.Warning, plan.CheckLimits(targets, nowMs, writesAll: !_onlyNewer, gateway));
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
        // It would store each member as a string.
        if (plan.HasLaterTypes && (isOld || (!limits.IsError && limits.Find("backup-format") is null)))
        {
            throw new FailedException(
                "nothing was changed: the backup has sets, sorted sets, lists or streams; upgrade the node first");
        }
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

    private async Task WriteAsync(NodeConnection connection, RestorePlan plan, long nowMs)
    {
        plan.File.Rewind();
        while (NextCommand(plan, nowMs) is { } command)
        {
            _sent.Add((command[2], connection.SendAsync(command)));
            _sentBytes += command.Sum(static word => word.Length);
            if (_sent.Count < CommandsAtOnce && _sentBytes < BytesAtOnce)
                continue;
            await CompleteAsync();
            // With --newer, a collection can be partly restored and partly skipped.
            var done = Math.Min(_restored.Count + _skipped.Count + _expired.Count, plan.Keys);
            _progress.Show($"{done} of {plan.Keys} keys");
        }
        await CompleteAsync();
    }

    // Null at the end of the file.
    private byte[][]? NextCommand(RestorePlan plan, long nowMs)
    {
        while (plan.File.TryRead(out var record))
        {
            var name = BackupKeys.StorageKeyOf(record.Key, plan.Encoding, ref _name).ToArray();
            if (RestorePlan.HasExpired(record, nowMs))
            {
                _expired.Add(name);
                continue;
            }
            byte[][] command =
                [Ascii("KVDATA"), Ascii("IMPORT"), name, record.Value.ToArray(), Ascii($"{record.ExpiresAtMs}")];
            var (clock, incarnation) = record.Version;
            return _onlyNewer
                ? [.. command, Ascii("NEWER"), Ascii($"{clock}"), Ascii($"{incarnation.Value}")]
                : command;
        }
        return null;
    }

    private async Task CompleteAsync()
    {
        foreach (var (key, sent) in _sent)
        {
            var reply = await sent;
            if (reply.IsError)
            {
                throw new FailedException(
                    $"the node refused the key {RestorePlan.Shown(key)} after {_restored.Count} were restored: {reply}; "
                    + $"when that is resolved, {HowToResume}");
            }
            if (_onlyNewer && reply.Integer == 0)
                _skipped.Add(key);
            else
                _restored.Add(key);
        }
        _sent.Clear();
        _sentBytes = 0;
    }

    private string Summary()
    {
        var skipped = _onlyNewer ? $",\"skipped\":{_skipped.Count}" : "";
        if (line.Json)
            return $$"""{"restored":{{_restored.Count}},"expired":{{_expired.Count}}{{skipped}}}""";
        return $"{_restored.Count} {(_restored.Count == 1 ? "key" : "keys")} restored"
            + (_onlyNewer ? $", {_skipped.Count} skipped (the database has the same or a later version)" : "")
            + (_expired.Count > 0 ? $", {_expired.Count} had expired" : "");
    }
}
