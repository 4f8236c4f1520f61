namespace KvStore.Core.Replication.Consensus;

/// <summary>
/// Decides whether a replica has synced with enough others to move from one set of voters to a later one. Changes are
/// merged, not agreed on, so other replicas may have used any set that has some of the changes and not the others.
/// </summary>
internal static class VoterChange
{
    /// <summary>
    /// Whether the synced replicas are a majority of the old voters and at least half of every set from there to the
    /// new voters. Half of a set has a member in each of its majorities.
    /// </summary>
    /// <param name="from">The registry in which this replica last installed an epoch.</param>
    /// <param name="to">The current registry.</param>
    /// <param name="isSynced">Whether this replica has everything that another acknowledged before the change.</param>
    public static bool IsCovered(ReplicaRegistry from, ReplicaRegistry to, Func<ReplicaId, bool> isSynced)
    {
        var earlier = from.EverVoted.ToDictionary(static e => e.VoterId);
        var old = from.EverVoted.Where(static e => e.Votes && !e.IsGone).Select(static e => e.VoterId).ToHashSet();
        var changed = to.EverVoted.Where(HasChanged).Select(static e => e.VoterId).ToHashSet();
        // The worst set has every changed replica that is not synced, and none that is.
        var synced = old.Except(changed).Count(isSynced);
        var missing = old.Union(changed).Count(id => !isSynced(id));
        return new Voters(old.Count).IsMajority(old.Count(isSynced)) && synced >= missing;

        bool HasChanged(RegisteredReplica entry)
        {
            var before = earlier.GetValueOrDefault(entry.VoterId) ?? from.Find(entry.VoterId);
            if (before is null)
                return entry.VoteChanges != 0;
            return !before.IsGone && entry.VoteChanges != before.VoteChanges;
        }
    }
}
