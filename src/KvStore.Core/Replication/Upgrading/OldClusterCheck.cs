namespace KvStore.Core.Replication.Upgrading;

/// <summary>
/// Stops this node if its cluster uses a protocol below <see cref="ProtocolVersion.Oldest"/>. Until it knows that the
/// cluster does not, the node reports no active version, so older nodes have none to follow.
/// </summary>
/// <remarks>
/// Invariants: the folder of an earlier release is not written to beside an old member. Older nodes follow only a
/// majority of the voters, and that majority never stops for one of them.
/// </remarks>
internal sealed class OldClusterCheck(ReplicaContext context, Peers peers, NodeDirectory directory)
{
    private StoredProtocol Stored => context.StoredProtocol;

    /// <summary>True while the replayed folder of an earlier release waits to hear the other members.</summary>
    public bool IsWaiting { get; private set; }

    /// <inheritdoc cref="Upgrades.MayOpenLog"/>
    public bool MayOpenLog()
    {
        IsWaiting = Stored is { IsUnconfirmed: true, Cluster: not 0 };
        CheckAll();
        IsWaiting &= !peers.IsSelfUp || AwaitsStatuses() || directory.AwaitsHeartbeats;
        return !IsWaiting;
    }

    /// <summary>Whether a cluster of an earlier release now has a majority that runs this build.</summary>
    public bool MayConfirm()
    {
        if (!context.Stage.IsServing || !Stored.IsUnconfirmed)
            return false;
        CheckAll();
        return peers.Health.AreMajority(peers.Serving().Select(static peer => peer.Replica));
    }

    /// <summary>Checks the last report of each node.</summary>
    public void CheckAll()
    {
        foreach (var peer in peers.All)
            Check(peer.Name, peer.Protocol, peer.Ready);
        foreach (var node in directory.Others)
            Check(node.Name, node.Protocol, node.Is(NodeTraits.Serving));
    }

    public void Check(string node, ProtocolReport theirs, bool serves)
    {
        var isOld = theirs is { Active: > 0 and < ProtocolVersion.Oldest, Cluster: not 0 };
        // A node that starts may not have read its version yet. It counts only if this folder is old too.
        if (!isOld || !Stored.IsUnconfirmed || !(serves || IsWaiting))
            return;
        throw new OutdatedBuildException(
            $"Node '{node}' uses protocol {theirs.Active}, but this build needs {ProtocolVersion.Oldest}. Run release "
            + "0.8.0 on every node, run 'kv CONFIG UNSET protocol-limit', and wait until 'kv cluster show' prints "
            + $"protocol {ProtocolVersion.Oldest}. Or stop all nodes, and then start this build on each.");
    }

    private bool AwaitsStatuses() => peers.Members.Any(member =>
        context.ElapsedMs - member.Value.SinceMs < context.Settings.SilenceMs
        && !peers.All.Any(peer => peer.Member == member.Key));
}
