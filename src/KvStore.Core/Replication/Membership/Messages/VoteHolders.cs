namespace KvStore.Core.Replication.Messages;

/// <summary>
/// The rules for the registry's entries that share a <see cref="RegisteredReplica.VoterId"/>: the successive
/// identities of a voter that was forgotten and has returned.
/// </summary>
internal static class VoteHolders
{
    /// <summary>The last identity of each current or former voter, ordered by voter.</summary>
    public static RegisteredReplica[] Of(IEnumerable<RegisteredReplica> entries) =>
    [
        .. entries.Where(static e => e.VoteChanges > 0)
            .GroupBy(static e => e.VoterId)
            .OrderBy(static voter => voter.Key)
            .Select(static voter => voter.MaxBy(static e => (!e.Forgotten, e.Clock, e.ReplicaId))!),
    ];

    /// <summary>Applies a change of one identity's vote to all, since its author may not have known the last.</summary>
    public static List<RegisteredReplica> Reconcile(IEnumerable<RegisteredReplica> entries)
    {
        var reconciled = new List<RegisteredReplica>();
        foreach (var voter in entries.GroupBy(static e => e.VoterId))
        {
            var changes = voter.Max(static e => e.VoteChanges);
            var isGone = voter.Any(static e => e.IsGone);
            reconciled.AddRange(voter.Select(e => e with
            {
                VoteChanges = changes,
                Forgotten = e.Forgotten || isGone,
                KeepsVote = e.KeepsVote && !isGone,
            }));
        }
        return reconciled;
    }
}
