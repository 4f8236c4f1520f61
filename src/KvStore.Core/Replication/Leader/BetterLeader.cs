namespace KvStore.Core.Replication.Leader;

/// <summary>
/// Decides when a leader hands over to a follower that reaches more nodes. Each move raises the leader's coverage, so
/// the moves end while the links stay as they are. Links that keep changing are damped, as route flaps are.
/// </summary>
internal sealed class BetterLeader(ReplicaContext context, Connectivity links)
{
    /// <summary>A leader forgets its moves once no follower has been better for this long.</summary>
    private const long MemoryMs = 60_000;

    // The status intervals that a leader waits, by its earlier moves. Nodes notice a failure up to one interval apart.
    private static readonly int[] Patience = [2, 4, 16, 64];

    // It falls at half the speed, so that a lossy link to the follower does not restart the wait.
    private long _outdoneMs;
    private long _checkedMs;
    private long _lastMs;
    private int _moves;

    /// <summary>This replica has made a new claim.</summary>
    public void Reset(long nowMs) => (_outdoneMs, _checkedMs) = (0, nowMs);

    /// <summary>The follower that is to take over now; null for none.</summary>
    public Peer? Choose(IEnumerable<Peer> followers, long nowMs)
    {
        (var passedMs, _checkedMs) = (nowMs - _checkedMs, nowMs);
        var best = followers.Where(peer => links.Of(peer.Replica)?.Majority > LinkState.Down)
            .OrderBy(static peer => (peer.StartedMs, peer.Replica))
            .MaxBy(CoverageOf);
        if (best is null || (links.Majority > LinkState.Down && CoverageOf(best).CompareTo(links.Coverage.Rank) <= 0))
        {
            _outdoneMs = Math.Max(0, _outdoneMs - (passedMs / 2));
            return null;
        }
        if (nowMs - _lastMs > MemoryMs)
            _moves = 0;
        (_lastMs, _outdoneMs) = (nowMs, _outdoneMs + passedMs);
        // A move that a connected majority waits for is not damped.
        var isDamped = links.HasMajority(context.Identity.Incarnation) && !ServesMore(best);
        if (_outdoneMs < Patience[isDamped ? _moves : 0] * context.Settings.StatusIntervalMs)
            return null;
        if (isDamped)
            _moves = Math.Min(_moves + 1, Patience.Length - 1);
        return best;
    }

    private bool ServesMore(Peer peer) => links.Of(peer.Replica) is { Coverage: var theirs }
        && (theirs.CoreVoters > links.Coverage.CoreVoters || theirs.CoreNodes > links.Coverage.CoreNodes);

    private (int, int, int, int) CoverageOf(Peer peer) => links.Of(peer.Replica)!.Value.Coverage.Rank;
}
