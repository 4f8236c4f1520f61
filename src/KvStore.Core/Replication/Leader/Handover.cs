namespace KvStore.Core.Replication.Leader;

/// <summary>
/// Proposes and records the boundary of a leader that was lost, as the head of Boundaries.cs describes. A claimant
/// calls <see cref="Advance"/> and <see cref="Conclude"/>; its followers call <see cref="Answer"/>.
/// </summary>
internal sealed class Handover(ReplicaContext context, Peers peers, MutationStream stream)
{
    // The last active leader, and the claimants that this replica has followed since.
    private readonly List<Peer> _leaders = [];
    private long _waitsSinceMs;

    /// <summary>The former leaders that have stepped down in order. They are awaited even if they are late.</summary>
    public IEnumerable<Peer> Resigned => _leaders.Where(leader => peers.IsLive(leader) && !Candidates.Claims(leader));

    private Boundaries Boundaries => stream.Origins.Boundaries;

    private List<Boundary> Proposals => Boundaries.Proposals;

    /// <summary>Takes the proposals of the claimant that this replica follows. Its next status answers them.</summary>
    public void Answer(Peer leader)
    {
        if (leader.Leader.IsActive)
            _leaders.RemoveAll(other => other != leader);
        if (!_leaders.Contains(leader))
            _leaders.Add(leader);
        Adopt(leader);
        if (!leader.Leader.IsActive)
            ProposeForLostClaimants();
        // Their claimant has stepped down.
        if (leader.Leader.IsActive && leader.Status!.Leader.IsActive)
            Proposals.ForEach(Boundaries.Lift);
    }

    /// <summary>This replica claims the role.</summary>
    public void Begin() => _waitsSinceMs = context.RunningMs;

    /// <summary>Collects the answers and fetches the writes. True once there is nothing more to wait for.</summary>
    /// <param name="live">The peers that take part in the election.</param>
    /// <param name="isWaitOver">Whether the claimant has stopped waiting for peers to follow it.</param>
    public bool Advance(List<Peer> live, bool isWaitOver)
    {
        foreach (var lost in _leaders.Where(leader => isWaitOver || !live.Contains(leader)))
            Propose(lost, live);
        live.ForEach(Adopt);
        // A replica that has just loaded is a witness a moment before it takes part.
        List<Peer> present = [.. live.Union(peers.All.Where(static peer => peer.IsPresent))];
        var open = Proposals.Where(proposal => MayRecord(proposal.Origin, present) && !IsComplete(proposal)).ToList();
        foreach (var proposal in open)
            stream.Causality.Fetch(new VersionVector([new(proposal.Origin, proposal.End)]));
        stream.RequestOwnReceipts(live);
        var isReady = open.Count == 0 && !(stream.CopyWait.HasBoundaries && stream.Receipts.AwaitsAnswer);
        // A gap that no replica can fill must not hold commands up.
        return isReady || context.RunningMs - _waitsSinceMs >= context.Times.TimeoutMs;
    }

    /// <summary>Records the proposals that are complete, and lifts the others. The first command may follow.</summary>
    public void Conclude(List<Peer> live)
    {
        foreach (var proposal in Proposals)
        {
            if (MayRecord(proposal.Origin, live) && IsComplete(proposal))
                Record(proposal);
            else
                Boundaries.Lift(proposal);
        }
        _leaders.Clear();
    }

    // This replica may have been their only follower, so the next claimant does not know that they got requests.
    private void ProposeForLostClaimants()
    {
        // They had no term, and so ran none. A claimant that waits for its own would lift each new proposal.
        if (context.UsesTerms)
            return;
        foreach (var lost in _leaders.Where(leader => !leader.Leader.IsActive && !peers.IsLive(leader)))
            Propose(lost, [.. peers.All.Where(peers.IsLive)]);
    }

    private void Propose(Peer lost, List<Peer> live)
    {
        var last = Boundaries.Of(lost.Replica);
        if (context.Term is not null)
            return;
        if (!stream.CopyWait.HasBoundaries || last is { Phase: not BoundaryPhase.Lifted })
            return;
        if (!MayRecord(lost.Replica, live))
            return;
        _waitsSinceMs = context.RunningMs;
        Take(new(lost.Replica, (last?.Round ?? 0) + 1, BoundaryPhase.Proposed, default, context.NowMs));
    }

    private void Adopt(Peer peer)
    {
        foreach (var proposal in peer.Status!.Boundaries.Where(Boundaries.IsProposal))
            Take(proposal);
    }

    private void Take(Boundary proposal)
    {
        var number = Math.Max(proposal.End.Number, stream.Origins.HighestOf(proposal.Origin));
        Boundaries.Merge(proposal with { End = new(number, Clock: 0) });
    }

    private void Record(Boundary proposal)
    {
        var progress = stream.Origins.Of(proposal.Origin);
        Boundaries.Merge(proposal with
        {
            Phase = BoundaryPhase.Recorded,
            End = new(progress.Applied, progress.Clock),
            Witnesses = [context.Identity.Incarnation, .. WitnessesOf(proposal.Origin)],
        });
    }

    // A leader that follows the claim hands over all its writes. A late status of a dead one does not show that.
    private bool MayRecord(IncarnationId origin, List<Peer> live)
    {
        if (origin == context.Identity.Incarnation || live.Exists(peer => peer.Replica == origin && Follows(peer)))
            return false;
        return WitnessesOf(origin).All(witness => live.Exists(peer => peer.Replica == witness));
    }

    private bool IsComplete(Boundary proposal) =>
        stream.Origins.AppliedOf(proposal.Origin) >= proposal.End.Number
        && WitnessesOf(proposal.Origin).All(witness => HasAnswered(peers.Find(witness)!, proposal));

    private bool HasAnswered(Peer witness, Boundary proposal) =>
        Follows(witness)
        && witness.Status!.Boundaries.Any(b => b.Origin == proposal.Origin && b.Round == proposal.Round);

    private bool Follows(Peer peer) => peer.Status!.Leader.Names(context.Identity.Incarnation, context.Leader.Claim);

    // The next process of the lost leader may have registered already.
    private IEnumerable<IncarnationId> WitnessesOf(IncarnationId origin)
    {
        var store = _leaders.Find(leader => leader.Replica == origin)?.ReplicaId;
        return peers.Registrations.OtherCopies.Where(entry => entry.Incarnation != origin && entry.ReplicaId != store)
            .Select(static entry => entry.Incarnation);
    }
}
