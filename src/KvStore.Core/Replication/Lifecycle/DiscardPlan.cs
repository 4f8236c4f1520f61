namespace KvStore.Core.Replication.Lifecycle;

/// <summary>Whether a replica may give up its data, and why.</summary>
public enum DiscardVerdict
{
    /// <summary>It keeps the data, and asks an operator.</summary>
    Keep,

    /// <summary>The survivors have all of it.</summary>
    Covered,

    /// <summary>The survivors have every commit.</summary>
    Outvoted,

    /// <summary>All voters are present, and put their readable records together before any answers a client.</summary>
    Pooled,

    /// <summary>It belongs to a database that was founded by accident, or that nobody can load any more.</summary>
    Superseded,

    /// <summary>An operator has chosen the survivors.</summary>
    Chosen,

    /// <summary>It is a part of a load, and makes way for the complete keyspace that the load replaced.</summary>
    RolledBack,
}

/// <summary>What a replica's keyspace is when it considers a rebuild.</summary>
internal enum KeyspaceState
{
    /// <summary>It is new, or an earlier rebuild has dealt with it.</summary>
    Settled,

    /// <summary>A part of a load. It counts, because the donor may be gone.</summary>
    Partial,

    /// <summary>It no longer counts as complete, but is in no backup.</summary>
    Unsaved,

    Complete,
}

/// <summary>What a rebuild keeps of the keyspace, once its load is complete.</summary>
internal enum Remainder
{
    /// <summary>There is nothing to keep, or no disk to keep it on.</summary>
    Nothing,

    /// <summary>Only the held writes, if there are any. The peers have the rest.</summary>
    HeldWrites,

    /// <summary>Everything, in a set-aside backup that is written before the load.</summary>
    Backup,
}

/// <summary>The facts about a replica's own data and registration.</summary>
/// <param name="Keyspace">The state of its keyspace.</param>
internal readonly record struct Holdings(KeyspaceState Keyspace)
{
    /// <summary>It has a data folder, and keys or definitions to write into a backup.</summary>
    public bool CanBackUp { get; init; }

    /// <summary>It holds the writes that the majority lacks, for a merge.</summary>
    public bool HoldsWrites { get; init; }

    /// <summary>Its folder has a complete keyspace that a load has replaced.</summary>
    public bool CanRollBack { get; init; }

    /// <summary>The registry says that the voters have forgotten it.</summary>
    public bool IsForgottenByVote { get; init; }

    /// <summary>The registry has it, and has not forgotten it.</summary>
    public bool IsRegistered { get; init; }

    /// <summary>The registry keeps a vote for some forgotten replica.</summary>
    public bool HasReservedVotes { get; init; }
}

/// <summary>What a replica does about a <see cref="Finding"/>.</summary>
internal closed record DiscardPlan
{
    private DiscardPlan()
    {
    }

    /// <summary>It keeps its data, and asks an operator.</summary>
    public sealed record Keep : DiscardPlan;

    /// <summary>It restores its last complete keyspace first, so that the next plan can set that aside.</summary>
    public sealed record RollBack : DiscardPlan;

    /// <summary>It stops serving, takes a new identity, and loads.</summary>
    /// <param name="Cause">The cause, for the operator.</param>
    /// <param name="Remainder">What it keeps.</param>
    /// <param name="ForgetsItself">Whether it removes its old identity from the registry, with its vote.</param>
    public sealed record Rebuild(DiscardCause Cause, Remainder Remainder, bool ForgetsItself) : DiscardPlan;
}
