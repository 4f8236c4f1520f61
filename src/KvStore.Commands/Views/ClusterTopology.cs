using System.Globalization;
using KvStore.Core;
using KvStore.Core.Replication.Facets;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;

namespace KvStore.Commands.Views;

/// <summary>A node as a client of Redis Cluster sees it.</summary>
/// <param name="Id">40 hexadecimal digits, stable for a data folder.</param>
/// <param name="Host">Where clients reach it. An IPv6 address has no brackets.</param>
/// <param name="Port">Its gateway's port.</param>
/// <param name="Card">Its last card.</param>
/// <param name="IsAlive">False if it has not been heard recently.</param>
internal sealed record TopologyNode(string Id, string Host, int Port, NodeCard Card, bool IsAlive)
{
    public bool IsOnline => IsAlive && Card.Is(NodeTraits.Serving);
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
            .Where(card => card.Gateway.Contains(':', StringComparison.Ordinal) && card.Lineage == groups.Map.Lineage)
            .Where(static card => card.Group != SlotMap.SpareGroup)
            .GroupBy(static card => card.Group, card => NodeOf(card, groups), StringComparer.Ordinal)
            .Select(group => new TopologyShard(groups.Map[group.Key].Owned, MasterFirst(group))),
    ];

    /// <summary>The best node for a slot other than this one; null if none serves.</summary>
    public static TopologyNode? OtherNodeFor(int slot, Groups groups)
    {
        var self = groups.Self;
        // Two nodes of a group that both stop must not name each other.
        return Shards(groups).Find(shard => shard.Ranges.ContainsSlot(slot))?.Nodes.FirstOrDefault(
            node => node.IsOnline && node.Card.ReplicaId != self.ReplicaId
                && (node.Card.Group != self.Group || node.Card.Is(NodeTraits.Eligible)));
    }

    /// <summary>This node's group; null if no node of it is listed.</summary>
    public static TopologyShard? OwnShard(Groups groups) =>
        Shards(groups).Find(shard => shard.Nodes[0].Card.Group == groups.Name);

    /// <summary>The master of this node's group; null if that is this node.</summary>
    public static TopologyNode? OwnMaster(Groups groups) =>
        OwnShard(groups)?.Nodes[0] is { } master && master.Card.ReplicaId != groups.Self.ReplicaId ? master : null;

    public static string IdOf(ReplicaId replica) => $"{replica.Value:x16}{replica.Value:x16}{replica.Value >> 32:x8}";

    // A process that has restarted is known twice for a while.
    private static TopologyNode[] MasterFirst(IEnumerable<TopologyNode> nodes) =>
    [
        .. nodes.OrderByDescending(static node => (node.IsOnline, node.IsAlive, node.Card.Is(NodeTraits.Eligible)))
            .ThenByDescending(static node => node.Card.Is(NodeTraits.Leader))
            .DistinctBy(static node => node.Id, StringComparer.Ordinal)
            .DistinctBy(static node => (node.Host, node.Port)),
    ];

    private static TopologyNode NodeOf(NodeCard card, Groups groups)
    {
        var (host, port) = Split(card.Gateway);
        // A node that listens on every interface is reached where the other nodes reach it.
        if (host is "0.0.0.0" or "::")
            host = Split(card.Member[(card.Member.IndexOf('@', StringComparison.Ordinal) + 1)..]).Host;
        return new(IdOf(card.ReplicaId), host, port, card, groups.IsAlive(card.Replica));
    }

    private static (string Host, int Port) Split(string address)
    {
        var colon = address.LastIndexOf(':');
        _ = int.TryParse(address.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port);
        return (address[..Math.Max(colon, 0)].Trim('[', ']'), port);
    }
}
