using KvStore.Core.Replication.Consistency;

namespace KvStore.Node;

/// <summary>
/// Warns of a level above leader with one configured voter, if the settings name more nodes.
/// </summary>
internal static class VotersWarning
{
    /// <summary>The warning for a node that starts; null if it needs none.</summary>
    public static string? Find(NodeSettings settings, IEnumerable<Address> seeds, Address self)
    {
        var nodes = settings.Discovery?.Founders ?? seeds.Append(self).Distinct().Count();
        // Discovery implies a cluster, also once founders is back at 0.
        if (nodes == 1
            || settings.Replica is { LeastVoters: > 1 } or { SeededVoters: > 1 } or { Group.ReplicationFactor: 1 }
            || settings.Gateway?.Levels is not var (read, write, conditional)
            || new[] { read, write, conditional }.Max() <= ConsistencyLevel.Leader)
            return null;
        return "kv.consistency.voters is 1, but this node is configured for a cluster. A single node can then be its "
            + "own majority, and writes at quorum, all or linearizable can be lost. Set kv.consistency.voters to the "
            + "number of nodes in the group, on all of them";
    }
}
