namespace KvStore.Core.Replication.Consensus;

/// <summary>How far a round has come.</summary>
public enum RoundState : byte
{
    /// <summary>It waits for a majority.</summary>
    Open,

    /// <summary>A majority has acknowledged it, and its entry is applied here.</summary>
    Committed,

    /// <summary>The term has ended first. Another leader may still commit its entry.</summary>
    InDoubt,
}

/// <summary>One question of the leader to the voters, for all commands that ran in one draft.</summary>
public sealed class Round
{
    internal Round(long id, VersionVector position, Mutations? entry) => (Id, Position, Entry) = (id, position, entry);

    /// <summary>How far it has come.</summary>
    public RoundState State { get; internal set; }

    /// <summary>What its commands have written; null for nothing.</summary>
    public Mutations? Entry { get; }

    internal long Id { get; }

    /// <summary>What its commands may have read.</summary>
    internal VersionVector Position { get; }

    /// <summary>The writes out of order that they may have read too.</summary>
    internal VersionVector Beyond { get; init; } = VersionVector.Empty;

    /// <summary>Its position with clocks, if followers read.</summary>
    internal VersionVector? Vector { get; init; }

    /// <summary>When it was first sent, on the replica's monotonic clock.</summary>
    internal long StartedMs { get; init; }

    /// <summary>Is given the entry once it is applied; null for a round that clients did not run.</summary>
    internal Action<Mutations>? OnCommitted { get; init; }
}
