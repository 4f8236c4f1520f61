namespace KvStore.Core.Replication.Messages;

/// <summary>
/// The commits with which the sender's latest terms began. They show a fork even if both sides have committed more
/// since. It is sent when two replicas meet, and again until their registries agree; a loss can leave a fork unnoticed.
/// </summary>
public sealed record TermHistory(IncarnationId Replica, OriginMark[] Starts) : PeerMessage
{
    /// <inheritdoc/>
    public override byte SinceProtocol => ProtocolVersion.PeerHealth;
}
