namespace KvStore.Core.Replication.Messages;

/// <summary>
/// A serving replica's answer to a status of another generation: the facts that decide which of the two stays. If it
/// is lost, the next status brings it again.
/// </summary>
public sealed record GenerationClaim(IncarnationId Replica, GenerationStanding Standing) : PeerMessage;

/// <summary>A generation as one of its replicas sees it.</summary>
/// <param name="Generation">See <see cref="ReplicaRegistry.Generation"/>.</param>
/// <param name="FoundedMs">See <see cref="ReplicaRegistry.FoundedMs"/>.</param>
/// <param name="Nodes">The nodes that have a complete copy of it, whether they are running or not.</param>
/// <param name="Voters">Its <see cref="VoterFloor"/>.</param>
/// <param name="IsWritten">Whether a client has ever written to it.</param>
/// <param name="Replaces">The generation that an operator chose to discard in favour of this one; 0 for none.</param>
public readonly record struct GenerationStanding(
    ulong Generation, long FoundedMs, int Nodes, int Voters, bool IsWritten, ulong Replaces)
{
    /// <summary>Whether its voters have committed anything. It is not sent: a peer's status shows it.</summary>
    public bool HasCommits { get; init; }
}
