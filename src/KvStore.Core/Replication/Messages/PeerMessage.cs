namespace KvStore.Core.Replication.Messages;

/// <summary>
/// What replicas say to each other. Any of these may be lost, duplicated or overtaken by another; none may be needed
/// for more than speed. A replica is named by its incarnation id.
/// </summary>
public closed record PeerMessage
{
    /// <summary>
    /// The protocol version that a node needs to read this message. Send it only once that version is active.
    /// </summary>
    public virtual byte SinceProtocol => ProtocolVersion.Oldest;
}
