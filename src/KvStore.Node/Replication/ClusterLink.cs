using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;
using KvStore.Engine.Seam;
using KvStore.Protocol.Peer;

namespace KvStore.Node.Replication;

/// <summary>
/// The store's access to its current membership, which is replaced when the node rejoins. Used on the store's turn.
/// </summary>
internal sealed class ClusterLink
{
    private readonly INodeRuntime _runtime;
    private readonly IActorRef _store;

    // Written on the store's turn, and also read by the threads that receive direct frames.
    private volatile ClusterMembership _membership;
    private volatile string? _topic;

    public ClusterLink(INodeRuntime runtime, IActorRef store)
    {
        (_runtime, _store) = (runtime, store);
        _membership = runtime.Attach(store);
        Mediator = DistributedPubSub.Get(_membership.System).Mediator;
        runtime.ReceiveDirect(OnDirectFrame);
    }

    public Cluster Cluster => _membership.Cluster;

    public ActorSystem System => _membership.System;

    /// <inheritdoc cref="INodeRuntime.HasDirectFrames"/>
    public bool HasDirectFrames => _runtime.HasDirectFrames;

    /// <summary>The DistributedPubSub mediator. The simulator replaces it, to observe what is published.</summary>
    public IActorRef Mediator { get; set; }

    /// <summary>The actor that peers know as this node's store.</summary>
    public IActorRef Self => _membership.StoreProxy ?? _store;

    /// <summary>Uses another membership from now on; the store has to subscribe again.</summary>
    public void SwitchTo(ClusterMembership membership)
    {
        _membership = membership;
        Mediator = DistributedPubSub.Get(membership.System).Mediator;
    }

    /// <summary>The store of the member at that address.</summary>
    public ActorSelection StoreAt(Address member) =>
        _membership.System.ActorSelection(member + _store.Path.ToStringWithoutAddress());

    /// <summary>Has the cluster's state sent to the store, after all events that led to it.</summary>
    public void RequestClusterState() => Cluster.SendCurrentClusterState(_store);

    public void Subscribe(string topic) => Mediator.Tell(new Subscribe(_topic = topic, Self));

    /// <summary>Publishes to the stores of all members, through DistributedPubSub.</summary>
    public void Publish(string topic, object message, int sizeBytes)
    {
        _runtime.CountSent(sizeBytes);
        Mediator.Tell(new Publish(topic, message), Self);
    }

    /// <summary>Publishes only to the subscribers in this process, through the mediator's actor for a topic.</summary>
    public void PublishLocally(string topic, object message) =>
        System.ActorSelection($"{Mediator.Path.ToStringWithoutAddress()}/{topic}").Tell(message, Self);

    /// <inheritdoc cref="INodeRuntime.TrySendDirect"/>
    public bool TrySendDirect(Address member, PeerMessage message) =>
        _runtime.TrySendDirect(member, message, PeerCodec.EncodeDirect);

    /// <summary>Sends one encoding of a publication to some members, in direct frames where that is possible.</summary>
    public void SendInFrames(PeerMessage message, ReadOnlySpan<(Address Address, ICanTell Store)> receivers)
    {
        var frame = PeerCodec.EncodeDirect(message);
        foreach (var (address, store) in receivers)
        {
            if (!_runtime.TrySendDirect(address, frame, static frame => (byte[])frame))
                Send(store, message, frame.Length);
        }
    }

    /// <summary>Sends to the store of one member.</summary>
    public void Send(ICanTell store, object message, int sizeBytes)
    {
        _runtime.CountSent(sizeBytes);
        store.Tell(message, Self);
    }

    // Returns the message for the store. An application's subscribers on this node get a publication too.
    private PeerMessage OnDirectFrame(byte[] frame)
    {
        var message = PeerCodec.DecodeDirect(frame, HybridClock.LimitAt(System.Scheduler.Now.ToUnixTimeMilliseconds()));
        if (PeerCodec.IsDirectPublication(message) && _topic is { } topic)
            PublishLocally(topic, message);
        return message;
    }
}
