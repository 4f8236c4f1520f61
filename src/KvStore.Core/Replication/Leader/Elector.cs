namespace KvStore.Core.Replication.Leader;

// Writes run on one elected replica, as in primary-copy replication. Unlike Raft's, the election needs no majority, so
// each side of a partition has a leader and the store stays available. One leader serves all keys of a group, because
// transactions and scripts may name any of them, and every node applies every write anyway. For the higher levels, the
// same leader also gets a term from a majority (Quorum).
//
// Each status says whom its sender follows, and whether the sender is eligible: it serves, accepts writes, is not
// stopping, and has a time that it trusts and that is close to its peers' (MedianTime). The rules use the states and
// times of PeerHealth. They leave out absent peers, and those that do not answer while a majority does.
//
// 1. Follow a leader for as long as it claims the role. A leader that a majority follows has no rival: a replica that
//    hears of it but cannot reach it waits, much as with Raft's pre-vote.
// 2. Claim the role if nobody does and you are the candidate. That is the successor that the last leader named, or else
//    the oldest of the healthiest eligible replicas. Also claim it if the candidate has not done so within the leader
//    timeout. A leader claims it again after a pause.
// 3. Step down for a claimant with more followers. So a returning node does not take the role back.
// 4. Before the first command, wait until the peers follow, and apply what they had (Takeover).
// 5. Hand the role over when you become ineligible, or a follower has outranked you for the grace time.
// 6. Ignore a lagging peer if a healthy majority does not follow it, and one of them reaches as many voters. A leader
//    that lags itself ignores nobody, because it needs a successor.
//
// Reach.Rank compares replicas first by how many voters they reach, of those in a fully connected majority. It then
// compares how many such nodes of any group they reach, their own health, and the number of their reliable links. The
// clients' load breaks a tie (Demand), unless an operator has chosen the leader. Requests from other groups do not
// count as load, because they need a hop to reach any node.
//
// Commands are not relayed. So a node that no suitable leader reaches is not served above level one, and is not ready.
// Nodes that forward commands give up their requests at a former leader that lags. Other groups prefer the leader that
// a majority follows, and healthy replicas.
//
// With two faulty nodes of five, the three healthy ones can pause for longer than usual, for two reasons. A handover
// travels only from the leader to its successor, so a second election follows if that link drops it. And a link that
// has just returned looks like one that flaps, so a leader that misses a returning node may keep its rank until that
// node's probation ends. The role can also move twice in each cycle of a flapping link: to the healthy node that
// reaches one more voter through it, and back when the link fails. Several such links add up. A hold-down after each
// move would prevent that, but would also delay the moves that a healthy majority is waiting for.

/// <summary>Elects the leader without a quorum. Each replica's view travels in its statuses.</summary>
internal sealed class Elector(
    ReplicaContext context, Peers peers, Causality causality, SyncScheduler scheduler, Connectivity links)
{
    private readonly HealthTracker _health = peers.Health;
    private readonly MedianTime _median = new(context, peers);
    private readonly Takeover _takeover = new(context, peers, causality, scheduler);
    private readonly Hysteresis _outranked = new(context.Times.GraceMs);
    private bool _isChosen;
    private long _claims;
    private long _claimedAtMs = -1;

    // When this replica made its claim, or began to wait for another's.
    private long _sinceMs;

    /// <summary>Set by the owner while the node is stopping or cannot write its log.</summary>
    public bool Declines { get; set; }

    /// <summary>Set while the node is being removed.</summary>
    public bool IsRetiring { get; set; }

    public Demand Demand { get; } = new(context);

    /// <summary>The last follower that this replica has handed over to for its share of the load.</summary>
    public LoadMove? LastLoadMove { get; private set; }

    public LeaderView View => context.Leader;

    public bool IsClaiming => View.Leader == Self && View.Term > 0;

    /// <summary>True if commands may run here now. After a pause, the followers may have moved on.</summary>
    public bool IsLeading => View.IsActive && context.Stage.IsServing && !HasPaused;

    /// <summary>The peer that this replica follows; null if it leads or waits for a leader.</summary>
    public Peer? Followed => View.Term > 0 ? peers.Find(View.Leader) : null;

    /// <summary>True if this replica's time is too far from the median of at least three.</summary>
    public bool IsTimeOff => _median.IsOwnOff && Live.Skip(1).Any();

    /// <summary>The majority's leader while this replica cannot reach it, and since when; otherwise null.</summary>
    public (IncarnationId Leader, long SinceMs)? OutOfReach { get; private set; }

    private IncarnationId Self => context.Identity.Incarnation;

    private long RunningMs => context.RunningMs;

    private bool HasPaused => context.HasPaused && peers.HasMembers;

    private bool IsEligible =>
        context.Stage.IsServing && !Declines && peers.Guard.Refusal is null && scheduler.ClockFault is null
        && !IsRetiring && !_median.IsOwnOff;

    private IEnumerable<Peer> Live => peers.All.Where(IsReached);

    /// <summary>Applies the rules that depend on time, and then the others.</summary>
    /// <param name="hasPaused">Whether this is the first tick after a pause.</param>
    public void Tick(bool hasPaused)
    {
        if (hasPaused && peers.HasMembers && IsClaiming)
            Claim();
        links.Tick();
        // The verdict holds for a while, or crossed statuses could keep reversing it.
        foreach (var peer in peers.All.Where(IsDispensable))
            peer.IgnoredUntilMs = RunningMs + context.Settings.StatusIntervalMs;
        Demand.Tick();
        _isChosen &= IsEligible;
        // Only another leader clears the verdict, or each failed handover would cost the grace time again.
        if (IsClaiming)
            YieldToBetter();
        else if (View.Term > 0)
            _outranked.Reset();
        Update();
    }

    /// <summary>Takes in a peer's status, after the rest of the replica has.</summary>
    public void OnStatus(ReplicaStatus status)
    {
        if (peers.Find(status.Replica) is not { } peer)
            return;
        _median.Hear(peer, RunningMs);
        if (status.Leader.Sequence >= peer.Leader.Sequence)
            peer.Leader = status.Leader;
        if (IsClaiming && !View.IsActive && status.Leader.Leader == Self && status.Leader.Term == View.Term)
            _takeover.OnFollowed(status);
        Update();
    }

    /// <summary>An operator has chosen a successor. The leader hands over if that is live and eligible.</summary>
    public void HandOver(IncarnationId successor)
    {
        _health.Forgive(successor);
        _isChosen = successor == Self;
        if (IsClaiming && IsCandidate(peers.Find(successor)))
            Follow(successor, term: 0);
    }

    /// <summary>Applies the rules to what is known now.</summary>
    public void Update()
    {
        _median.Update(Live);
        var chosen = ChosenByOthers();
        OutOfReach = chosen is { } id && !IsReached(peers.Find(id)) ? (id, OutOfReach?.SinceMs ?? RunningMs) : null;
        if (!context.Stage.IsServing || OutOfReach is not null)
            Follow(IncarnationId.None, term: 0);
        else if (chosen is { } leader)
            Follow(leader, peers.Find(leader)!.Leader.Term);
        else if (!IsClaiming)
            FindLeader();
        if (IsClaiming)
            Lead();
        Report(View with { IsEligible = IsEligible });
        CorruptStateException.ThrowUnless(
            !View.IsActive || (IsClaiming && context.Stage.IsServing),
            "This replica leads, although it does not serve or has not claimed the role.");
        CorruptStateException.ThrowUnless(
            View.Term == 0 || IsClaiming || (peers.IsLive(Followed) && Claims(Followed!)),
            "This replica follows a peer that is not alive or does not claim the role.");
    }

    // A healthy majority does without a lagging peer that it does not need. Over a lossy link, a leader may never learn
    // that it should hand over, and would win a follower back with each message that gets through.
    private bool IsDispensable(Peer peer)
    {
        // A leader that lags is no part of a healthy majority, and the peer may be its only successor.
        if (peer.Health.State == HealthState.Healthy || (IsClaiming && _health.Own == HealthState.Lagging))
            return false;
        var others = Live.Where(p => p.Health.State == HealthState.Healthy && p.Leader.Leader != peer.Replica).ToList();
        var served = links.Of(peer.Replica)?.Coverage.CoreVoters ?? 0;
        return _health.AreMajority(others.Select(static other => other.Replica))
            && ((IsEligible && links.Own.Coverage.CoreVoters >= served)
                || others.Exists(p => p.Leader.IsEligible && links.Of(p.Replica)?.Coverage.CoreVoters >= served));
    }

    // Each move raises the leader's rank, so the moves end while the links stay as they are.
    private void YieldToBetter()
    {
        var best = Live.Where(peer => peer.Leader.Leader == Self && IsCandidate(peer) && !peers.IsForgotten(peer))
            .Where(peer => links.Of(peer.Replica)?.Outranks(links.Own) == true)
            .OrderBy(static peer => (peer.StartedMs, peer.Replica))
            .MaxBy(peer => links.Of(peer.Replica)!.Value.Rank);
        if (best is null)
            _outranked.Drain(context.TickMs, context.Times.PatienceMs);
        else
            _outranked.Fill(context.TickMs + (_health.IsBusy ? 0 : context.PausedMs));
        if (best is not null && _outranked.IsOn)
            Follow(best.Replica, term: 0);
        else if (best is null && !_isChosen)
            YieldToClients();
    }

    // The load only breaks a tie of ranks. A node without a vote is often distant, and would slow commits down.
    private void YieldToClients()
    {
        if (Demand.Favourite is not { } node || peers.Find(node) is not { } peer
            || !IsCandidate(peer) || peers.IsForgotten(peer) || peer.Leader.Leader != Self || !_health.Votes(node)
            || peer.Health.State != HealthState.Healthy || links.Of(node)?.Rank != links.Own.Rank)
            return;
        LastLoadMove = new(peer.Name, Demand.Percent);
        Follow(node, term: 0);
    }

    // The leader that a majority follows without this replica. Hearsay counts only for one that is out of reach.
    private IncarnationId? ChosenByOthers()
    {
        if (links.MajorityLeader != IncarnationId.None)
            return null;
        IncarnationId? hearsay = null;
        foreach (var peer in Live.Where(MayFollow))
        {
            var leader = peer.Leader.Leader;
            if (peer.Leader.Term == 0 || leader == Self || links.Of(peer.Replica)?.MajorityLeader != leader)
                continue;
            if (leader == peer.Replica)
                return leader;
            if (!IsReached(peers.Find(leader)))
                hearsay = leader;
        }
        return hearsay;
    }

    private void FindLeader()
    {
        var current = peers.Find(View.Leader);
        if ((MayFollow(current) && Claims(current!) ? current : BestClaimant()) is { } claimant)
        {
            Follow(claimant.Replica, claimant.Leader.Term);
            return;
        }
        // A leader that has stepped down names its successor.
        var named = View.Term > 0 && IsReached(current) ? current!.Leader : View;
        // Two claimants may each step down for the other. Neither is then the other's successor.
        var isNamed = named.Leader == Self ? named.Term == 0 : MayClaim(peers.Find(named.Leader));
        var next = isNamed ? named.Leader : Oldest();
        // The candidate may still hear a leader that this replica cannot. Its own wait ends first, or all would claim
        // the role at once, and step down for each other.
        var patienceMs = next == Self ? context.Times.GraceMs : context.Times.TimeoutMs;
        var isOverdue = View.Term == 0 && View.Leader != IncarnationId.None && RunningMs - _sinceMs >= patienceMs;
        // A rival would take followers from a successor that is out of reach.
        var isDue = next == Self && ((isNamed && View.Term > 0) || !Live.Where(MayFollow).Any(HasOtherCandidate));
        // At most one claim for each tick, so that crossed statuses cannot keep each other going.
        if ((isDue || isOverdue) && _claimedAtMs != RunningMs)
            Claim();
        else
            Follow(next, term: 0);
    }

    private bool HasOtherCandidate(Peer peer) =>
        links.Of(peer.Replica)?.State > HealthState.Absent && peer.Leader.Leader is var other
        && other != IncarnationId.None && other != Self && !MayFollow(peers.Find(other));

    private void Lead()
    {
        if (BestClaimant() is { } rival && RankOf(rival).CompareTo(RankOf(Self, View, context.StartedMs)) > 0)
            Follow(rival.Replica, rival.Leader.Term);
        else if (!IsEligible && Oldest() is var successor && IsCandidate(peers.Find(successor)) && IsSettled)
            Follow(successor, term: 0);
        else if (!View.IsActive)
            CatchUp();
    }

    // A replica that claimed the role because its candidate did not must not hand it straight back.
    private bool IsSettled => Live.Any(peer => peer.Leader.Leader == Self);

    private void CatchUp()
    {
        var waitedMs = RunningMs - _sinceMs;
        var isDone = _takeover.Advance([.. Live], waitedMs, out var ahead);
        // Far behind, it would lose increments by starting and block commands by waiting.
        if (waitedMs >= context.Times.PatienceMs && ahead.Find(IsCandidate) is { } successor)
            Follow(successor.Replica, term: 0);
        else if (isDone)
            Report(View with { IsActive = true });
    }

    // A late peer is left out only if a majority answers in time, so a slow network keeps its leader.
    private bool IsReached(Peer? peer) =>
        peers.IsLive(peer) && (peer!.Health.Answers || !_health.MajorityAnswers);

    private bool MayFollow(Peer? peer) =>
        IsReached(peer) && (peer!.Health.State == HealthState.Healthy || RunningMs >= peer.IgnoredUntilMs);

    private void Claim()
    {
        _takeover.Begin();
        _sinceMs = _claimedAtMs = RunningMs;
        Report(View with { Leader = Self, Term = ++_claims, IsActive = false });
    }

    private void Follow(IncarnationId leader, long term)
    {
        if (View.Term > 0 || View.Leader == IncarnationId.None)
            _sinceMs = RunningMs;
        Report(View with { Leader = leader, Term = term, IsActive = false });
    }

    private void Report(LeaderView view)
    {
        if (view.Leader != View.Leader)
            Followed?.LeftAtMs = context.ElapsedMs;
        if (view != View)
            context.Leader = view with { Sequence = View.Sequence + 1 };
    }

    private bool IsCandidate(Peer? peer) => MayFollow(peer) && peer!.Leader.IsEligible;

    // Two candidates may each have found the other better connected for a moment.
    private bool MayClaim(Peer? peer) => IsCandidate(peer) && (peer!.Leader.Term > 0 || peer.Leader.Leader != Self);

    // If nobody is eligible, the oldest with the right time leads anyway, so that commands get an answer.
    private IncarnationId Oldest() => Live.Where(MayFollow)
        .Select(p => (Unfitness(p.Leader.IsEligible, _median.IsOff(p)), Isolation(p), p.StartedMs, Id: p.Replica))
        .Append((Unfitness(IsEligible, _median.IsOwnOff), Isolation(peer: null), context.StartedMs, Id: Self))
        .Min().Id;

    // A peer that has not reported counts as this replica's equal.
    private int Isolation(Peer? peer) => -(int)(links.Of(peer?.Replica ?? Self)?.State ?? _health.Own);

    private static int Unfitness(bool isEligible, bool isTimeOff) => isEligible ? 0 : isTimeOff ? 2 : 1;

    private Peer? BestClaimant() => Live.Where(Claims).Where(MayFollow).MaxBy(RankOf);

    private (bool, int, bool, long, IncarnationId) RankOf(Peer peer) =>
        RankOf(peer.Replica, peer.Leader, peer.StartedMs);

    private (bool, int, bool, long, IncarnationId) RankOf(IncarnationId claimant, LeaderView view, long startedMs) =>
        (links.HasMajority(claimant), FollowersOf(claimant), view.IsActive, -startedMs, claimant);

    // A claimant's own count is used only while its link is up: reports from before a partition may arrive late.
    private int FollowersOf(IncarnationId claimant) => Math.Max(
        Live.Count(p => p.Replica != claimant && p.Leader.Leader == claimant), links.Of(claimant)?.Followers ?? 0);

    private static bool Claims(Peer peer) => peer.Leader.Leader == peer.Replica && peer.Leader.Term > 0;
}
