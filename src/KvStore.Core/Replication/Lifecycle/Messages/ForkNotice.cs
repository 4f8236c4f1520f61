namespace KvStore.Core.Replication.Messages;

/// <summary>
/// Tells a replica that some of its commits were decided again, or that an operator has chosen the sender's history.
/// It answers each status of that replica, so a loss only causes a delay.
/// </summary>
/// <param name="Replica">The sender, named by its data because the receiver may not know its process yet.</param>
/// <param name="Abandoned">The receiver.</param>
/// <param name="Number">A commit number that was decided twice, or <see cref="Choice"/>.</param>
public sealed record ForkNotice(ReplicaId Replica, ReplicaId Abandoned, long Number) : PeerMessage
{
    /// <summary>No commit has this number.</summary>
    public const long Choice = 0;
}
