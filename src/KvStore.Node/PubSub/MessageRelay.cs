using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Node.Polling;
using KvStore.Node.Reporting;
using KvStore.Node.Shards;
using KvStore.Protocol.Peer;
using KvStore.Serving.Messaging;
using KvStore.Serving.Sessions;

namespace KvStore.Node.PubSub;

// Each batch of published messages goes straight to every member of the group, with this node's causal position. The
// receiver's CausalInbox queues a sender's batches until its replica covers that position. GroupRelay sends a node of
// another group only the messages that it has a subscriber for. They wait in the same way, for the Dependencies in that
// group. The MessageBacklog sends lost batches again. If it no longer has them, the receiver closes its subscribers.
//
// KeyspaceNotifier names a command's keyspace events on the node that runs it. While any peer wants events, they travel
// with the mutations as NamedMutations. The receiver applies these, and publishes the events of the keys that changed.
// Backfills and anti-entropy carry no events, so the receiver derives them from the entries. An entry changes a
// keyspace only once, so a write has either named or derived events.
//
// A group's leader passes the events to the GroupRelay as messages, chosen by each receiver's setting. Keys in ranges
// that the group does not own have no events, which hides the import and the deletion of a slot move.

/// <summary>
/// Carries published messages between nodes, and delivers each after the writes that preceded it. Used on the store's
/// turn.
/// </summary>
internal sealed class MessageRelay : ISubscriptionsHost
{
    private readonly Reminder _forward;
    private readonly Shard _shard;
    private readonly Replica _replica;
    private readonly OperatorLog _log;
    private readonly CausalInbox _inbox;
    private readonly MessageBacklog _backlog;
    private readonly Bookmarks _bookmarks;
    private readonly PublishedMessages.Collector _collector = new();
    private readonly bool _isClusterMode;
    private long _countedBytes;
    private int _collected;
    private bool _isForwardQueued;

    public MessageRelay(IActorRef store, Shard shard, OperatorLog log, bool isClusterMode)
    {
        (_shard, _replica, _log, _isClusterMode) = (shard, shard.Replica, log, isClusterMode);
        _forward = new(store, ForwardMessages.Instance);
        Subscriptions = new Subscriptions(this);
        OtherGroups = new(Subscriptions, _replica.Administration.Settings.MessageBytes, SendOutside, QueueForward);
        (_backlog, _bookmarks) = (new(shard.Peers.Send), Subscriptions.Bookmarks);
        (_bookmarks.Self, _bookmarks.TrySettle) = (_replica.Incarnation, TrySettle);
        Driver = new(store, shard, OtherGroups, _backlog);
        var causality = _replica.Leadership.Causality;
        // A loading node answers no reads, so its subscribers cannot see an old value.
        _inbox = new(position => !_replica.Ready || causality.Covers(position), causality.Fetch, Deliver, OnMissed)
        {
            PassedOver = _bookmarks.Recent.PassOver,
        };
    }

    /// <summary>The subscribers of this node.</summary>
    public Subscriptions Subscriptions { get; }

    /// <summary>Collects the messages for other groups.</summary>
    public GroupRelay OtherGroups { get; }

    /// <summary>Shares state with the other nodes, and learns how far they have taken the messages.</summary>
    public LinkDriver Driver { get; }

    private IncarnationId Sender => _bookmarks.Self;

    /// <summary>Handles a message about subscribers; false for any other.</summary>
    public bool Receive(object message)
    {
        switch (message)
        {
            case PublishedBatch batch:
                var lacking = _replica.Groups.Dependencies.Learn(batch.Dependencies);
                _inbox.Receive(lacking.Count > 0 ? batch with { Position = lacking } : batch, _replica.ElapsedMs);
                return true;
            case PublishedMark mark:
                _bookmarks.Recent.Meet(mark.Sender);
                _shard.Peers.Send(mark.Replica, _inbox.Answer(mark, _replica.Incarnation, _replica.ElapsedMs));
                return true;
            case PublishedReceipt receipt:
                _backlog.Receive(receipt);
                return true;
            case ForwardMessages:
                ForwardQueued();
                return true;
            default:
                return false;
        }
    }

    /// <summary>Sends the messages of this round now.</summary>
    public void ForwardQueued()
    {
        if (!_isForwardQueued)
            return;
        _isForwardQueued = false;
        Send();
        OtherGroups.Flush();
    }

    /// <summary>Delivers the messages whose writes have arrived.</summary>
    public void Release() => _inbox.Release(_replica.ElapsedMs);

    public void Tick()
    {
        _inbox.Tick(_replica.ElapsedMs);
        _bookmarks.Tick(_replica.ElapsedMs);
        if (_replica.Upgrades.Active >= ProtocolVersion.Terms)
            _backlog.Tick(Sender, _replica.Incarnation, _replica.ElapsedMs);
    }

    /// <inheritdoc/>
    public void Forward(bool isSharded, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message)
    {
        if (!_shard.Peers.HasOthers && _backlog.IsAlone && !_bookmarks.WereUsed)
        {
            _countedBytes = Subscriptions.PublishedBytes;
            return;
        }
        var maxBytes = _replica.Administration.Settings.MessageBytes;
        if (_collector.Length + PublishedMessages.Collector.SizeOf(channel, message) > maxBytes)
            Send();
        _collector.Add(isSharded, channel, message);
        _bookmarks.Next = (Sender, RecentMessages.CountOf(_backlog.NextOfGroup, ++_collected));
        // The window must see them, and a receiver delivers a batch in one turn.
        if (Subscriptions.PublishedBytes - _countedBytes >= PeerLinks.MarkBytes)
            Send();
        OtherGroups.Publish(isSharded, channel, message);
        QueueForward();
    }

    /// <inheritdoc/>
    public void OnCutOff(ClientSession session, long bytes) => _log.SubscriberCutOff(session.Address, bytes);

    // Not through a topic: until gossip has spread a new node's subscription, its subscribers would be counted but
    // not reached.
    private void Send()
    {
        if (_collector.Length == 0)
            return;
        var position = _replica.Leadership.Causality.Position();
        var batch = new PublishedBatch(Sender, Number: 0, position, _collector.Take());
        batch = _backlog.AddForGroup(batch with { Dependencies = _replica.Groups.Dependencies.Position });
        _shard.Peers.Broadcast(batch);
        _bookmarks.Recent.Add(batch, _replica.ElapsedMs);
        _collected = 0;
        Driver.CountBroadcast(Subscriptions.PublishedBytes - _countedBytes);
        _countedBytes = Subscriptions.PublishedBytes;
    }

    // To the receiver, this group's writes are those of another group.
    private void SendOutside(IncarnationId node, byte[] messages)
    {
        var seen = VersionVector.Max(_replica.Leadership.Causality.Position(), _replica.Groups.Dependencies.Position);
        var batch = new PublishedBatch(Sender, Number: 0, VersionVector.Empty, messages);
        _backlog.SendOutside(node, batch with { Dependencies = seen });
        Driver.Links.CountMessages(node, messages.Length);
    }

    // The messages of all clients in a round of the loop share a batch.
    private void QueueForward()
    {
        if (_isForwardQueued)
            return;
        _isForwardQueued = true;
        _forward.TellAtEndOfRound();
    }

    // Nodes of other groups number their batches for each receiver.
    private bool TrySettle()
    {
        Send();
        return _replica.Upgrades.Active >= ProtocolVersion.Terms && !_replica.Groups.IsRouting;
    }

    private void OnMissed(IncarnationId sender)
    {
        if (Subscriptions.CloseAll() is > 0 and var count)
            _log.MessagesMissed(count, Driver.NameOf(sender));
    }

    private void Deliver(PublishedBatch batch) => _bookmarks.Deliver(batch, _isClusterMode, _replica.ElapsedMs);
}
