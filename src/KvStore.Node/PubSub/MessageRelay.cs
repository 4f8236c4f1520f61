using KvStore.Commands.Messaging;
using KvStore.Commands.Views;
using KvStore.Node.Replication;
using KvStore.Node.Reporting;
using KvStore.Protocol.Peer;

namespace KvStore.Node.PubSub;

/// <summary>
/// Takes messages from the clients of this node to the subscribers of the others, and from there to the subscribers
/// here. It sends to all at most once, as Redis does: what the network loses, no subscriber gets. Used on the store's
/// turn only.
/// </summary>
internal sealed class MessageRelay : ISubscriptionsHost
{
    /// <summary>The topic to which messages are published.</summary>
    public const string Topic = "kv.messages";

    private readonly IActorRef _store;
    private readonly ClusterLink _link;
    private readonly OperatorLog _log;
    private readonly int _maxBytes;
    private readonly PublishedMessages.Collector _collector = new();
    private bool _isForwardQueued;
    private bool _isRetryQueued;

    /// <summary>Creates the relay of a store.</summary>
    /// <param name="store">The store.</param>
    /// <param name="link">The way to the others.</param>
    /// <param name="log">Is told of connections that did not keep up.</param>
    /// <param name="maxBytes">How much goes into one message of the cluster; a larger one goes alone.</param>
    public MessageRelay(IActorRef store, ClusterLink link, OperatorLog log, int maxBytes)
    {
        _store = store;
        _link = link;
        _log = log;
        _maxBytes = maxBytes;
        Subscriptions = new Subscriptions(this);
    }

    /// <summary>Whether the cluster has other nodes.</summary>
    public required Func<bool> HasOthers { get; init; }

    /// <summary>Has the batches tried again that wait with the store.</summary>
    public required Action Retry { get; init; }

    /// <summary>The subscribers of this node.</summary>
    public Subscriptions Subscriptions { get; }

    /// <summary>Has the others' messages come to the store.</summary>
    public void Start() => _link.Subscribe(Topic);

    /// <summary>Takes what is about subscribers; false for any other message.</summary>
    public bool Receive(object message, IActorRef sender)
    {
        switch (message)
        {
            case PublishedMessages published:
                // The topic has this node too, whose subscribers have them.
                if (!sender.Equals(_store))
                    Deliver(published);
                return true;
            case ForwardMessages:
                _isForwardQueued = false;
                Send();
                return true;
            case RetrySuspended:
                _isRetryQueued = false;
                Retry();
                return true;
            default:
                return false;
        }
    }

    /// <inheritdoc/>
    public void Forward(bool isSharded, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message)
    {
        if (!HasOthers())
            return;
        if (_collector.Length + PublishedMessages.Collector.SizeOf(channel, message) > _maxBytes)
            Send();
        _collector.Add(isSharded, channel, message);
        if (_isForwardQueued)
            return;
        _isForwardQueued = true;
        _store.Tell(ForwardMessages.Instance, _store);
    }

    /// <inheritdoc/>
    void ISubscriptionsHost.RetrySuspended()
    {
        if (_isRetryQueued)
            return;
        _isRetryQueued = true;
        _store.Tell(RetrySuspended.Instance, _store);
    }

    /// <inheritdoc/>
    public void OnCutOff(ClientSession session, long bytes) => _log.SubscriberCutOff(session.Address, bytes);

    private void Send()
    {
        if (_collector.Length is > 0 and var sizeBytes)
            _link.Publish(Topic, _collector.Take(), sizeBytes);
    }

    private void Deliver(PublishedMessages messages)
    {
        foreach (var message in messages)
            Subscriptions.Deliver(message.IsSharded, message.Channel, message.Content);
    }
}
