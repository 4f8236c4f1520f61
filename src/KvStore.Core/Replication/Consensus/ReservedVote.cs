namespace KvStore.Core.Replication.Consensus;

/// <summary>
/// Carries a vote through the rebuild of a replica that the voters forgot. The replica keeps its promise, and is the
/// same voter again once everything that it had acknowledged is back on its disk. The voters do not change, so that
/// needs no majority.
/// </summary>
internal sealed class ReservedVote(
    ReplicaContext context, Registrations registrations, Peers peers, Contents contents, Causality causality, Tail tail)
{
    // The identity under which this replica has caught up.
    private readonly SyncedValue<ReplicaId> _caughtUp = context.Durability.Track(ReplicaId.None);

    /// <summary>True while only a sync keeps this replica from taking its vote back.</summary>
    public bool AwaitsSync => _caughtUp.Claimed != _caughtUp.Written;

    /// <summary>Logs what this voter has acknowledged, if a peer's registry is about to make it rebuild.</summary>
    public void OnRegistry(ReplicaRegistry theirs)
    {
        var id = context.Identity.ReplicaId;
        if (theirs.Find(id) is not { KeepsVote: true } entry
            || (!entry.Votes && registrations.Registry.Find(id) is not { Votes: true })
            || !context.Stage.IsComplete
            || context.Stage.IsRecovering
            || registrations.Vote.IsDamaged)
            return;
        // Writes below consensus that no peer has come back by the merge, under other numbers.
        tail.Suspend(peers.All
            .Where(peer => peer.Complete && peer.IsHeard && theirs.IsCurrent(peer.Replica))
            .Select(static peer => peer.Vector)
            .Aggregate(VersionVector.Empty, VersionVector.Max));
    }

    /// <summary>Returns a registry in which this replica has its vote again; null unless it may take it now.</summary>
    /// <param name="isChangePending">If true, even a dropped vote resumes: the old voters need it to move on.</param>
    public ReplicaRegistry? TryResume(bool isChangePending)
    {
        var (registry, id) = (registrations.Registry, context.Identity.ReplicaId);
        if (tail.Suspended is not { } owed
            || !context.Stage.IsServing
            || registry.Find(id) is not { VoteChanges: 0, Forgotten: false } self
            || registry.EverVoted.FirstOrDefault(e => e.ReplicaId == owed.Id) is not { KeepsVote: true } former
            || !(former.Votes || isChangePending))
            return null;
        if (_caughtUp.Written != id)
        {
            if (!causality.Covers(owed.Position) || (owed.NeedsValues && contents.Keyspace.Missing.Now > 0))
                return null;
            tail.Resume(owed);
            _caughtUp.Written = id;
        }
        var changes = former.VoteChanges + (former.Votes ? 0 : 1);
        return _caughtUp.Claimed == id
            ? registry.With(self with { FirstId = former.VoterId, VoteChanges = changes })
            : null;
    }
}
