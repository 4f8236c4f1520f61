namespace KvStore.Core.Replication.Leader;

/// <content>Rules 1 and 2, for a replica that does not claim the role.</content>
internal sealed partial class Elector
{
    private void FindLeader()
    {
        var current = _peers.Find(View.Leader);
        if (_candidates.MayFollow(current) && Candidates.Claims(current))
            Follow(current);
        else if (_candidates.BestClaimant() is { } claimant)
            Follow(claimant);
        else
            ClaimOrAwait();
    }

    private void ClaimOrAwait()
    {
        var successor = NamedSuccessor();
        var candidate = successor ?? _candidates.Oldest(IsEligible);
        if (ShouldClaim(candidate, isNamed: successor is not null))
            Claim();
        else
            Await(candidate);
    }

    // A leader that has stepped down names its successor. A replica that waits keeps to the one that it has named.
    private IncarnationId? NamedSuccessor()
    {
        var formerLeader = Followed;
        var view = _candidates.IsReached(formerLeader) ? formerLeader.Leader : View;
        if (view.Awaits(Self))
            return Self;
        var peer = _peers.Find(view.Leader);
        if (!_candidates.MayLead(peer))
            return null;
        // Two claimants may each step down for the other. Neither is then the other's successor.
        return peer.Leader.Awaits(Self) ? null : peer.Replica;
    }

    private bool ShouldClaim(IncarnationId candidate, bool isNamed)
    {
        // It claims at most once in a tick, so that crossed statuses cannot keep each other going.
        if (_claimedAtMs == RunningMs)
            return false;
        if (IsOverdue(candidate))
            return true;
        if (candidate != Self)
            return false;
        // Unless the leader has just named it, a claim could take followers from a successor that is out of reach.
        if (isNamed && Role == Role.Following)
            return true;
        return !_candidates.Followable.Any(_candidates.ExpectsOtherLeader);
    }

    // The candidate may still hear a leader that this replica cannot. Its own wait ends first, or all would claim the
    // role at once, and step down for each other.
    private bool IsOverdue(IncarnationId candidate)
    {
        if (!IsAwaitingCandidate)
            return false;
        var patienceMs = candidate == Self ? _context.Times.GraceMs : _context.Times.TimeoutMs;
        return RunningMs - _sinceMs >= patienceMs;
    }
}
