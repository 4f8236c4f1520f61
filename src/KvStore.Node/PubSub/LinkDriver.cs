using KvStore.Commands.Sharing;
using KvStore.Core.Replication.Messages;
using KvStore.Node.Shards;

namespace KvStore.Node.PubSub;

/// <summary>Connects the node's <see cref="PeerLinks"/> to its peers and its timer. Used on the store's turn.</summary>
internal sealed class LinkDriver
{
    private readonly IActorRef _store;
    private readonly Shard _shard;
    private bool _isFlushQueued;

    public LinkDriver(IActorRef store, Shard shard)
    {
        (_store, _shard) = (store, shard);
        var settings = shard.Replica.Administration.Settings;
        Links = new PeerLinks(() => shard.Replica.ElapsedMs, settings.MessageBytes, settings.LongestMessageBytes)
        {
            Announced = QueueFlush,
        };
    }

    public PeerLinks Links { get; }

    /// <summary>Handles a message about the links; false for any other.</summary>
    public bool Receive(object message)
    {
        if (message is SharedUpdate update)
            Links.Receive(_shard.Replica.Incarnation, update);
        else if (message is FlushLinks)
            _isFlushQueued = false;
        else
            return false;
        Flush();
        return true;
    }

    /// <summary>Follows the replica's reachable peers, and repeats unanswered messages.</summary>
    public void Refresh()
    {
        Links.SetPeers([.. _shard.Replica.Status.Peers.Where(static p => p.Reachable).Select(static p => p.Replica)]);
        Flush();
    }

    private void Flush() =>
        Links.Flush(_shard.Replica.Incarnation, update => _shard.Peers.Send(update.Receiver, update));

    private void QueueFlush()
    {
        if (_isFlushQueued)
            return;
        _isFlushQueued = true;
        _store.Tell(FlushLinks.Instance, _store);
    }
}
