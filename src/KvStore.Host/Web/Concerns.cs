using KvStore.Commands.Shards;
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
    public static IReadOnlyList<string> Of(NodeStatus status) => [.. All(status)];

    private static IEnumerable<string> All(NodeStatus status)
    {
        var (replication, data, clients) = (status.Replication, status.Data, status.Clients);
        if (replication.Diverged > 0)
            yield return $"{replication.Diverged} entries had the same version but different contents, which is a bug: "
                + "run kv verify, and report it";
        if (replication.DigestMismatches > 0)
            yield return "memory corruption detected: check this machine's memory";
        if (status.Rival is { } rival)
            yield return $"{string.Join(", ", rival.Nodes)} in this cluster serve a separately founded database: "
                + "run kv keep on a node of the database that you want to keep";
        if (status.Log.SetAsideFailure is { } error)
            yield return $"this node can't set its data aside, and does not load until it can: {error}";
        foreach (var path in status.Log.SetAsideBackups)
            yield return $"data was set aside: merge it back with kv restore --newer {path}, then delete that file";
        if (status.AwaitedMajority is { } awaited)
            yield return $"this node is not serving yet: {awaited}";
        if (status.ClustersOutside > 0)
            yield return "a network split has left a second cluster: run kv cluster heal to merge them";
        foreach (var concern in status.Shards is { } shards ? OfGroups(shards) : [])
            yield return concern;
        foreach (var member in status.Members.Where(static m => m.State == "unreachable"))
            yield return $"{(member.Name.Length > 0 ? member.Name : member.Address)} can't be reached; "
                + "the other nodes continue to serve; restart it or check the network";
        foreach (var away in replication.Away.Where(static r => r.Seconds >= LongAwaySeconds))
            yield return $"{away.Name} has been away for {away.Seconds / 60} minutes, and tombstones are kept for it; "
                + $"if it will not come back, run kv forget {away.Name}";
        if (status.SnapshotFailure is { } failure)
            yield return $"the last snapshot failed, and the log grows until one succeeds: {failure}";
        if (data.LimitBytes > 0 && data.Bytes > data.LimitBytes * Near)
            yield return $"the data uses {100 * data.Bytes / data.LimitBytes} % of kv.limits.memory";
        if (clients.Connected > clients.Limit * Near)
            yield return $"{clients.Connected} clients are connected; kv.gateway.max-clients is {clients.Limit}";
    }

    private static IEnumerable<string> OfGroups(ShardStatus shards)
    {
        foreach (var group in shards.Down)
            yield return $"group {group.Name} has no node that serves, so its {group.SlotCount} slots are down: "
                + "restart its nodes or check the network";
        foreach (var group in shards.Leaderless)
            yield return $"group {group.Name} has no leader: check /health/ready on its nodes";
        if (shards.Stranger is { } stranger)
            yield return $"{stranger} has the slot map of another cluster, and is ignored: check its seeds and folder";
        if (shards.Obstacle is { } obstacle)
            yield return $"the rebalance is waiting: {obstacle}";
        if (shards.Map.Plan.Error is { Length: > 0 } error)
            yield return $"the last rebalance failed: {error}; resolve that, and run kv rebalance";
    }
}
