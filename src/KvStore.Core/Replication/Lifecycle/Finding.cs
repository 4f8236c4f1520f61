namespace KvStore.Core.Replication.Lifecycle;

/// <summary>A reason why a replica may be unable to go on with its data, with the facts that it has observed.</summary>
public closed record Finding
{
    private Finding()
    {
    }

    /// <summary>The voters have forgotten it. That is a commit, so their majority has all earlier commits.</summary>
    public sealed record ForgottenByVote : Finding;

    /// <summary>An operator has forgotten it, or a node that has replaced it.</summary>
    public sealed record ForgottenByCommand : Finding;

    /// <summary>It was forgotten so long ago that the registry has dropped its entry.</summary>
    public sealed record DroppedFromRegistry : Finding;

    /// <summary>A peer has collected tombstones that it never applied.</summary>
    public sealed record MissedDeletions(Survivors Survivors) : Finding;

    /// <summary>Its history has diverged from a peer's, and an operator has kept that one.</summary>
    /// <param name="IsFork">True if both have committed; false if this one has missed deletions.</param>
    public sealed record Overruled(bool IsFork) : Finding;

    /// <summary>A peer serves a separately founded database. <see cref="DivergentHistory"/> compares the two.</summary>
    public sealed record OtherDatabase : Finding
    {
        /// <summary>An operator has chosen the other one.</summary>
        public bool IsChosen { get; init; }

        /// <summary>Its own was never written, and the other takes precedence.</summary>
        public bool IsUnwritten { get; init; }

        /// <summary>Its own is younger, and never became established.</summary>
        public bool IsAccidental { get; init; }

        /// <summary>It is still loading its own, which no peer serves any more.</summary>
        public bool HasNoDonor { get; init; }
    }

    /// <summary>Its data folder has unreadable records.</summary>
    /// <param name="Survivors">They count together with the readable records.</param>
    /// <param name="IsAccepted">Whether an operator has accepted the loss.</param>
    public sealed record Damage(Survivors Survivors, bool IsAccepted) : Finding;

    /// <summary>No node can finish its load, and its folder has the complete keyspace from before.</summary>
    public sealed record InterruptedLoad : Finding;
}
