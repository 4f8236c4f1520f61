namespace KvStore.Core.Replication.Lifecycle;

// The two sides of a fork exchange no registries until an operator chooses. Each side's voters would enlarge the other
// side's majority, and a replica that hears that the voters forgot it drops its commits. If the losing side has
// forgotten a replica of the kept side, it replaces its registry with the kept one, since a merge would discard both.
//
// A loading replica counts for its donor's side. If that donor is not heard, or a replica is still recovering, one
// side's registry can reach the other. docs/internals/consensus.md has the other limits of this detection.

/// <summary>Decides which registries may cross between replicas whose histories may have diverged.</summary>
internal sealed class RegistryGate(ReplicaContext context, Peers peers, ForkFinder forks, TermExchange terms)
{
    // The peer to which this replica last yielded.
    private IncarnationId _keeper;

    private ReplicaId Self => context.Identity.ReplicaId;

    /// <summary>Whether a diverged peer may be sent this replica's registry.</summary>
    public bool MayHearRegistry(Peer peer) =>
        peer.Divergence is not { IsFork: true, IsKept: false } || !IsOutvoted(peer.ReplicaId, peers.Registry);

    /// <summary>Whether this replica may merge a registry that it has received.</summary>
    public bool MayMerge(RegistryUpdate update)
    {
        if (WouldForgetKeeper(update.Registry))
            return false;
        if (peers.Find(update.Replica) is not { } peer)
            return MayMergeFromUnknown(update.Registry);
        forks.Judge(peer);
        forks.Notify(peer);
        if (update.Registry.Hash != peers.Registry.Hash)
            terms.Send(peer);
        if (peer.Divergence is not { IsFork: true } fork || peers.Registry.DivergesFrom(update.Registry.Generation))
            return MayMergeWithoutFork(peer, update.Registry);
        ForkFinder.NoteRegistry(peer, update.Registry);
        // An operator has chosen this side, so the other one must yield.
        if (fork.IsKept)
            return false;
        if (IsContested(update.Registry))
            return false;
        // Only an operator's decision against this replica crosses a fork.
        return update.Registry.Find(Self) is { Forgotten: true, IsForgottenByVote: false };
    }

    /// <summary>Takes the registry of the side that an operator has kept. False if it is not known yet.</summary>
    public bool TryYieldTo(Peer kept, Divergence divergence)
    {
        // A forgetting is final, so a merge would discard the kept side too.
        if (divergence.Registry is { } theirs && IsContested(theirs))
            peers.Registrations.Replace(theirs);
        else if (MergeWith(kept, divergence) is { } merged)
            peers.Registrations.Set(merged);
        else
            return false;
        _keeper = kept.Replica;
        return true;
    }

    private static bool IsOutvoted(ReplicaId replica, ReplicaRegistry registry) =>
        registry.Find(replica) is { IsForgottenByVote: true };

    // Once this replica is forgotten, it would take those that loaded from it for strangers, unless it knows them.
    private ReplicaRegistry? MergeWith(Peer kept, Divergence divergence)
    {
        var registry = peers.Registry.Merge(divergence.Registry ?? ReplicaRegistry.Empty);
        if (registry.Find(kept.ReplicaId) is not { Forgotten: false })
            return null;
        if (divergence is { IsFork: true, Registry: null } && kept.Status?.Registry != registry.Hash)
            return null;
        return registry;
    }

    // The rest of the side that this replica has left may not have yielded yet.
    private bool WouldForgetKeeper(ReplicaRegistry theirs)
    {
        if (context.Stage.IsComplete)
            return false;
        if (peers.Find(_keeper) is not { Ready: true, IsHeard: true } keeper)
            return false;
        return theirs.Find(keeper.ReplicaId) is { Forgotten: true };
    }

    private bool MayMergeFromUnknown(ReplicaRegistry theirs) =>
        !terms.Awaits(null) && !theirs.Current.Any(e => IsOutvoted(e.ReplicaId, peers.Registry));

    private bool MayMergeWithoutFork(Peer sender, ReplicaRegistry theirs)
    {
        // The sender's terms may still show a fork.
        if (terms.Awaits(sender))
            return false;
        if (MayBridgeFork(sender, theirs))
            return false;
        // This replica would drop commits that an operator may yet choose.
        if (IsOutvoted(Self, theirs) && forks.Forked.Any())
            return false;
        return peers.Registry.Find(sender.ReplicaId) is { Forgotten: false } || !IsContested(theirs);
    }

    // Whether this side has forgotten a replica across the fork that the other registry still counts.
    private bool IsContested(ReplicaRegistry other) =>
        forks.Forked.Any(p => peers.IsForgotten(p) && other.Find(p.ReplicaId) is { Forgotten: false });

    // A loading replica has no history of its own, so it belongs to its donor's side.
    private bool MayBridgeFork(Peer sender, ReplicaRegistry theirs) =>
        context.Stage.IsComplete ? MayLoadFromOtherSide(sender, theirs) : MayDifferFromDonor(sender);

    private bool MayLoadFromOtherSide(Peer sender, ReplicaRegistry theirs)
    {
        if (sender.Complete)
            return false;
        if (FindServing(theirs.Find(sender.ReplicaId)?.Donor) is not { } donor)
            return false;
        if (donor.Divergence is { IsFork: true })
            return true;
        return !peers.Registry.IsCurrent(donor.Replica) && terms.Awaits(donor);
    }

    private bool MayDifferFromDonor(Peer sender)
    {
        if (FindServing(peers.Registrations.Donor) is not { } donor || donor == sender)
            return false;
        var (own, other) = (CommitsOf(donor), CommitsOf(sender));
        if (terms.AreDue(sender, own[^1]))
            return true;
        return ForkFinder.FindLater(own, other) > 0 || ForkFinder.FindLater(other, own) > 0;
    }

    private Peer? FindServing(ReplicaId? replica) =>
        peers.All.FirstOrDefault(p => p.ReplicaId == replica && p is { Ready: true, IsHeard: true });

    private OriginMark[] CommitsOf(Peer peer) =>
        [.. peer.Terms.Starts, peer.Status?.Applied[peers.Registrations.CommitOrigin] ?? default];
}
