using KvStore.Core.Replication.AntiEntropy;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Streams;

namespace KvStore.Core.Replication.Leading;

/// <summary>
/// Leader election without a quorum, so each side of a partition has a leader. Views travel in the statuses.
/// <list type="bullet">
/// <item>A replica follows its leader for as long as that one is alive and claims the role.</item>
/// <item>If nobody claims it, the successor that the last leader named does, or else the oldest eligible
/// replica.</item>
/// <item>A claimant becomes active once its live peers follow it and it has applied what they have.</item>
/// <item>Of two claimants that hear each other, the one with fewer followers steps down.</item>
/// </list>
/// </summary>
internal sealed class Election(
    ReplicaContext context,
    Lifecycle lifecycle,
    Peers peers,
    ClockGuard guard,
    Causality causality,
    SyncScheduler scheduler)
{
    /// <summary>The most that one tick adds to <see cref="RunningMs"/>.</summary>
    private const long MaxTickMs = 200;

    // What each peer had applied when it first followed the current claim.
    private readonly Dictionary<IncarnationId, VersionVector> _targets = [];
    private readonly MedianTime _median = new(context, peers);
    private long _lastTickMs;
    private long _resumedAtMs;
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
    public bool IsLeading => View.IsActive && lifecycle.IsServing && !HasPaused;

    /// <summary>The peer that this replica follows; null if it leads or waits for a leader.</summary>
    public Peer? Followed => View.Term > 0 ? peers.Find(View.Leader) : null;

    /// <summary>True if this replica's time is too far from the median of at least three.</summary>
    public bool IsTimeOff => _median.IsOwnOff && Live.Skip(1).Any();

    private IncarnationId Self => context.Identity.Incarnation;

    private long TimeoutMs => context.Settings.LeaderTimeoutMs;

    private bool HasPaused => context.ElapsedMs - _lastTickMs > TimeoutMs / 2 && peers.HasMembers;

    private bool IsEligible =>
        lifecycle.IsServing && !Declines && guard.Refusal is null && scheduler.ClockFault is null
        && !_median.IsOwnOff;

    private IEnumerable<Peer> Live => peers.All.Where(IsAlive);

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
        Update();
    }

    /// <summary>Takes in a peer's status, after the rest of the replica has.</summary>
    public void OnStatus(ReplicaStatus status)
    {
        if (peers.Find(status.Replica) is not { } peer)
            return;
        _median.Hear(peer, RunningMs);
        if (!status.Unheard.Contains(Self))
            peer.AliveAtMs = RunningMs;
        if (status.Leader.Sequence >= peer.Leader.Sequence)
            peer.Leader = status.Leader;
        if (IsClaiming && !View.IsActive && status.Leader.Leader == Self && status.Leader.Term == View.Term)
            _targets.TryAdd(peer.Replica, status.Applied);
        Update();
    }

    public void OnStillBusy(IncarnationId replica)
    {
        if (peers.Find(replica) is { } peer)
            peer.AliveAtMs = RunningMs;
    }

    /// <summary>Hands the role to a live, eligible peer; does nothing unless this replica has it.</summary>
    public void HandOver(IncarnationId successor)
    {
        if (IsClaiming && peers.Find(successor) is { Leader.IsEligible: true } peer && IsAlive(peer))
            Follow(successor, term: 0);
    }

    /// <summary>Applies the rules to what is known now.</summary>
    public void Update()
    {
        _median.Update(Live);
        if (!lifecycle.IsServing)
            Follow(IncarnationId.None, term: 0);
        else if (!IsClaiming)
            FindLeader();
        if (IsClaiming)
            Lead();
        Report(View with { IsEligible = IsEligible });
        CorruptStateException.ThrowUnless(
            !View.IsActive || (IsClaiming && lifecycle.IsServing),
            "This replica leads, although it does not serve or has not claimed the role.");
        CorruptStateException.ThrowUnless(
            View.Term == 0 || IsClaiming || (IsAlive(Followed) && Claims(Followed!)),
            "This replica follows a peer that is not alive or does not claim the role.");
    }

    private void FindLeader()
    {
        var current = peers.Find(View.Leader);
        if ((IsAlive(current) && Claims(current!) ? current : BestClaimant()) is { } claimant)
        {
            Follow(claimant.Replica, claimant.Leader.Term);
            return;
        }
        // A leader that has stepped down names its successor.
        var named = View.Term > 0 && IsAlive(current) ? current!.Leader : View;
        // Two claimants may each step down for the other. Neither is then the other's successor.
        var isNamed = named.Leader == Self ? named.Term == 0 : IsCandidate(peers.Find(named.Leader));
        var next = isNamed ? named.Leader : Oldest();
        // The candidate may still hear a leader that this replica cannot.
        var isOverdue = View.Term == 0 && View.Leader != IncarnationId.None && RunningMs - _sinceMs >= TimeoutMs;
        // At most one claim for each tick, so that crossed statuses cannot keep each other going.
        if ((next == Self || isOverdue) && _claimedAtMs != RunningMs)
            Claim();
        else
            Follow(next, term: 0);
    }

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
        var hasHeardAll = Live.All(peer => _targets.ContainsKey(peer.Replica))
            && peers.Members.All(m => !MayBeAlive(m.Value) || peers.All.Any(peer => peer.Member == m.Key))
            && !MayBeCutOff();
        var missing = _targets.Where(t => IsAlive(peers.Find(t.Key)) && !causality.Covers(t.Value)).ToList();
        // A peer cannot send what it cannot log, and has acknowledged none of that.
        missing.RemoveAll(t => waitedMs >= TimeoutMs && peers.Find(t.Key)!.HasDiskFault);
        foreach (var (_, target) in missing)
            causality.Fetch(target);
        // A key that had expired here when its renewal arrived looks absent until a session brings its value.
        var awaitsValues = waitedMs < 2 * TimeoutMs && Live.Any(scheduler.MayFetchMissing);
        // Far behind, it would lose increments by starting and block commands by waiting.
        if (waitedMs >= 2 * TimeoutMs && missing.FindIndex(t => IsCandidate(peers.Find(t.Key))) is >= 0 and var ahead)
            Follow(missing[ahead].Key, term: 0);
        else if ((hasHeardAll || waitedMs >= TimeoutMs)
            && !awaitsValues
            && (missing.Count == 0 || waitedMs >= context.Settings.SilenceMs))
            Report(View with { IsActive = true });
    }

    private bool IsSilent(Peer peer) => RunningMs - peer.AliveAtMs >= TimeoutMs;

    // A firewall or a proxy can refuse connections too, so only a majority acts on that before the timeout.
    private bool MayBeCutOff() =>
        peers.All.Count(peer => peer.HasStopped && !IsSilent(peer)) > Live.Count();

    // A member that has never been heard counts as dead after the same silence as a peer.
    private bool MayBeAlive(OtherMember member) =>
        member.Reachable && context.ElapsedMs - Math.Max(member.SinceMs, _resumedAtMs) < TimeoutMs;

    private void Claim()
    {
        _targets.Clear();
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

    private bool IsCandidate(Peer? peer) => IsAlive(peer) && peer!.Leader.IsEligible;

    // If nobody is eligible, the oldest with the right time leads anyway, so that commands get an answer.
    private IncarnationId Oldest() => Live
        .Select(peer => (Unfitness(peer.Leader.IsEligible, _median.IsOff(peer)), peer.StartedMs, Id: peer.Replica))
        .Append((Unfitness(IsEligible, _median.IsOwnOff), context.StartedMs, Id: Self))
        .Min().Id;

    private static int Unfitness(bool isEligible, bool isTimeOff) => isEligible ? 0 : isTimeOff ? 2 : 1;

    private Peer? BestClaimant() => Live.Where(Claims).MaxBy(RankOf);

    private (int, bool, long, IncarnationId) RankOf(Peer peer) => RankOf(peer.Replica, peer.Leader, peer.StartedMs);

    // Followers are counted here, not reported by the claimant: its statuses from before a partition may arrive late.
    private (int, bool, long, IncarnationId) RankOf(IncarnationId claimant, LeaderView view, long startedMs) =>
        (Live.Count(p => p.Replica != claimant && p.Leader.Leader == claimant), view.IsActive, -startedMs, claimant);

    private static bool Claims(Peer peer) => peer.Leader.Leader == peer.Replica && peer.Leader.Term > 0;
}
