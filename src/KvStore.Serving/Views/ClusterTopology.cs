using System.Globalization;
using KvStore.Core;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Sharding;
using KvStore.Core.Slots;

namespace KvStore.Serving.Views;

/// <summary>A node as a client of Redis Cluster sees it.</summary>
/// <param name="Id">40 hexadecimal digits, stable for a data folder.</param>
/// <param name="Host">Where clients reach it. An IPv6 address has no brackets.</param>
/// <param name="Port">Its gateway's port.</param>
/// <param name="Heartbeat">Its last heartbeat.</param>
/// <param name="IsAlive">False if it has not been heard recently.</param>
internal sealed record TopologyNode(string Id, string Host, int Port, NodeHeartbeat Heartbeat, bool IsAlive)
{
    public (string Host, int Port) Address => (Host, Port);

    public bool IsOnline => IsAlive && Heartbeat.Is(NodeTraits.Serving);
}

/// <summary>A group as a client of Redis Cluster sees it.</summary>
/// <param name="Ranges">Its slots.</param>
/// <param name="Nodes">Its master, then its replicas; never empty.</param>
internal sealed record TopologyShard(RangeSet Ranges, IReadOnlyList<TopologyNode> Nodes);

/// <summary>Presents groups as Redis Cluster's shards, in which the leader is the master.</summary>
internal static class ClusterTopology
{
    /// <summary>The groups that have a node with a gateway. A dead group that owns slots keeps its last node.</summary>
    public static List<TopologyShard> Shards(Groups groups) =>
    [
        .. groups.Nodes.Concat(groups.LastNodesOfDeadGroups)
            .Where(node => node.Gateway.Contains(':', StringComparison.Ordinal) && node.Lineage == groups.Map.Lineage)
            .Where(static heartbeat => heartbeat.Group != SlotMap.SpareGroup)
            .GroupBy(static node => node.Group, node => NodeOf(node, groups), StringComparer.Ordinal)
            .Select(group => new TopologyShard(groups.Map[group.Key].Owned.Unpinned, MasterFirst(group))),
    ];

    /// <summary>The best node for a slot other than this one; null if none serves.</summary>
    public static TopologyNode? OtherNodeFor(int slot, Groups groups)
    {
        var self = groups.Self;
        // Two nodes of a group that both stop must not name each other.
        return Shards(groups).Find(shard => shard.Ranges.ContainsSlot(slot))?.Nodes.FirstOrDefault(
            node => node.IsOnline && node.Heartbeat.ReplicaId != self.ReplicaId
                && (node.Heartbeat.Group != self.Group || node.Heartbeat.Is(NodeTraits.Eligible)));
    }

    /// <summary>This node's group; null if no node of it is listed.</summary>
    public static TopologyShard? OwnShard(Groups groups) =>
        Shards(groups).Find(shard => shard.Nodes[0].Heartbeat.Group == groups.Name);

    /// <summary>The master of this node's group; null if that is this node.</summary>
    public static TopologyNode? OwnMaster(Groups groups) =>
        OwnShard(groups)?.Nodes[0] is { } master && master.Heartbeat.ReplicaId != groups.Self.ReplicaId ? master : null;

    public static string IdOf(ReplicaId replica) => $"{replica.Value:x16}{replica.Value:x16}{replica.Value >> 32:x8}";

    // A process that has restarted is known twice for a while.
    private static TopologyNode[] MasterFirst(IEnumerable<TopologyNode> nodes) =>
    [
        .. nodes.OrderByDescending(static node => (node.IsOnline, node.IsAlive, node.Heartbeat.Is(NodeTraits.Eligible)))
            .ThenByDescending(static node => node.Heartbeat.Is(NodeTraits.Leader))
            .DistinctBy(static node => node.Id, StringComparer.Ordinal)
            .DistinctBy(static node => node.Address),
    ];

    private static TopologyNode NodeOf(NodeHeartbeat heartbeat, Groups groups)
    {
        var (host, port) = Split(GatewayAddress.Of(heartbeat.Gateway, heartbeat.Member));
        return new(IdOf(heartbeat.ReplicaId), host, port, heartbeat, groups.Health.IsPresent(heartbeat.Replica));
    }

    private static (string Host, int Port) Split(string address)
    {
        var colon = address.LastIndexOf(':');
        _ = int.TryParse(address.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port);
        return (address[..Math.Max(colon, 0)].Trim('[', ']'), port);
    }
}
