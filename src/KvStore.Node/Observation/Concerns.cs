using KvStore.Commands.Views.Health;
using KvStore.Commands.Views.Shards;

namespace KvStore.Node.Observation;

/// <summary>
/// The rules that find problems in a node's status. The console shows the results, and <c>kv doctor</c> collects them
/// from all nodes with <c>INFO doctor</c>.
/// </summary>
public static class Concerns
{
    internal const string WithoutSeeds =
        "to found a new database without them, restart the waiting nodes with kv.cluster.wait-for-seeds = off, "
        + "or remove the missing seeds from their lists if they are no majority";

    internal const string WithoutMajority =
        "if they are lost, restart this one with kv.cluster.wait-for-majority = off, and run kv forget for each";

    internal const string WithoutTheRest =
        "if they are lost, run kv keep on this node to serve that part, and restore the other keys from a backup";

    /// <summary>From this part of a limit on it is near.</summary>
    private const double Near = 0.9;

    /// <summary>As the log: a machine is rebooted, and a node upgraded, in less.</summary>
    private const long LongAwaySeconds = 600;

    /// <summary>The problems as sentences, the most urgent first; empty when all is well.</summary>
    public static IReadOnlyList<string> Of(NodeStatus status) =>
        [.. All(status).Where(static c => !c.IsAdvice).Select(static c => c.Text)];

    /// <summary>The problems and the advice.</summary>
    public static IReadOnlyList<Concern> All(NodeStatus status)
    {
        ArgumentNullException.ThrowIfNull(status);
        return
        [
            .. OfCopies(status), .. OfData(status), .. status.Shards is { } shards ? OfGroups(shards) : [],
            .. OfNodes(status), .. OfLagging(status), .. ColdConcerns.All(status), .. UpkeepConcerns.All(status),
            .. OfLimits(status),
        ];
    }

    /// <summary>For <c>kv doctor</c> only: the console shows the reasons of <c>/health/ready</c> instead.</summary>
    internal static IEnumerable<Concern> OfReadiness(NodeStatus status)
    {
        if (status.Membership != "up")
            yield return new("ready",
                status.Membership == "removed" ? "the node is in no cluster" : $"the node is {status.Membership}",
                status.JoinObstacle is { } obstacle
                    ? $"start the other nodes, or check the network: {obstacle}"
                    : "if this lasts, check its seeds and its log");
        else if (status is { IsLoading: true, IsSpare: false, AwaitedMajority: null, Rival: null, Shortage: null }
            && status.Upkeep.DamageQuestion is null)
            yield return new("ready", "the node is loading", "wait; 'session' in INFO shows the progress");
        else if (status is { AwaitsVote: true, IsLoading: false })
            yield return new("ready", "the node does not vote yet", "stop no other voter; kv voters shows the reason");
        else if (status is { IsRebuildingIndexes: true, IsLoading: false })
            yield return new("ready", "the node is building its indexes", "wait; 'INFO search' shows the backlog");
        if (status.WriteRefusal is { } refusal)
            yield return new("ready", $"writes are refused: {refusal}", "resolve that; until then, use other nodes");
    }

    private static IEnumerable<Concern> OfCopies(NodeStatus status)
    {
        // It stays ready: it serves reads, and the first node of a cluster must not keep the others from starting.
        if (status is { MissingReplicas: > 0, IsLoading: false })
            yield return new("data",
                $"the node runs no writes, because min-replicas-to-write needs {status.MissingReplicas} more in contact",
                "start the other nodes, check the network, or lower that with CONFIG SET");
        if (status.IsReplyingAlone)
            yield return new("data", "the node replies without a copy, because no peer confirms its writes in time",
                "start the other nodes, or check the network and their disks");
    }

    private static IEnumerable<Concern> OfData(NodeStatus status)
    {
        var replication = status.Replication;
        if (replication.Diverged > 0)
            yield return new("data",
                $"{replication.Diverged} entries had the same version but different contents, which is a bug",
                "run kv verify, and report it", "repair");
        if (replication.Conflicts > 0)
            yield return new("data", $"{replication.Conflicts} acknowledged writes were discarded for concurrent ones",
                "kv conflicts lists their keys; only level one, local and without-majority = serve allow that")
            {
                IsAdvice = true,
            };
        if (replication.DigestMismatches > 0)
            yield return new("data", "memory corruption detected", "check this machine's memory", "leave", status.Name);
        if (status.Rival is { } rival)
            yield return new("split", rival.Text, rival.Remedy, "keep", status.Name);
        foreach (var fork in status.Forks)
            yield return new("data", fork.Text, fork.Remedy);
        if (status.Log.SetAsideFailure is { } error)
            yield return new("disk", $"this node can't set its data aside, and does not load until it can: {error}",
                "check the data folder's free space and permissions");
        foreach (var setAside in status.Log.SetAsideConcerns)
            yield return setAside;
        if (status.Shortage is { } shortage)
            yield return new(
                ShortageText.NameOf(shortage), ShortageText.Cause(shortage), ShortageText.Remedy(shortage));
        if (status.AwaitedMajority is { } awaited)
            yield return new("ready", $"this node is not serving yet: {awaited}", status switch
            {
                { AwaitsSeeds: true } => $"start all seeds, or check the network; {WithoutSeeds}",
                { AwaitsVoters: true } =>
                    $"start the other nodes, or check the seeds and the network; {WithoutMajority}",
                { AwaitsConsent: true } => $"start the other nodes, or check the network; {WithoutTheRest}",
                _ => "start the other nodes, or check the seeds and the network",
            });
        if (status.MissingMajority is { } gap)
            yield return new("ready", gap, "start those nodes, or check the network; kv forget NAME if one is lost");
        else if (status.LeaderOutOfReach is { } cause)
            yield return new("ready", cause, "check the network between the two");
        if (status.ClustersOutside > 0)
            yield return new(
                "split", "a network split has left a second cluster", "run kv cluster heal to merge them", "heal");
    }

    private static IEnumerable<Concern> OfNodes(NodeStatus status)
    {
        const string Restart = "restart it or check the network";
        foreach (var disk in status.Upkeep.Disks)
            yield return new(Concern.Disk, disk.Text,
                "check that disk's free space, load and health; the node recovers with it", Target: disk.Node);
        var unreachable = status.Members.Where(static m => m.State == "unreachable")
            .Select(static m => m.Name.Length > 0 ? m.Name : m.Address).ToList();
        foreach (var name in unreachable)
            yield return new(Concern.AbsentNode, $"{name} can't be reached", Restart, "down", name);
        foreach (var (name, seconds) in status.Replication.Away)
        {
            // The registry of a folder that awaits its repair is out of date.
            if (status is { IsLoading: true, Upkeep.DamageQuestion: not null } or { AwaitsConsent: true }
                || status.Upkeep.Disks.Any(disk => disk.Node == name))
                continue;
            var remedy = $"{Restart}. A majority of the voters forgets it when kv.replication.forget-after allows"
                + $"; if it will not come back, you can run kv forget {name}";
            if (status.Members.Any(member => member.Name == name && member.State == "ready"))
                yield return new(Concern.AbsentNode, $"{name} runs, but the replica of its former data folder is away",
                    "a majority of the voters forgets that replica; without one, run kv keep to accept that commits "
                        + "may be lost with the folder", Target: name);
            // A node whose log is closed answers only its own clients, and may have the only copy of some writes.
            else if (status.Members.FirstOrDefault(m => m.Name == name && m.State == "loading") is { } starting)
                yield return new(Concern.AbsentNode, $"{name} runs, but has not finished opening its data folder",
                    $"if this lasts, run kv doctor --at {starting.Gateway}", Target: name);
            else if (seconds >= LongAwaySeconds)
                yield return new(Concern.AbsentNode,
                    $"{name} has been away for {seconds / 60} minutes, and tombstones are kept for it",
                    remedy, "forget", name);
            else if (!unreachable.Contains(name, StringComparer.Ordinal))
                yield return new(Concern.AbsentNode, $"the replica {name} is away", remedy, Target: name);
        }
        // A group that this leaves short of voters has a problem of its own.
        foreach (var forgotten in status.Replication.RecentlyForgotten)
            yield return new("forgotten", forgotten, "check the result with kv voters") { IsAdvice = true };
    }

    // To a node that lags itself, all others may look sick.
    private static IEnumerable<Concern> OfLagging(NodeStatus status) =>
        status.Members.Any(static member => member is { IsSelf: true, Health: "lagging" })
            ? []
            : status.Members.Where(static member => member.HealthCause is "slow" or "loss").Select(static member =>
                new Concern("lagging-node",
                    $"{member.Name} is lagging: " + (member.HealthCause == "slow"
                        ? "it answers much more slowly than the other nodes"
                        : "some of its messages are lost"),
                    "check its CPU limit, its load and its network", Target: member.Name));

    private static IEnumerable<Concern> OfLimits(NodeStatus status)
    {
        var clients = status.Clients;
        if (status.Log.Scrub is { IsDamaged: true } scrub)
            yield return new("disk", $"a data file is damaged ({scrub.LastDamage})",
                "keep this node running, with free disk space, until its new snapshot has replaced the file");
        else if (status.Log.Scrub.LastDamage is { } damage)
            yield return new("disk", $"a new snapshot has replaced a damaged file ({damage})",
                "check the disk, and that no other program changes the data folder") { IsAdvice = true };
        // A damaged cold value explains the failure, and has another remedy.
        if (status is { SnapshotFailure: { } failure, Data.Cold.Damaged: 0 })
            yield return new("disk", $"the last snapshot failed, and the log grows until one succeeds: {failure}",
                "resolve that, and run BGSAVE", "snapshot");
        foreach (var concern in CapacityConcerns.All(status))
            yield return concern;
        if (clients.Connected > clients.Limit * Near)
            yield return new("clients",
                $"{clients.Connected} clients are connected; kv.gateway.max-clients is {clients.Limit}",
                "look for leaks in CLIENT LIST, or raise the limit", "clients");
        foreach (var slowed in status.Slowed.Where(static figure => figure.Count > 0))
            yield return slowed.ToConcern();
    }

    private static IEnumerable<Concern> OfGroups(ShardStatus shards)
    {
        foreach (var group in shards.Down)
            yield return new("groups",
                $"group {group.Name} has no node that serves, so its {group.SlotCount} slots are down",
                "restart its nodes or check the network");
        foreach (var group in shards.Leaderless)
            yield return new("groups", $"group {group.Name} has no leader", "check /health/ready on its nodes");
        if (shards.Stranger is { } stranger)
            yield return new("groups", $"{stranger} has the slot map of another cluster, and is ignored",
                "check its seeds and folder");
        if (shards.Obstacle is { } obstacle)
            yield return new("rebalance", $"the rebalance is waiting: {obstacle}",
                "resolve that, or run kv rebalance --cancel", "cancel");
        if (shards.Stall is { } stall)
            yield return new("rebalance", stall,
                "check the receiver's load and network, pause the writers, or run kv rebalance --cancel", "cancel");
        if (shards.PinWarning is not null)
            yield return new("rebalance", ShardStatus.NeedsPins, "run kv rebalance", "rebalance");
        if (shards.Map.Plan.Error is { Length: > 0 } error)
            yield return new("rebalance", $"the last rebalance failed: {error}",
                "resolve that, and run kv rebalance", "rebalance");
    }
}
