using KvStore.Backup;
using KvStore.Cli.Arguments;
using KvStore.Cli.Groups;
using KvStore.Cli.Printing;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Backup;

/// <summary>Checks that the nodes would accept a verified backup. It changes nothing.</summary>
/// <param name="line">The command line.</param>
/// <param name="terminal">Gets the warnings.</param>
/// <param name="progress">Is cleared before them.</param>
/// <param name="onKeys">Is told how many keys the cluster has, and may throw.</param>
internal sealed class RestoreCheck(CommandLine line, Terminal terminal, Progress progress, Action<long> onKeys)
{
    private readonly bool _replaces = line.Data!.Flags.Contains("--replace");
    private readonly bool _onlyNewer = line.Data.Flags.Contains("--newer");

    // A cluster that goes back to its own history keeps its present pins. UndoPlan checks its memory.
    private readonly bool _isForeign = line.Data.Words.Count > 0;

    private bool MustFit => _isForeign && !_onlyNewer;

    /// <summary>Returns the pins to add.</summary>
    public async Task<PinRestore> RunAsync(NodeConnection connection, RestorePlan plan, long nowMs)
    {
        var addsPins = _isForeign && !line.Data!.Flags.Contains("--without-pins");
        var layout = await ClusterLayout.AskIfSeveralAsync(connection, line.Endpoint!);
        var pins = new PinRestore(addsPins ? plan.File.Pins : PinTable.None, layout);
        if (layout is null)
            await CheckNodeAsync(connection, plan, nowMs);
        else
            await CheckGroupsAsync(connection, layout, pins.Result, plan, nowMs);
        return pins;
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
        RestorePlan.CheckFormat(gateway.Node);
        var keys = 0L;
        var targets = new List<RestoreTarget>();
        foreach (var group in layout.Owners)
        {
            using var connection = await group.ConnectAsync(line);
            keys += (await connection.AskAsync("KVDATA", "DIGEST")).Number("keys");
            targets.Add(new(await connection.AskAsync("KVDATA", "IMPORT", "CHECK"), group.Ranges, group.Name));
            RestorePlan.CheckFormat(targets[^1].Node);
        }
        onKeys(keys);
        Warn(plan.Warning, plan.CheckLimits(targets, nowMs, MustFit, gateway, pins));
    }

    private async Task CheckNodeAsync(NodeConnection connection, RestorePlan plan, long nowMs)
    {
        // Of all databases, as in the backup.
        onKeys((await connection.AskAsync("KVDATA", "DIGEST")).Number("keys"));
        var limits = await connection.AskAsync("KVDATA", "IMPORT", "CHECK");
        RestorePlan.CheckFormat(limits);
        Warn(plan.Warning, plan.CheckLimits([new(limits, RangeSet.All, Group: null)], nowMs, MustFit));
    }

    private void Warn(params string?[] warnings)
    {
        progress.Clear();
        foreach (var text in warnings.OfType<string>())
            terminal.WriteError($"kv: warning: {text}");
    }
}
