namespace KvStore.Core.Replication.Lifecycle;

// One pure function decides whether a replica gives up its data, and what it keeps. Its callers report a Finding, and
// Registrar carries out the plan. The tests pin its decisions in a table (discards.txt).
//
// A replica may give up its data if:
// * an operator has chosen the peers that would survive it;
// * they have everything that it has;
// * enough of them are intact voters, with all its commits;
// * the data is unreadable, and all voters are present to supply it;
// * its database is an accident beside theirs, or nobody serves it any more; or
// * it is a part of a load, and the folder has a complete keyspace.
//
// Otherwise it keeps the data, and asks an operator. Time is never evidence. After a fork of consensus, each side has
// commits that the other lacks, so the answer is always to ask. Until the operator answers, the two sides exchange no
// data and no votes, and Disputes describes both. Nothing of a dispute is stored, because a restart finds it again.
//
// Whatever the plan keeps, the data folder also keeps the old keyspace until the new one is complete (LoadRollback).

/// <summary>The only rule by which a replica gives up data.</summary>
public static class DiscardRule
{
    /// <summary>Whether a finding lets a replica give up its data, and why.</summary>
    public static DiscardVerdict Decide(Finding finding) => finding switch
    {
        Finding.ForgottenByCommand or Finding.DroppedFromRegistry or Finding.Overruled => DiscardVerdict.Chosen,
        Finding.OtherDatabase { IsChosen: true } or Finding.Damage { IsAccepted: true } => DiscardVerdict.Chosen,
        Finding.ForgottenByVote => DiscardVerdict.Outvoted,
        Finding.OtherDatabase { IsUnwritten: true } => DiscardVerdict.Covered,
        Finding.OtherDatabase { IsAccidental: true } or Finding.OtherDatabase { HasNoDonor: true } =>
            DiscardVerdict.Superseded,
        Finding.MissedDeletions(var survivors) => Judge(survivors),
        Finding.Damage(var survivors, _) => Judge(survivors),
        Finding.InterruptedLoad => DiscardVerdict.RolledBack,
        Finding.OtherDatabase => DiscardVerdict.Keep,
    };

    /// <summary>Whether the verdict is anything but to keep the data.</summary>
    public static bool Allows(Finding finding) => Decide(finding) != DiscardVerdict.Keep;

    /// <summary>The plan for any finding but damage, whose repair keeps the files and the identity.</summary>
    internal static DiscardPlan Plan(Finding finding, Holdings own)
    {
        if (!Allows(finding))
            return new DiscardPlan.Keep();
        // The load of another database would destroy the last copy of this one.
        if (finding is Finding.OtherDatabase && own.CanRollBack)
            return new DiscardPlan.RollBack();
        // With held writes, the voters have forgotten it, and forgetting it here too would give up its vote. And a
        // reserved voter may have loaded from it and committed, which only a majority is sure to know.
        var forgetsItself = own is { IsRegistered: true, HoldsWrites: false, HasReservedVotes: false };
        return new DiscardPlan.Rebuild(CauseOf(finding), RemainderOf(own), forgetsItself);
    }

    private static DiscardVerdict Judge(Survivors survivors) => survivors switch
    {
        { HaveAllWrites: true } => DiscardVerdict.Covered,
        { AreEnough: true, HaveAllCommits: true } => DiscardVerdict.Outvoted,
        { CanPool: true } => DiscardVerdict.Pooled,
        _ => DiscardVerdict.Keep,
    };

    private static Remainder RemainderOf(Holdings own) => own switch
    {
        { Keyspace: KeyspaceState.Settled } => Remainder.Nothing,
        { HoldsWrites: true } => Remainder.HeldWrites,
        // An incomplete keyspace has no writes of its own.
        { IsForgottenByVote: true, Keyspace: not KeyspaceState.Complete } => Remainder.HeldWrites,
        { CanBackUp: true } => Remainder.Backup,
        _ => Remainder.Nothing,
    };

    private static DiscardCause CauseOf(Finding finding) => finding switch
    {
        Finding.ForgottenByVote or Finding.ForgottenByCommand or Finding.DroppedFromRegistry => DiscardCause.Forgotten,
        Finding.Overruled { IsFork: true } => DiscardCause.Forked,
        Finding.Overruled or Finding.MissedDeletions => DiscardCause.Outdated,
        Finding.OtherDatabase => DiscardCause.OtherDatabase,
        Finding.InterruptedLoad => DiscardCause.InterruptedLoad,
        Finding.Damage => throw new ArgumentException("A damaged folder is repaired, not rebuilt.", nameof(finding)),
    };
}
