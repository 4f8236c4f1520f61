using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Replication.Consistency;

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
        var old = from.Current.Where(static e => e.Votes).Select(static e => e.ReplicaId).ToHashSet();
        var changed = to.Entries
            .Where(e => from.Find(e.ReplicaId) is var before
                && before is not { Forgotten: true }
                && e.VoteChanges != (before?.VoteChanges ?? 0))
            .Select(static e => e.ReplicaId)
            .ToHashSet();
        // The worst set has every changed replica that is not synced, and none that is.
        var synced = old.Except(changed).Count(isSynced);
        var missing = old.Union(changed).Count(id => !isSynced(id));
        return 2 * old.Count(isSynced) > old.Count && synced >= missing;
    }
}
