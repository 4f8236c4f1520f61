namespace KvStore.Core.Replication.Messages;

/// <summary>
/// Tells a replica that some of its commits were decided again, so that it sets its data aside. It answers each status
/// of that replica, so a loss only causes a delay.
/// </summary>
/// <param name="Replica">The sender, named by its data because the receiver may not know its process yet.</param>
/// <param name="Abandoned">The replica that has the earlier commits.</param>
/// <param name="Number">A commit number that was decided twice.</param>
public sealed record ForkNotice(ReplicaId Replica, ReplicaId Abandoned, long Number) : PeerMessage
{
    /// <inheritdoc/>
    public override byte SinceProtocol => ProtocolVersion.LastingFaults;
}
