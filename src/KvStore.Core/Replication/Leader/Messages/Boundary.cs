namespace KvStore.Core.Replication.Messages;

/// <summary>How far a <see cref="Boundary"/> has come. The byte is part of its format.</summary>
public enum BoundaryPhase : byte
{
    /// <summary>A claimant is finding out where the writes end. Its followers take no later ones.</summary>
    Proposed,

    /// <summary>The successor has gone on from there.</summary>
    Recorded,

    /// <summary>The later writes merge after all, as after a partition.</summary>
    Lifted,
}

/// <summary>"The writes of this lost leader end here." The head of Boundaries.cs has the protocol.</summary>
/// <param name="Origin">The lost leader.</param>
/// <param name="Round">Counts its boundaries, because a leader that has merged may be lost again.</param>
/// <param name="Phase">How far it has come.</param>
/// <param name="End">Its last mutation that counts. Once it is lifted, the last one that merges.</param>
/// <param name="AtMs">When it was proposed, in Unix milliseconds. The oldest boundaries are forgotten first.</param>
public sealed record Boundary(IncarnationId Origin, long Round, BoundaryPhase Phase, OriginMark End, long AtMs)
{
    /// <summary>The processes that have no later mutation, and take none.</summary>
    public IReadOnlyCollection<IncarnationId> Witnesses { get; init; } = [];

    /// <summary>True if a majority had lost power, so that acknowledged writes may lie beyond it.</summary>
    public bool FollowsPowerCut { get; init; }

    /// <summary>Whether it replaces another of the same origin.</summary>
    public bool Outranks(Boundary other) => Rank.CompareTo(other.Rank) > 0;

    private (long, BoundaryPhase, long, ulong, long) Rank => (Round, Phase, End.Number, End.Clock, AtMs);
}
