using KvStore.Serving.Sessions;

namespace KvStore.Serving.Views;

/// <summary>What a name that a connection subscribes to stands for. Each kind has names of its own.</summary>
public enum SubscriptionKind
{
    /// <summary>A channel: SUBSCRIBE.</summary>
    Channel,

    /// <summary>All channels that match a pattern: PSUBSCRIBE.</summary>
    Pattern,

    /// <summary>A shard channel: SSUBSCRIBE.</summary>
    ShardChannel,
}

/// <summary>
/// Who has subscribed to what on this node, and the way to all subscribers of the cluster. Called on the store's turn
/// only.
/// </summary>
public interface ISubscriptions
{
    /// <summary>Connections that were closed because they did not keep up with their messages.</summary>
    long CutOff { get; }

    /// <summary>The cost of all messages that this node has published, in bytes.</summary>
    long PublishedBytes { get; }

    /// <summary>
    /// Sends a message to the subscribers of a channel, and of patterns that match it, on all nodes. Returns the
    /// number of subscriptions that it reaches, here and on reachable peers.
    /// </summary>
    /// <param name="isSharded">Whether it is a shard channel, which no pattern matches.</param>
    /// <param name="channel">The channel.</param>
    /// <param name="message">The message.</param>
    long Publish(bool isSharded, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message);

    /// <summary>The number that <see cref="Publish"/> would return.</summary>
    long CountReceivers(bool isSharded, ReadOnlySpan<byte> channel);

    /// <summary>
    /// Subscribes a connection to one more name. False, and nothing changes, when its names take more memory than one
    /// connection may have.
    /// </summary>
    bool Subscribe(ClientSession session, SubscriptionKind kind, ReadOnlySpan<byte> name);

    /// <summary>Takes a name from a connection, which need not have subscribed to it.</summary>
    void Unsubscribe(ClientSession session, SubscriptionKind kind, ReadOnlySpan<byte> name);

    /// <summary>Tells a subscriber its position among the messages from now on, and returns the present one.</summary>
    byte[] BeginPositions(ClientSession session);

    /// <summary>Stops telling it.</summary>
    void EndPositions(ClientSession session);

    /// <summary>Sends a subscriber the messages after a position; false if this node may lack some.</summary>
    bool TryResume(ClientSession session, ReadOnlySpan<byte> position);

    /// <summary>Queues an encoded message for one connection, or closes the connection if its queue is full.</summary>
    void Send(ClientSession session, byte[] message);

    /// <summary>Has a connection told of every command that is executed.</summary>
    void Monitor(ClientSession session);

    /// <summary>Takes all names of all kinds from a connection, and has it monitor no longer.</summary>
    void Leave(ClientSession session);

    /// <summary>What a connection has subscribed to. Not valid after the next change.</summary>
    IReadOnlyCollection<byte[]> NamesOf(ClientSession session, SubscriptionKind kind);

    /// <summary>The names that have subscribers on this node, in no order. Not valid after the next change.</summary>
    IReadOnlyCollection<byte[]> Names(SubscriptionKind kind);

    /// <summary>The names that have subscribers here or on a reachable peer, each once and in no order.</summary>
    IEnumerable<byte[]> NamesInCluster(SubscriptionKind kind);

    /// <summary>How many connections have subscribed to a name, here and on reachable peers.</summary>
    long CountSubscribers(SubscriptionKind kind, ReadOnlySpan<byte> name);

    /// <summary>How many connections of this node have subscribed to a name.</summary>
    int CountLocalSubscribers(SubscriptionKind kind, ReadOnlySpan<byte> name);
}
