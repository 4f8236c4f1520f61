namespace KvStore.Core.Replication.Lifecycle;

/// <summary>
/// Keeps this replica apart from the peers of its database whose data cannot be merged with its own. That happens
/// after a replica has lost data unnoticed, in two ways:
/// <list type="bullet">
/// <item>A commit number was decided twice (<see cref="ForkFinder"/>). Each side has commits that the other lacks, so
/// they exchange no commits, votes or registries until an operator chooses.</item>
/// <item>A peer has collected tombstones that this replica never applied. Either of the two may be the old copy.</item>
/// </list>
/// </summary>
internal sealed class Divergences
{
    private readonly ReplicaContext _context;
    private readonly Peers _peers;
    private readonly Origins _origins;
    private readonly Registrar _registrar;
    private readonly ForkFinder _forks;
    private readonly RegistryGate _gate;

    public Divergences(
        ReplicaContext context,
        Peers peers,
        Origins origins,
        StatusBoard board,
        SyncReceiver receiver,
        Registrar registrar)
    {
        (_context, _peers, _origins, _registrar) = (context, peers, origins, registrar);
        Terms = new(context, peers, origins, board);
        _forks = new(context, peers, origins, receiver);
        _gate = new(context, peers, _forks, Terms);
    }

    public TermExchange Terms { get; }

    /// <inheritdoc cref="Administration.Forks"/>
    public IReadOnlyList<CommitFork> Forks => _forks.Reported;

    private ReplicaId Self => _context.Identity.ReplicaId;

    private bool ServesWithMajority => _context.Stage.IsServing
        && _peers.Health.AreMajority(_peers.All.Where(_peers.IsLive).Select(static p => p.Replica));

    /// <inheritdoc cref="ForkFinder.Tick"/>
    public void Tick() => _forks.Tick();

    /// <summary>Judges a peer's status. If the peer has diverged, answers it and returns true.</summary>
    public bool Rejects(Peer peer, ReplicaStatus status)
    {
        Terms.OnStatus(peer, status);
        _forks.Judge(peer);
        if (peer.Divergence is not { } divergence)
            return false;
        _forks.Notify(peer);
        if (_gate.MayHearRegistry(peer))
            _registrar.Answer(status);
        if (!divergence.IsFork)
            RebuildIfOutdated(peer);
        return true;
    }

    /// <summary>False for a message that would mix two histories.</summary>
    public bool Admit(PeerMessage message) => message switch
    {
        RegistryUpdate update => _gate.MayMerge(update),
        Mutations mutations => !HasDiverged(mutations.Sender),
        BackfillRequest request => !HasDiverged(request.Replica),
        QuorumMessage vote => !HasDiverged(vote.Replica),
        _ => true,
    };

    /// <summary>Takes the finding that a peer has collected tombstones which this replica never applied.</summary>
    public void OnMissedDeletions(Peer peer)
    {
        _forks.Separate(peer, new(Self, peer.ReplicaId, ForkNumber: 0));
        RebuildIfOutdated(peer);
    }

    public void OnHistory(TermHistory history)
    {
        if (_peers.Find(history.Replica) is not { } peer || _peers.Registry.DivergesFrom(peer.Generation))
            return;
        peer.Terms.OnHistory(history.Starts);
        _forks.Judge(peer);
    }

    public void OnNotice(ForkNotice notice)
    {
        if (notice.Abandoned != Self)
            return;
        if (notice.Number != ForkNotice.Choice)
            _forks.OnNotice(notice);
        else if (_peers.All.FirstOrDefault(p => p.ReplicaId == notice.Replica && p.Divergence?.Own == Self) is { } kept)
            YieldTo(kept, kept.Divergence!);
    }

    /// <inheritdoc cref="ForkFinder.Overrule"/>
    public void Overrule(Peer peer) => _forks.Overrule(peer);

    private bool HasDiverged(IncarnationId sender) => _peers.Find(sender)?.Divergence is not null;

    private void YieldTo(Peer kept, Divergence divergence)
    {
        if (!_gate.TryYieldTo(kept, divergence))
            return;
        _registrar.TryRebuild(
            new Finding.Overruled(divergence.IsFork),
            $"its data had diverged from that of '{kept.Name}', which an operator has kept");
    }

    private void RebuildIfOutdated(Peer peer)
    {
        if (peer.Status is not { Ready: true } status || _peers.IsForgotten(peer))
            return;
        _registrar.TryRebuild(
            new Finding.MissedDeletions(CompareWith(peer, status)),
            $"it lost synced data, and '{peer.Name}' has already collected tombstones based on that data");
    }

    private Survivors CompareWith(Peer peer, ReplicaStatus theirs)
    {
        // Half of the voters suffice only against a replica that knows of its loss.
        var voters = _peers.Registry.VotingNodes + (_peers.Registrations.Vote.IsDamaged ? 0 : 1);
        var survivors = new Survivors(_peers.All.Count(IsWitness), new Voters(voters));
        // After a fork, equal numbers do not mean equal commits.
        if (_forks.Forked.Any() || _forks.HasUnknownTerm(peer))
            return survivors;
        var (own, commits) = (_origins.Vector(), _peers.Registrations.CommitOrigin);
        return survivors with
        {
            // By number, because an old copy closes origins that it has only in part.
            HaveAllWrites = !ServesWithMajority && own.All(o => theirs.Applied[o.Key].Number >= o.Value.Number),
            HaveAllCommits = theirs.Applied[commits].Number >= own[commits].Number,
        };
    }

    private bool IsWitness(Peer peer) =>
        peer is { Divergence.IsFork: false, Status: { Ready: true, Vote.IsDamaged: false } }
        && _peers.Registry.FindCurrent(peer.Replica) is { Votes: true };
}
