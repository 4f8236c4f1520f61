using KvStore.Core.Replication;

namespace KvStore.Node.Log;

/// <summary>Tells when a node is no longer the only source of its own writes.</summary>
internal static class Delivery
{
    /// <summary>Whether the peers have acknowledged this replica's mutations up to a number.</summary>
    /// <remarks>One that loads, is stuck or cannot be reached is not awaited: it gets them later.</remarks>
    public static bool HasDelivered(this Replica replica, long number) => replica.Status.Peers.All(peer =>
        !peer.Ready || !peer.Reachable || peer.Acknowledged >= number || replica.Health.Of(peer.Replica).IsStuck);
}
