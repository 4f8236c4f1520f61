using KvStore.Core.Replication;
using KvStore.Core.Replication.Leader;
using KvStore.Core.Replication.Messages;

namespace KvStore.Serving.Views;

/// <summary>
/// This node's group as Redis Sentinel presents it. Clients believe any one sentinel, so only a leader that a majority
/// follows becomes the master. Used on the store's turn.
/// </summary>
public sealed class SentinelView(Replica replica)
{
    private TopologyNode? _lastMaster;

    /// <summary>True if the node has a port for Sentinel clients.</summary>
    public bool IsEnabled { get; set; }

    /// <summary>The name by which they ask for the master.</summary>
    public string MasterName { get; set; } = "mymaster";

    /// <summary>Without a majority, this node is the replica of this master, which is down; otherwise null.</summary>
    internal TopologyNode? UnreachableMaster
    {
        get
        {
            if (replica.Quorum.Refusal is null)
                return null;
            var nodes = ClusterTopology.OwnShard(replica.Groups)?.Nodes ?? [];
            var master = nodes.Prepend(_lastMaster).OfType<TopologyNode>()
                .OrderBy(node => node.Heartbeat.Name == replica.Administration.Settings.Name).FirstOrDefault();
            return master is null ? null : master with { IsAlive = false };
        }
    }

    /// <summary>Describes the group, and remembers its master for the time when there is no majority.</summary>
    internal SentinelGroup Observe()
    {
        var nodes = ClusterTopology.OwnShard(replica.Groups)?.Nodes ?? [];
        var votes = replica.Quorum.Sequencer.CountVoters();
        _lastMaster = nodes.FirstOrDefault(node => node.Heartbeat.Replica == votes.Leader) ?? _lastMaster;
        if (_lastMaster is not { } last || replica.Quorum.Refusal is not null)
            return new(Master: null, nodes, votes);
        var master = nodes.FirstOrDefault(node => node.Address == last.Address) ?? last with { IsAlive = false };
        var group = new SentinelGroup(master, nodes, votes);
        // A master that is in a minority with this node has probably been replaced.
        return master.IsAlive && group.IsMinority ? new(Master: null, nodes, votes) : group;
    }
}

/// <summary>A group at one moment.</summary>
/// <param name="Master">The last leader that had a majority; null if clients must ask another sentinel.</param>
/// <param name="Nodes">Its members, each of which is a sentinel.</param>
/// <param name="Votes">The voters that this node hears.</param>
internal sealed record SentinelGroup(TopologyNode? Master, IReadOnlyList<TopologyNode> Nodes, MajorityView Votes)
{
    public IReadOnlyList<TopologyNode> Replicas { get; } = [.. Nodes.Where(node => node.Address != Master?.Address)];

    /// <summary>True if the voters that this node does not hear could be a majority.</summary>
    public bool IsMinority => !new Voters(Votes.Voters).MeetsEveryMajority(Votes.Heard);
}
