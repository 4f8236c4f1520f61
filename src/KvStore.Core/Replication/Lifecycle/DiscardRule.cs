namespace KvStore.Core.Replication.Lifecycle;

// One pure function decides whether a replica may give up its data. It compares that data with the peers that would
// survive it, and the first row that applies is the verdict:
//
//   Evidence                                                    Verdict
//   An operator has chosen the survivors.                       Set aside, and rebuild.
//   They have everything that the replica has.                  Rebuild.
//   Enough of them are intact voters, with all its commits.     Rebuild, and merge the rest or set it aside.
//   They have an older database, and its own was an accident.   Set aside, and rebuild.
//   It is a part of a load, and its folder has a whole copy.    Set aside, and roll the load back.
//   Anything else.                                              Keep the data, and ask an operator.
//
// The question arises when a replica is forgotten, finds damage, has missed collected tombstones, or meets another
// generation. After a fork of consensus, each side has commits that the other lacks, so the answer is always to ask.
//
// Until the operator answers, the two sides exchange no data and no votes, and Disputes describes both. Nothing of a
// dispute is stored, because a restart finds it again.

/// <summary>Whether a replica may give up its data, and why.</summary>
public enum DiscardVerdict
{
    /// <summary>It keeps the data, and asks an operator.</summary>
    Keep,

    /// <summary>The survivors have all of it.</summary>
    Covered,

    /// <summary>The survivors have every commit. The other writes are merged, or set aside.</summary>
    Outvoted,

    /// <summary>It belongs to a second database that was founded by accident, and is set aside.</summary>
    Superseded,

    /// <summary>An operator has chosen the survivors, so it is set aside.</summary>
    Chosen,

    /// <summary>It is a part of a load, and is set aside for the complete keyspace that the load replaced.</summary>
    RolledBack,
}

/// <summary>A replica's data, compared with that of the peers that would survive it. Unknown facts are false.</summary>
public readonly record struct DiscardEvidence
{
    /// <summary>They have every write that it has, including the intact records after any damage.</summary>
    public bool IsCovered { get; init; }

    /// <summary>They are intact voters of its database, and <see cref="DiscardRule.AreEnough">enough</see>.</summary>
    public bool HasWitnesses { get; init; }

    /// <summary>They have every commit that it is known to have.</summary>
    public bool AreCommitsCovered { get; init; }

    /// <summary>They serve an older database, beside which its own never became established.</summary>
    public bool IsAccidental { get; init; }

    /// <summary>An operator has decided for them.</summary>
    public bool IsChosen { get; init; }

    /// <summary>No peer survives it, but it is incomplete, and its own folder has a complete keyspace.</summary>
    public bool HasOlderCopy { get; init; }
}

/// <summary>The only rule by which a replica gives up data.</summary>
public static class DiscardRule
{
    /// <summary>Decides from the evidence alone. Time is no evidence.</summary>
    public static DiscardVerdict Decide(DiscardEvidence evidence) => evidence switch
    {
        { IsChosen: true } => DiscardVerdict.Chosen,
        { IsCovered: true } => DiscardVerdict.Covered,
        { HasWitnesses: true, AreCommitsCovered: true } => DiscardVerdict.Outvoted,
        { IsAccidental: true } => DiscardVerdict.Superseded,
        { HasOlderCopy: true } => DiscardVerdict.RolledBack,
        _ => DiscardVerdict.Keep,
    };

    /// <summary>Whether every majority of the voters has one of this many witnesses.</summary>
    public static bool AreEnough(int witnesses, int voters) =>
        witnesses > 0 && new Voters(voters).MeetsEveryMajority(witnesses);
}
