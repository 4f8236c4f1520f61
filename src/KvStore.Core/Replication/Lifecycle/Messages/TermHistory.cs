namespace KvStore.Core.Replication.Messages;

/// <summary>
/// The commits with which the sender's latest terms began. They show a fork even if both sides have committed more
/// since. It is sent when two replicas meet, until their registries agree, and before a sync session. The receiver
/// merges no registry without it, so a loss there only causes a delay.
/// </summary>
public sealed record TermHistory(IncarnationId Replica, OriginMark[] Starts) : PeerMessage;
