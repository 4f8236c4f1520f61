namespace KvStore.Core.Replication.Leader;

/// <content>
/// Proposes and records the boundary of a leader that was lost before the first term, as the head of
/// Boundaries.Protocol20.cs describes.
/// </content>
internal sealed partial class Handover
{
    private Boundaries Boundaries => stream.Origins.Boundaries;

    private List<Boundary> Proposals => Boundaries.Proposals;

    // Takes the proposals of the claimant that this replica follows. Its next status answers them.
    private void AnswerProtocol20Proposals(Peer leader)
    {
        Adopt(leader);
        if (!leader.Leader.IsActive)
            ProposeForLostClaimants();
        // Their claimant has stepped down.
        if (leader.Leader.IsActive && leader.Status!.Leader.IsActive)
            Proposals.ForEach(Boundaries.Lift);
    }

    // Collects the answers and fetches the writes. True once no proposal is open.
    private bool AdvanceProtocol20Proposals(List<Peer> live, bool isWaitOver)
    {
        foreach (var lost in _leaders.Where(leader => isWaitOver || !live.Contains(leader)))
            Propose(lost, live);
        live.ForEach(Adopt);
        // A replica that has just loaded is a witness a moment before it takes part.
        List<Peer> present = [.. live.Union(peers.All.Where(static peer => peer.IsPresent))];
        var open = Proposals.Where(proposal => MayRecord(proposal.Origin, present) && !IsComplete(proposal)).ToList();
        foreach (var proposal in open)
            stream.Causality.Fetch(new VersionVector([new(proposal.Origin, proposal.End)]));
        return open.Count == 0;
    }

    // Records the proposals that are complete, and lifts the others.
    private void ConcludeProtocol20Proposals(List<Peer> live)
    {
        foreach (var proposal in Proposals)
        {
            if (MayRecord(proposal.Origin, live) && IsComplete(proposal))
                Record(proposal);
            else
                Boundaries.Lift(proposal);
        }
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
