using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Node.Shards;
using KvStore.Serving.Messaging;

namespace KvStore.Node.PubSub;

/// <summary>Connects the node's <see cref="PeerLinks"/> to its peers and its timer. Used on the store's turn.</summary>
internal sealed class LinkDriver
{
    private readonly IActorRef _store;
    private readonly Shard _shard;
    private readonly GroupRelay _otherGroups;
    private readonly MessageBacklog _backlog;
    private IncarnationId[] _peers = [];
    private IncarnationId[] _outsiders = [];
    private bool _isFlushQueued;

    public LinkDriver(IActorRef store, Shard shard, GroupRelay otherGroups, MessageBacklog backlog)
    {
        (_store, _shard, _otherGroups, _backlog) = (store, shard, otherGroups, backlog);
        var settings = shard.Replica.Administration.Settings;
        Links = new PeerLinks(() => shard.Replica.ElapsedMs, settings.MessageBytes, settings.LongestMessageBytes)
        {
            Announced = QueueFlush,
            IsHealthy = node => _outsiders.Contains(node)
                || shard.Replica.Health.Describe(NameOf(node)) is ("healthy", _),
            FlightMsOf = node => shard.Replica.Health.Of(node).FlightMs,
            NameOf = NameOf,
            PatienceMs = shard.Replica.Window.PatienceMs,
        };
    }

    public PeerLinks Links { get; }

    /// <summary>Counts published messages that were sent to the whole group.</summary>
    public void CountBroadcast(long bytes)
    {
        foreach (var peer in _peers)
            Links.CountMessages(peer, bytes);
    }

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
        _peers = [.. _shard.Replica.Status.Peers.Where(static p => p.Reachable).Select(static p => p.Replica)];
        _outsiders = [.. _shard.Replica.Groups.LiveOutsiders];
        _backlog.SetNodes(_peers, _outsiders, _shard.Replica.ElapsedMs);
        _otherGroups.SetNodes(_outsiders);
        Links.SetPeers([.. _peers, .. _outsiders]);
        Flush();
    }

    /// <summary>Links to a new node of another group at once.</summary>
    public void OnHeartbeat(NodeHeartbeat heartbeat)
    {
        if (heartbeat.Group != _shard.Replica.Groups.Name && !_outsiders.Contains(heartbeat.Replica))
            Refresh();
    }

    public string NameOf(IncarnationId node) =>
        _shard.Replica.Status.Peers.FirstOrDefault(peer => peer.Replica == node)?.Name
        ?? _shard.Replica.Groups.Nodes.FirstOrDefault(other => other.Replica == node)?.Name ?? "";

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
