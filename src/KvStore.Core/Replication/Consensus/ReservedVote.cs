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

    private bool KnowsWhatItAcknowledged =>
        context.Stage is { IsComplete: true, IsRecovering: false } && !registrations.Vote.IsDamaged;

    /// <summary>Logs what this voter has acknowledged, if a peer's registry is about to make it rebuild.</summary>
    public void OnRegistry(ReplicaRegistry theirs)
    {
        var id = context.Identity.ReplicaId;
        if (theirs.Find(id) is not { KeepsVote: true } entry)
            return;
        var isVoter = entry.Votes || registrations.Registry.Find(id) is { Votes: true };
        if (!isVoter || !KnowsWhatItAcknowledged)
            return;
        // A write outside consensus that no peer has is left out: the merge brings it back under another number.
        var available = peers.All
            .Where(peer => peer.Complete && peer.IsHeard && theirs.IsCurrent(peer.Replica))
            .Select(static peer => peer.Vector)
            .Aggregate(VersionVector.Empty, VersionVector.Max);
        // It may have voted for all that it has of the term's stream.
        var voted = context.Term is { Leader: var leader }
            ? new VersionVector([new(leader, causality.Position()[leader])])
            : VersionVector.Empty;
        tail.Suspend(available, voted);
    }

    /// <summary>Returns a registry in which this replica has its vote again; null unless it may take it now.</summary>
    /// <param name="isChangePending">If true, even a dropped vote resumes: the old voters need it to move on.</param>
    public ReplicaRegistry? TryResume(bool isChangePending)
    {
        var (registry, id) = (registrations.Registry, context.Identity.ReplicaId);
        if (tail.Suspended is not { } owed || !context.Stage.IsServing)
            return null;
        // Only a learner can take a vote, and only one that is still reserved for its former identity.
        if (registry.Find(id) is not { VoteChanges: 0, Forgotten: false } self)
            return null;
        if (registry.EverVoted.FirstOrDefault(e => e.ReplicaId == owed.Id) is not { KeepsVote: true } former)
            return null;
        var isVoteNeeded = former.Votes || isChangePending;
        if (!isVoteNeeded || !TryCatchUp(owed, id))
            return null;
        var changes = former.VoteChanges + (former.Votes ? 0 : 1);
        return registry.With(self with { FirstId = former.VoterId, VoteChanges = changes });
    }

    // True once everything that the former identity acknowledged is back, and is synced.
    private bool TryCatchUp(AcknowledgedItem owed, ReplicaId id)
    {
        if (_caughtUp.Written != id)
        {
            if (!causality.Covers(owed.Position))
                return false;
            if (owed.NeedsValues && contents.Keyspace.Missing.Now > 0)
                return false;
            tail.Resume(owed);
            _caughtUp.Written = id;
        }
        return _caughtUp.Claimed == id;
    }
}
