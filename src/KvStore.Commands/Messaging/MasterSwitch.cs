using System.Text;
using KvStore.Commands.Views;
using KvStore.Core.Replication;

namespace KvStore.Commands.Messaging;

/// <summary>Publishes Sentinel's <c>+switch-master</c> to this node's clients. Used on the store's turn.</summary>
public sealed class MasterSwitch(Replica replica, Subscriptions subscriptions)
{
    private string? _master;

    private static ReadOnlySpan<byte> Channel => "+switch-master"u8;

    /// <summary>Call it about ten times a second.</summary>
    public void Tick()
    {
        // Only a Sentinel client names this channel. Without one, subscribers to every channel are spared the message.
        var master = subscriptions.CountLocalSubscribers(SubscriptionKind.Channel, Channel) > 0
            && ClusterTopology.OwnShard(replica.Groups)?.Nodes is [var node, ..]
                ? $"{node.Host} {node.Port}"
                : null;
        if (_master is not null && master is not null && master != _master)
        {
            var message = Encoding.UTF8.GetBytes($"{ClusterTopology.MasterName} {_master} {master}");
            subscriptions.Deliver(isSharded: false, Channel, message);
        }

        _master = master;
    }
}
