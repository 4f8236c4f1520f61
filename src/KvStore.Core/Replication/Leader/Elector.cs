namespace KvStore.Core.Replication.Leader;

/// <summary>
/// Leader election without a quorum, so each side of a partition has a leader. Views travel in the statuses.
/// <list type="bullet">
/// <item>A replica follows its leader for as long as that one is alive and claims the role.</item>
/// <item>If nobody claims it, the successor that the last leader named does, or else the oldest eligible
/// replica.</item>
/// <item>A claimant becomes active once its live peers follow it and it has applied what they have.</item>
/// <item>Of two claimants that hear each other, the one with fewer followers steps down.</item>
/// <item>A leader that a majority follows has no rival among those that hear of it, even if they cannot reach it. It
/// hands over to a follower that reaches more nodes.</item>
/// </list>
/// </summary>
internal sealed class Elector(
    ReplicaContext context,
    Peers peers,
    WriteGuard guard,
    Causality causality,
    SyncScheduler scheduler,
    Connectivity links)
{
    /// <summary>The most that one tick adds to <see cref="RunningMs"/>.</summary>
    private const long MaxTickMs = 200;

    // What each peer had applied when it first followed the current claim.
    private readonly Dictionary<IncarnationId, VersionVector> _targets = [];
    private readonly MedianTime _median = new(context, peers);
    private readonly BetterLeader _better = new(context, links);
    private long _lastTickMs;
    private long _resumedAtMs;
    private long _contentAtMs;
    private long _claims;
    private long _claimedAtMs = -1;

    // When this replica made its claim, or began to wait for another's.
    private long _sinceMs;

    /// <summary>
    /// The time for which this replica has been running. Its own pauses do not count, so after one it blames no peer
    /// for silence.
    /// </summary>
    public long RunningMs { get; private set; }

    /// <summary>Set by the owner while the node is stopping or cannot write its log.</summary>
    public bool Declines { get; set; }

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

    private long TimeoutMs => context.Settings.LeaderTimeoutMs;

    private bool HasPaused => context.ElapsedMs - _lastTickMs > TimeoutMs / 2 && peers.HasMembers;

    private bool IsEligible =>
        context.Stage.IsServing && !Declines && guard.Refusal is null && scheduler.ClockFault is null
        && !_median.IsOwnOff;

    private IEnumerable<Peer> Live => peers.All.Where(IsReached);

    private IEnumerable<Peer> JustStopped => peers.All.Where(peer => peer.HasStopped && !IsSilent(peer));

    /// <summary>Whether a peer serves the same database, and it and this replica hear each other.</summary>
    public bool IsAlive(Peer? peer) =>
        peer is { Ready: true, HasStopped: false } && !IsSilent(peer) && !peers.HasDivergentHistory(peer);

    public void Tick()
    {
        var hasPaused = HasPaused;
        RunningMs += Math.Min(context.ElapsedMs - _lastTickMs, MaxTickMs);
        _lastTickMs = context.ElapsedMs;
        if (hasPaused)
            _resumedAtMs = context.ElapsedMs;
        if (hasPaused && IsClaiming)
            Claim();
        LeaveUnsteadyLeader();
        Update();
    }

    /// <summary>Takes in a peer's status, after the rest of the replica has.</summary>
    public void OnStatus(ReplicaStatus status)
    {
        if (peers.Find(status.Replica) is not { } peer)
            return;
        _median.Hear(peer, RunningMs);
        if (status.Ready)
            links.OnServing(peer.Replica, status.Protocol, isPeer: true);
        // After a long turn, a peer has heard nobody although its network works.
        if (RunningMs - peer.StatusAtMs < TimeoutMs)
            peer.DeafMs += RunningMs - peer.StatusAtMs;
        peer.StatusAtMs = RunningMs;
        if (!status.Unheard.Contains(Self))
            (peer.AliveAtMs, peer.DeafMs) = (RunningMs, 0);
        if (status.Leader.Sequence >= peer.Leader.Sequence)
            peer.Leader = status.Leader;
        if (IsClaiming && !View.IsActive && status.Leader.Leader == Self && status.Leader.Term == View.Term)
            _targets.TryAdd(peer.Replica, status.Applied);
        Update();
    }

    public void OnStillBusy(IncarnationId replica)
    {
        links.OnStillBusy(replica);
        if (peers.Find(replica) is { } peer && peer.DeafMs < TimeoutMs)
            peer.AliveAtMs = RunningMs;
    }

    /// <summary>Hands the role to a live, eligible peer; does nothing unless this replica has it.</summary>
    public void HandOver(IncarnationId successor)
    {
        if (IsClaiming && IsCandidate(peers.Find(successor)))
            Follow(successor, term: 0);
    }

    /// <summary>Applies the rules to what is known now.</summary>
    public void Update()
    {
        links.Update(RunningMs, IsAlive);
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
        links.Report();
        CorruptStateException.ThrowUnless(
            !View.IsActive || (IsClaiming && context.Stage.IsServing),
            "This replica leads, although it does not serve or has not claimed the role.");
        CorruptStateException.ThrowUnless(
            View.Term == 0 || IsClaiming || (IsAlive(Followed) && Claims(Followed!)),
            "This replica follows a peer that is not alive or does not claim the role.");
    }

    // Over a lossy link, a leader may never learn that it should hand over, or its successor that it has.
    private void LeaveUnsteadyLeader()
    {
        var unserved = Live.Where(peer => peer.Link == LinkState.Steady && peer.Leader.Leader != View.Leader);
        if (Followed is null || !IsEligible || !unserved.Any() || !links.AreMajority(unserved.Select(p => p.Replica)))
            _contentAtMs = RunningMs;
        else if (RunningMs - _contentAtMs >= TimeoutMs && Followed.Link == LinkState.Unsteady)
            links.Suspend(View.Leader);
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
        var patienceMs = next == Self ? TimeoutMs - (2 * MaxTickMs) : TimeoutMs;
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
        links.Of(peer.Replica)?.Majority > LinkState.Down && peer.Leader.Leader is var other
        && other != IncarnationId.None && other != Self && !MayFollow(peers.Find(other));

    private void Lead()
    {
        if (BestClaimant() is { } rival && RankOf(rival).CompareTo(RankOf(Self, View, context.StartedMs)) > 0)
            Follow(rival.Replica, rival.Leader.Term);
        else if (!IsEligible && Oldest() is var successor && IsCandidate(peers.Find(successor)) && IsSettled)
            Follow(successor, term: 0);
        else if (_better.Choose(Live.Where(MaySucceed), RunningMs) is { } better)
            Follow(better.Replica, term: 0);
        else if (!View.IsActive)
            CatchUp();
    }

    private bool MaySucceed(Peer peer) =>
        peer.Leader.Leader == Self && IsCandidate(peer) && !links.CountsStopped(peer.Replica, JustStopped)
        && !peers.IsForgotten(peer);

    // A replica that claimed the role because its candidate did not must not hand it straight back.
    private bool IsSettled => Live.Any(peer => peer.Leader.Leader == Self);

    private void CatchUp()
    {
        var waitedMs = RunningMs - _sinceMs;
        var hasMajority = links.AreMajority(_targets.Keys.Where(peer => causality.Covers(_targets[peer])));
        var hasHeardAll = Live.All(peer => _targets.ContainsKey(peer.Replica) || IsLeftBehind(peer.Replica))
            && peers.Members.All(m => !MayBeAlive(m.Value) || peers.All.Any(peer => peer.Member == m.Key))
            && !MayBeCutOff();
        var missing = _targets.Where(t => IsReached(peers.Find(t.Key)) && !causality.Covers(t.Value)).ToList();
        // A peer cannot send what it cannot log, and has acknowledged none of that.
        missing.RemoveAll(t => waitedMs >= TimeoutMs && peers.Find(t.Key)!.Disk is { IsStuck: true });
        foreach (var (holder, target) in missing)
            causality.Fetch(target, holder);
        missing.RemoveAll(t => IsLeftBehind(t.Key));
        // A key that had expired here when its renewal arrived looks absent until a session brings its value.
        var awaitsValues = waitedMs < 2 * TimeoutMs && Live.Any(scheduler.MayFetchMissing);
        // Far behind, it would lose increments by starting and block commands by waiting.
        if (waitedMs >= 2 * TimeoutMs && missing.FindIndex(t => IsCandidate(peers.Find(t.Key))) is >= 0 and var ahead)
            Follow(missing[ahead].Key, term: 0);
        else if ((hasHeardAll || waitedMs >= TimeoutMs)
            && !awaitsValues
            && (missing.Count == 0 || waitedMs >= context.Settings.SilenceMs))
            Report(View with { IsActive = true });

        // A peer that keeps returning with new writes must not hold up a majority, or be handed the role.
        bool IsLeftBehind(IncarnationId peer) => hasMajority && links.IsPoorlyConnected(peer)
            && waitedMs >= PatienceMs(peers.Find(peer)!);
    }

    // A peer that has handed the role over may have acknowledged writes, so there is time to ask for them again.
    private long PatienceMs(Peer peer) =>
        !peer.IsUnreliable ? TimeoutMs : peer.Leader.Leader == Self ? 2 * TimeoutMs / 3 : TimeoutMs / 3;

    // A slow peer is left out only if a majority is faster, so a slow network keeps its leader.
    private bool IsReached(Peer? peer) =>
        IsAlive(peer) && (peer!.Link != LinkState.Down || links.Majority == LinkState.Down);

    // Otherwise a lossy leader wins a follower back with each message that gets through.
    private bool MayFollow(Peer? peer) => IsReached(peer) && !links.IsDispensable(peer!.Replica);

    private bool IsSilent(Peer peer) => RunningMs - peer.AliveAtMs >= TimeoutMs;

    // A firewall or a proxy can refuse connections too, so only a majority acts on that before the timeout.
    private bool MayBeCutOff() => JustStopped.Count() > Live.Count();

    // A member that has never been heard counts as dead after the same silence as a peer.
    private bool MayBeAlive(OtherMember member) =>
        member.Reachable && context.ElapsedMs - Math.Max(member.SinceMs, _resumedAtMs) < TimeoutMs;

    private void Claim()
    {
        _targets.Clear();
        _better.Reset(RunningMs);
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
    private int Isolation(Peer? peer) => -(int)(links.Of(peer?.Replica ?? Self)?.Majority ?? links.Majority);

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
