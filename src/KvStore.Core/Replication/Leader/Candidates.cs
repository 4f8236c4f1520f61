using System.Diagnostics.CodeAnalysis;

namespace KvStore.Core.Replication.Leader;

/// <summary>
/// Tells the election which peers take part in it, and which of them should lead. It changes no role; the head of
/// Elector.cs has the rules.
/// </summary>
internal sealed class Candidates(
    ReplicaContext context, Peers peers, Connectivity links, MedianTime median, Boundaries boundaries)
{
    private readonly HealthTracker _health = peers.Health;

    // The lagging peers that the election does not follow, until a running time. Bounded by the peers.
    private readonly Dictionary<Peer, long> _ignoredUntilMs = [];

    /// <summary>The peers that take part.</summary>
    public IEnumerable<Peer> Reached => peers.All.Where(IsReached);

    /// <summary>Those of them that are not ignored.</summary>
    public IEnumerable<Peer> Followable => Reached.Where(MayFollow);

    private IncarnationId Self => context.Identity.Incarnation;

    public static bool Claims(Peer peer) => peer.Leader.IsClaimOf(peer.Replica);

    /// <summary>A late peer is left out only if a majority is in time, so a slow network keeps its leader.</summary>
    public bool IsReached([NotNullWhen(true)] Peer? peer)
    {
        if (!peers.IsLive(peer))
            return false;
        return peer!.Health.Answers || !_health.MajorityAnswers;
    }

    /// <summary>A peer with a boundary is about to become another incarnation, unless it lifts the boundary.</summary>
    public bool MayFollow([NotNullWhen(true)] Peer? peer) =>
        IsReached(peer) && !boundaries.IsRecorded(peer.Replica) && !IsIgnored(peer);

    public bool MayLead([NotNullWhen(true)] Peer? peer) => MayFollow(peer) && peer.Leader.IsEligible;

    /// <summary>Whether a peer has this replica as its leader, or as its candidate.</summary>
    public bool LooksToSelf(Peer peer) => peer.Leader.Leader == Self;

    /// <summary>Ignores the lagging peers that a healthy majority can do without (rule 6).</summary>
    /// <param name="isEligible">Whether this replica could lead that majority.</param>
    public void IgnoreDispensable(bool isEligible)
    {
        foreach (var (peer, untilMs) in _ignoredUntilMs)
        {
            if (context.RunningMs >= untilMs)
                _ignoredUntilMs.Remove(peer);
        }
        // The verdict holds for a while, or crossed statuses could keep reversing it.
        foreach (var peer in peers.All.Where(peer => IsDispensable(peer, isEligible)))
            _ignoredUntilMs[peer] = context.RunningMs + context.Settings.StatusIntervalMs;
    }

    /// <summary>The leader that a majority follows without this replica; null if there is none (rule 1).</summary>
    public IncarnationId? ChosenByOthers()
    {
        if (links.MajorityLeader != IncarnationId.None)
            return null;
        IncarnationId? hearsay = null;
        foreach (var peer in Followable.Where(ReportsMajority))
        {
            var leader = peer.Leader.Leader;
            if (leader == peer.Replica)
                return leader;
            // A leader within reach must say so itself.
            if (!IsReached(peers.Find(leader)))
                hearsay = leader;
        }
        return hearsay;
    }

    /// <summary>The oldest of the fittest replicas. If nobody is eligible, one leads anyway, to answer.</summary>
    /// <param name="isEligible">Whether this replica is.</param>
    public IncarnationId Oldest(bool isEligible) => Followable
        .Select(p => (Unfitness(p.Leader.IsEligible, median.IsOff(p)), Isolation(p.Replica), p.StartedMs, p.Replica))
        .Append((Unfitness(isEligible, median.IsOwnOff), Isolation(Self), context.StartedMs, Replica: Self))
        .Min().Replica;

    /// <summary>The best of the peers that claim the role; null if none does.</summary>
    public Peer? BestClaimant() => Followable.Where(Claims).MaxBy(RankOf);

    /// <summary>Whether this replica's claim must yield to a peer's (rule 3).</summary>
    public bool HasBetterClaim(Peer rival) =>
        RankOf(rival).CompareTo(RankOf(Self, context.Leader, context.StartedMs)) > 0;

    /// <summary>Whether a connected peer expects a leader that this replica cannot follow.</summary>
    public bool ExpectsOtherLeader(Peer peer)
    {
        if (LooksToSelf(peer))
            return false;
        var expected = peer.Leader.Leader;
        if (expected == IncarnationId.None)
            return false;
        var isConnected = links.Of(peer.Replica)?.State > HealthState.Absent;
        return isConnected && !MayFollow(peers.Find(expected));
    }

    private static int Unfitness(bool isEligible, bool isTimeOff) => (isEligible, isTimeOff) switch
    {
        (true, _) => 0,
        (false, false) => 1,
        (false, true) => 2,
    };

    private bool IsIgnored(Peer peer) =>
        peer.Health.State != HealthState.Healthy && context.RunningMs < _ignoredUntilMs.GetValueOrDefault(peer);

    // Over a lossy link, a leader may never learn that it should hand over, and would win a follower back with each
    // message that gets through.
    private bool IsDispensable(Peer peer, bool isEligible)
    {
        if (peer.Health.State == HealthState.Healthy)
            return false;
        // A leader that lags is no part of a healthy majority, and the peer may be its only successor.
        var isClaiming = context.Leader.IsClaimOf(Self);
        if (isClaiming && _health.Own == HealthState.Lagging)
            return false;
        var others = Reached.Where(static other => other.Health.State == HealthState.Healthy)
            .Where(other => other.Leader.Leader != peer.Replica).ToList();
        if (!_health.AreMajority(others.Select(static other => other.Replica)))
            return false;
        // One of that majority must be able to lead as many voters as the peer.
        var served = links.Of(peer.Replica)?.Coverage.CoreVoters ?? 0;
        if (isEligible && links.Own.Coverage.CoreVoters >= served)
            return true;
        return others.Where(static other => other.Leader.IsEligible)
            .Any(other => links.Of(other.Replica)?.Coverage.CoreVoters >= served);
    }

    // Whether a peer reports that a majority follows its leader, and that leader is not this replica.
    private bool ReportsMajority(Peer peer)
    {
        if (LooksToSelf(peer))
            return false;
        // A peer that only awaits a candidate has no leader yet.
        if (peer.Leader.Claim == 0)
            return false;
        return links.Of(peer.Replica)?.MajorityLeader == peer.Leader.Leader;
    }

    // A peer that has not reported counts as this replica's equal.
    private int Isolation(IncarnationId replica) => -(int)(links.Of(replica)?.State ?? _health.Own);

    private (bool, int, bool, long, IncarnationId) RankOf(Peer peer) =>
        RankOf(peer.Replica, peer.Leader, peer.StartedMs);

    private (bool, int, bool, long, IncarnationId) RankOf(IncarnationId claimant, LeaderView view, long startedMs) =>
        (links.HasMajority(claimant), FollowersOf(claimant), view.IsActive, -startedMs, claimant);

    // A claimant's own count is used only while its link is up: reports from before a partition may arrive late.
    private int FollowersOf(IncarnationId claimant)
    {
        var seen = Reached.Count(peer => peer.Replica != claimant && peer.Leader.Leader == claimant);
        return Math.Max(seen, links.Of(claimant)?.Followers ?? 0);
    }
}
