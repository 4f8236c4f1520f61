using KvStore.Commands.Messaging;
using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Node.Shards;

namespace KvStore.Node.PubSub;

/// <summary>Connects the node's <see cref="PeerLinks"/> to its peers and its timer. Used on the store's turn.</summary>
internal sealed class LinkDriver
{
    private readonly IActorRef _store;
    private readonly Shard _shard;
    private readonly GroupRelay _otherGroups;
    private IncarnationId[] _outsiders = [];
    private bool _isFlushQueued;

    public LinkDriver(IActorRef store, Shard shard, GroupRelay otherGroups)
    {
        (_store, _shard, _otherGroups) = (store, shard, otherGroups);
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

    /// <summary>Follows the live nodes of all groups, and repeats unanswered messages.</summary>
    public void Refresh()
    {
        var peers = _shard.Replica.Status.Peers.Where(static p => p.Reachable).Select(static p => p.Replica);
        _outsiders = [.. _shard.Replica.Groups.LiveOutsiders];
        _otherGroups.SetNodes(_outsiders);
        Links.SetPeers([.. peers, .. _outsiders]);
        Flush();
    }

    /// <summary>Links to a new node of another group at once.</summary>
    public void OnHeartbeat(NodeHeartbeat heartbeat)
    {
        if (heartbeat.Group != _shard.Replica.Groups.Name && !_outsiders.Contains(heartbeat.Replica))
            Refresh();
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
