namespace KvStore.Core.Replication.Membership;

/// <summary>Why two replicas of one database exchange no data. It lasts until one of them rebuilds.</summary>
/// <param name="Own">This replica's identity when it was found.</param>
/// <param name="Theirs">The peer's.</param>
/// <param name="ForkNumber">A commit number that they decided differently; 0 if this replica lacks deletions.</param>
internal sealed record Divergence(ReplicaId Own, ReplicaId Theirs, long ForkNumber)
{
    public bool IsFork => ForkNumber > 0;

    /// <summary>This replica has the later decision.</summary>
    public bool IsLater { get; init; }

    /// <summary>The peer's registry, which is not merged across a fork; null until it comes.</summary>
    public ReplicaRegistry? Registry { get; init; }

    /// <summary>An operator has chosen this replica's side.</summary>
    public bool IsKept { get; init; }
}
