namespace KvStore.Core.Replication.Messages;

/// <summary>A voter agrees to forget silent replicas. It is repeated, so a loss only delays the decision.</summary>
/// <param name="Replica">The voter.</param>
/// <param name="Registry">The hash of the registry under which it votes.</param>
/// <param name="Absent">The replicas.</param>
public sealed record ForgetVote(IncarnationId Replica, ulong Registry, IReadOnlyList<ReplicaId> Absent) : PeerMessage;
