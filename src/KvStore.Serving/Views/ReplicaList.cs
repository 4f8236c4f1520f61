using KvStore.Core.Replication;

namespace KvStore.Serving.Views;

/// <summary>A peer as INFO and ROLE list it.</summary>
/// <param name="Host">Where clients reach it.</param>
/// <param name="Port">Its gateway's port.</param>
/// <param name="Offset">The last mutation of this node that it has acknowledged.</param>
/// <param name="SilentMs">Milliseconds since it was heard.</param>
internal sealed record ListedReplica(string Host, int Port, long Offset, long SilentMs);

/// <summary>
/// The serving peers, as the replicas of this node. Redisson waits for the listed ones after it has taken a lock, and
/// waits for nothing if none is listed. So a node that has lost its majority still lists those that it had: its
/// clients' locks then fail, while the majority may grant them. Used on the store's turn.
/// </summary>
public sealed class ReplicaList(Replica replica, SentinelView sentinel)
{
    /// <summary>Several times within a leader timeout, so the list is known before the majority is missed.</summary>
    private const long ObserveIntervalMs = 300;

    private IReadOnlyList<ListedReplica> _ofMajority = [];
    private long _majorityAtMs;

    /// <summary>Call it about ten times a second.</summary>
    public void Tick()
    {
        if (replica.ElapsedMs >= _majorityAtMs + ObserveIntervalMs)
            Observe();
    }

    /// <summary>The list at this moment.</summary>
    internal IReadOnlyList<ListedReplica> Observe()
    {
        var group = sentinel.Observe();
        var serving = Serving(group);
        if (!group.IsMinority)
        {
            (_ofMajority, _majorityAtMs) = (serving, replica.ElapsedMs);
            return serving;
        }
        var sinceMs = replica.ElapsedMs - _majorityAtMs;
        var lost = _ofMajority.Select(peer => peer with { SilentMs = peer.SilentMs + sinceMs });
        return [.. serving.UnionBy(lost, static peer => (peer.Host, peer.Port))];
    }

    private List<ListedReplica> Serving(SentinelGroup group) =>
    [
        .. group.Nodes.Where(static node => node.IsOnline).Join(
            replica.Status.Peers,
            static node => node.Heartbeat.Replica,
            static peer => peer.Replica,
            static (node, peer) => new ListedReplica(node.Host, node.Port, peer.Acknowledged, peer.SilentMs)),
    ];
}
