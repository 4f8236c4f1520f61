namespace KvStore.Core.Replication.Membership;

/// <summary>Judges the new replicas in a merged registry by the donors from which they loaded.</summary>
internal sealed class Vouching(ReplicaContext context, Registrations registrations)
{
    /// <summary>
    /// Merges a registry that consensus has decided. A replica that it forgets waits to hear that from a peer, which
    /// then has the entry too.
    /// </summary>
    public void MergeDecided(ReplicaRegistry decided)
    {
        if (!context.Stage.IsComplete || !registrations.IsRegistered)
            return;
        // The registries of two generations never merge.
        if (context.Registry.DivergesFrom(decided.Generation))
            return;
        var merged = context.Registry.Merge(decided);
        if (!IsOutdated(merged) && merged.IsCurrent(context.Identity.Incarnation))
            registrations.Set(WithoutStrangers(merged));
    }

    /// <summary>
    /// A replica that is new here and has loaded from one that was known to be forgotten is forgotten as well. The
    /// marks of the donor would have kept every watermark below what the new one writes, had the donor not been
    /// forgotten; so it may have written below one.
    /// </summary>
    public ReplicaRegistry WithoutStrangers(ReplicaRegistry merged)
    {
        // One that knows no replica yet has agreed to no watermark.
        if (context.Registry.Generation == 0)
            return merged;
        foreach (var entry in merged.Current.Where(e => FindKnownDonor(e, merged) is { Forgotten: true }).ToList())
            merged = merged.Forget(entry.ReplicaId);
        return merged;
    }

    /// <summary>
    /// Whether a replica is registered whose chain of donors leads to none that was known here: so many were forgotten
    /// since that the registry remembers no longer who, and this replica might be one of them.
    /// </summary>
    public bool IsOutdated(ReplicaRegistry merged) =>
        context.Registry.Generation != 0
            && context.Stage.IsComplete
            && merged.Current.Any(e => FindKnownDonor(e, merged) is null);

    /// <summary>Follows the donors back to a replica that was known before; null where none of them was.</summary>
    private RegisteredReplica? FindKnownDonor(RegisteredReplica entry, ReplicaRegistry merged)
    {
        for (var steps = 0; steps <= merged.Entries.Count; steps++)
        {
            if (FindKnown(entry) is { } known)
                return known;
            if (IsSecondFounder(entry, merged))
                return entry with { Forgotten = true };
            if (merged.Find(entry.Donor) is not { } donor)
                return null;
            entry = donor;
        }
        return null;
    }

    /// <summary>This replica's own entry of the same store; null if there is none, or it has another donor.</summary>
    private RegisteredReplica? FindKnown(RegisteredReplica entry) => context.Registry.Find(entry.ReplicaId) switch
    {
        { Forgotten: true } known => known,
        { Complete: true } known => known,
        // A replica that was still loading may have started again from another donor, which must be checked too.
        { } known when known.Donor == entry.Donor => known,
        _ => null,
    };

    // A generation has one founder. A second has loaded none of its data, so no replica discards its own for it.
    private bool IsSecondFounder(RegisteredReplica unknown, ReplicaRegistry merged)
    {
        // In a registry that grew from the first format, any entry may lack a donor.
        if (!merged.NamesDonors)
            return false;
        return unknown.Donor == ReplicaId.None && context.Stage.IsComplete;
    }
}
