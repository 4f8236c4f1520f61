namespace KvStore.Node.PubSub;

/// <summary>
/// The store to itself, when the first published message waits for the other nodes: it runs behind whatever is queued
/// by then, so that one message of the cluster carries all. Not lost while the store lives.
/// </summary>
internal sealed record ForwardMessages : INoSerializationVerificationNeeded
{
    public static readonly ForwardMessages Instance = new();
}

/// <summary>
/// The store to itself, when a subscription, script or setting has changed: it sends the changes so far to the peers.
/// Not lost while the store lives.
/// </summary>
internal sealed record FlushLinks : INoSerializationVerificationNeeded
{
    public static readonly FlushLinks Instance = new();
}
