using KvStore.Commands.Views.Shards;
using KvStore.Node.Observation;

namespace KvStore.Host.Web;

/// <summary>
/// What of a node's status needs an operator, each with what to do: the lines that the page shows on top. Each has an
/// alert in <c>ops/alerts.yml</c>, and the failure handbook tells more.
/// </summary>
internal static class Concerns
{
    /// <summary>From this part of a limit on it is near.</summary>
    private const double Near = 0.9;

    /// <summary>As the log: a machine is rebooted, and a node upgraded, in less.</summary>
    private const long LongAwaySeconds = 600;

    /// <summary>The sentences, the most urgent first; empty when all is well.</summary>
    public static IReadOnlyList<string> Of(NodeStatus status) => [.. All(status).Select(static c => c.Text)];

    /// <summary>The same, each with its action in the console.</summary>
    public static IEnumerable<Concern> All(NodeStatus status) =>
        [.. OfData(status), .. status.Shards is { } shards ? OfGroups(shards) : [], .. OfNodes(status)];

    private static IEnumerable<Concern> OfData(NodeStatus status)
    {
        var replication = status.Replication;
        if (replication.Diverged > 0)
            yield return new($"{replication.Diverged} entries had the same version but different contents, "
                + "which is a bug: run kv verify, and report it", "repair");
        if (replication.DigestMismatches > 0)
            yield return new("memory corruption detected: check this machine's memory", "leave", status.Name);
        if (status.Rival is { } rival)
            yield return new($"{string.Join(", ", rival.Nodes)} in this cluster serve a separately founded database: "
                + "run kv keep on a node of the database that you want to keep", "keep", status.Name);
        if (status.Log.SetAsideFailure is { } error)
            yield return new($"this node can't set its data aside, and does not load until it can: {error}");
        foreach (var path in status.Log.SetAsideBackups)
            yield return new(
                $"data was set aside: merge it back with kv restore --newer {path}, then delete that file",
                "merge",
                Path.GetFileName(path));
        if (status.AwaitedMajority is { } awaited)
            yield return new($"this node is not serving yet: {awaited}");
        if (status.ClustersOutside > 0)
            yield return new("a network split has left a second cluster: run kv cluster heal to merge them", "heal");
    }

    private static IEnumerable<Concern> OfNodes(NodeStatus status)
    {
        var (data, clients) = (status.Data, status.Clients);
        foreach (var member in status.Members.Where(static m => m.State == "unreachable"))
        {
            var name = member.Name.Length > 0 ? member.Name : member.Address;
            yield return new(
                $"{name} can't be reached; the other nodes continue to serve; restart it or check the network",
                "down",
                name);
        }
        foreach (var away in status.Replication.Away.Where(static r => r.Seconds >= LongAwaySeconds))
            yield return new($"{away.Name} has been away for {away.Seconds / 60} minutes, and tombstones are kept "
                + $"for it; if it will not come back, run kv forget {away.Name}", "forget", away.Name);
        foreach (var forgotten in status.Replication.RecentlyForgotten)
            yield return new(forgotten);
        if (status.SnapshotFailure is { } failure)
            yield return new($"the last snapshot failed, and the log grows until one succeeds: {failure}", "snapshot");
        if (data.LimitBytes > 0 && data.Bytes > data.LimitBytes * Near)
            yield return new($"the data uses {100 * data.Bytes / data.LimitBytes} % of kv.limits.memory", "keys");
        if (clients.Connected > clients.Limit * Near)
            yield return new(
                $"{clients.Connected} clients are connected; kv.gateway.max-clients is {clients.Limit}", "clients");
    }

    private static IEnumerable<Concern> OfGroups(ShardStatus shards)
    {
        foreach (var group in shards.Down)
            yield return new($"group {group.Name} has no node that serves, so its {group.SlotCount} slots are down: "
                + "restart its nodes or check the network");
        foreach (var group in shards.Leaderless)
            yield return new($"group {group.Name} has no leader: check /health/ready on its nodes");
        if (shards.Stranger is { } stranger)
            yield return new(
                $"{stranger} has the slot map of another cluster, and is ignored: check its seeds and folder");
        if (shards.Obstacle is { } obstacle)
            yield return new($"the rebalance is waiting: {obstacle}", "cancel");
        if (shards.PinWarning is { } needsPins)
            yield return new(needsPins, "rebalance");
        if (shards.Map.Plan.Error is { Length: > 0 } error)
            yield return new($"the last rebalance failed: {error}; resolve that, and run kv rebalance", "rebalance");
    }
}

/// <summary>One warning.</summary>
/// <param name="Text">The problem, and how to resolve it.</param>
/// <param name="Action">The console's operation or view that resolves it; null if it needs work on a machine.</param>
/// <param name="Target">The node or file that the action applies to.</param>
internal sealed record Concern(string Text, string? Action = null, string? Target = null);
