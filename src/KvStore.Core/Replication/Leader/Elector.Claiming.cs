namespace KvStore.Core.Replication.Leader;

/// <content>Rules 3 to 5, for a replica that claims the role.</content>
internal sealed partial class Elector
{
    private void Lead()
    {
        if (Role == Role.Leading && _context.NeedsMajority)
            CheckMajority();
        if (_candidates.BestClaimant() is { } rival && _candidates.HasBetterClaim(rival))
            Follow(rival);
        else if (!IsEligible && _succession.FindReplacement() is { } successor)
            Await(successor.Replica);
        else if (Role == Role.TakingOver)
            CatchUp();
    }

    private void CatchUp()
    {
        var waitedMs = RunningMs - _sinceMs;
        List<Peer> live = [.. _candidates.Reached.Union(_handover.Resigned)];
        var hasCaughtUp = _takeover.Advance(live, waitedMs, out var ahead);
        var isDone = _handover.Advance(live, isWaitOver: hasCaughtUp) && hasCaughtUp;
        // Far behind, it would lose increments by starting and block commands by waiting.
        if (waitedMs >= _context.Times.PatienceMs && ahead.Find(_candidates.MayLead) is { } successor)
            Await(successor.Replica);
        else if (isDone || WantsTerm)
            Activate(live);
    }

    // As with Raft's CheckQuorum. The others may have a new leader, so its reads would be stale.
    private void CheckMajority()
    {
        if (!_peers.Health.IsMajorityPresent)
            Claim();
        else if (!HasTerm)
            Report(View with { IsActive = false });
    }

    private void Activate(List<Peer> live)
    {
        if (_context.NeedsMajority && !WantsTerm && !_takeover.HasMajority)
            return;
        _handover.Conclude(live);
        _readyClaim = View.Claim;
        if (HasTerm && (_peers.Health.IsMajorityPresent || !_context.NeedsMajority))
            Report(View with { IsActive = true });
    }
}
