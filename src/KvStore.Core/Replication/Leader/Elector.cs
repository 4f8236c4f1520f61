using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Leader;

// Writes run on one elected replica, as in primary-copy replication. One leader serves all keys of a group, because
// transactions and scripts may name any of them, and every node applies every write anyway. The election only
// nominates: a claimant leads once a majority has given it a term, and while it hears one (Commits).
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
// 4. Before the first command, wait until the peers follow, and apply what they had (Takeover, Handover).
// 5. Hand the role over when you become ineligible, or a follower has outranked you for the grace time (Succession).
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

/// <summary>
/// Elects the leader without a quorum: it takes this replica through each <see cref="Role"/>. Each replica's view
/// travels in its statuses.
/// </summary>
internal sealed partial class Elector
{
    private readonly ReplicaContext _context;
    private readonly Peers _peers;
    private readonly Origins _origins;
    private readonly SyncScheduler _scheduler;
    private readonly Connectivity _links;
    private readonly MedianTime _median;
    private readonly Candidates _candidates;
    private readonly Takeover _takeover;
    private readonly Handover _handover;
    private readonly Succession _succession;
    private long _claims;
    private long _readyClaim;
    private long _claimedAtMs = -1;

    // When this replica made its claim, or began to wait for another's.
    private long _sinceMs;

    public Elector(
        ReplicaContext context, Peers peers, MutationStream stream, SyncScheduler scheduler, Connectivity links)
    {
        (_context, _peers, _origins, _scheduler, _links) = (context, peers, stream.Origins, scheduler, links);
        _median = new(context, peers);
        _candidates = new(context, peers, links, _median, stream.Origins.Boundaries);
        _takeover = new(context, peers, stream.Causality, scheduler);
        _handover = new(context, peers, stream);
        Demand = new(context, peers);
        _succession = new(context, peers, links, _candidates, Demand);
    }

    /// <summary>Set by the owner while the node is stopping or cannot write its log.</summary>
    public bool Declines { get; set; }

    /// <summary>Set while the node is being removed.</summary>
    public bool IsRetiring { get; set; }

    public Demand Demand { get; }

    /// <inheritdoc cref="Succession.LastLoadMove"/>
    public LoadMove? LastLoadMove => _succession.LastLoadMove;

    public LeaderView View => _context.Leader;

    public Role Role => View switch
    {
        { Claim: 0 } => Role.Waiting,
        { IsActive: true } => Role.Leading,
        _ when View.Leader == Self => Role.TakingOver,
        _ => Role.Following,
    };

    public bool IsClaiming => View.IsClaimOf(Self);

    /// <summary>True if commands may run here now. After a pause, the followers may have moved on.</summary>
    public bool IsLeading => View.IsActive && _context.Stage.IsServing && !HasPaused && HasTerm;

    /// <summary>True once this replica has caught up, and a majority follows its claim.</summary>
    public bool WantsTerm => IsClaiming && _readyClaim == View.Claim;

    /// <summary>The peer that this replica follows; null if it leads or waits for a leader.</summary>
    public Peer? Followed => Role == Role.Following ? _peers.Find(View.Leader) : null;

    /// <summary>True if this replica's time is too far from the median of at least three.</summary>
    public bool IsTimeOff => _median.IsOwnOff && _candidates.Reached.Skip(1).Any();

    /// <summary>The majority's leader while this replica cannot reach it, and since when; otherwise null.</summary>
    public (IncarnationId Leader, long SinceMs)? OutOfReach { get; private set; }

    private IncarnationId Self => _context.Identity.Incarnation;

    private long RunningMs => _context.RunningMs;

    private bool HasPaused => _context.HasPaused && _peers.HasMembers;

    private bool HasTerm => !_context.NeedsMajority || _context.EstablishedTerm != VersionStamp.None;

    private bool IsAwaitingCandidate => Role == Role.Waiting && View.Leader != IncarnationId.None;

    private bool IsEligible
    {
        get
        {
            if (Declines || IsRetiring)
                return false;
            // The leader's time decides when keys expire, so it must be trusted, and close to the peers' times.
            if (_scheduler.ClockFault is not null)
                return false;
            if (_median.IsOwnOff || _origins.HoldsPartOfTerm())
                return false;
            return _context.Stage.AnswersClients && _peers.Guard.Refusal is null;
        }
    }

    /// <summary>Applies the rules that depend on time, and then the others.</summary>
    /// <param name="hasPaused">Whether this is the first tick after a pause.</param>
    public void Tick(bool hasPaused)
    {
        var mayHaveSuccessor = hasPaused && _peers.HasMembers;
        if (mayHaveSuccessor && IsClaiming)
            Claim();
        _links.Tick();
        _candidates.IgnoreDispensable(IsEligible);
        Demand.Tick();
        // A peer that has handed over to this replica may lead the others again.
        if (Role == Role.Leading && _peers.Health.Own == HealthState.Absent)
            _takeover.Forget();
        if (!IsEligible)
            _succession.IsChosen = false;
        // Only another leader clears the verdict, or each failed handover would cost the grace time again.
        if (Role == Role.Following)
            _succession.ClearVerdict();
        if (IsClaiming && _succession.Tick() is { } successor)
            Await(successor.Replica);
        Update();
    }

    /// <summary>Takes in a peer's status, after the rest of the replica has.</summary>
    public void OnStatus(ReplicaStatus status)
    {
        if (_peers.Find(status.Replica) is not { } peer)
            return;
        _median.Hear(peer, RunningMs);
        if (status.Leader.Sequence >= peer.Leader.Sequence)
            peer.Leader = status.Leader;
        if (Role == Role.TakingOver && status.Leader.Names(Self, View.Claim))
            _takeover.OnFollowed(status);
        Update();
    }

    /// <inheritdoc cref="Takeover.HasAllOf"/>
    public bool HasHandedOverFrom(TermRecord record) => _takeover.HasAllOf(record);

    /// <summary>An operator has chosen a successor. The leader hands over if that is live and eligible.</summary>
    public void HandOver(IncarnationId successor)
    {
        _peers.Health.Forgive(successor);
        _succession.IsChosen = successor == Self;
        if (IsClaiming && _candidates.MayLead(_peers.Find(successor)))
            Await(successor);
    }

    /// <summary>Applies the rules to what is known now.</summary>
    public void Update()
    {
        // It has become another incarnation, which has not claimed the role.
        if (View.IsActive && !IsClaiming)
            Await(IncarnationId.None);
        _median.Update(_candidates.Reached);
        var chosen = _candidates.ChosenByOthers();
        NoteReach(chosen);
        if (!_context.Stage.IsServing || OutOfReach is not null)
            Await(IncarnationId.None);
        else if (chosen is { } leader)
            Follow(_peers.Find(leader)!);
        else if (!IsClaiming)
            FindLeader();
        if (IsClaiming)
            Lead();
        Report(View with { IsEligible = IsEligible });
        CheckRole();
    }

    private void NoteReach(IncarnationId? chosen)
    {
        if (chosen is not { } leader || _candidates.IsReached(_peers.Find(leader)))
            OutOfReach = null;
        else
            OutOfReach = (leader, OutOfReach?.SinceMs ?? RunningMs);
    }

    private void CheckRole()
    {
        if (View.IsActive)
        {
            CorruptStateException.ThrowUnless(
                IsClaiming && _context.Stage.IsServing,
                "This replica leads, although it does not serve or has not claimed the role.");
        }
        else if (Role == Role.Following)
        {
            CorruptStateException.ThrowUnless(
                _peers.IsLive(Followed) && Candidates.Claims(Followed!),
                "This replica follows a peer that is not alive or does not claim the role.");
        }
    }

    private void Follow(Peer claimant)
    {
        LookTo(claimant.Replica, claimant.Leader.Claim);
        _handover.Answer(claimant);
    }

    private void Await(IncarnationId candidate) => LookTo(candidate, claim: 0);

    private void Claim()
    {
        _takeover.Forget();
        _handover.Begin();
        _context.EstablishedTerm = VersionStamp.None;
        _sinceMs = _claimedAtMs = RunningMs;
        Report(View with { Leader = Self, Claim = ++_claims, IsActive = false });
    }

    private void LookTo(IncarnationId leader, long claim)
    {
        // One wait lasts through a change of the candidate.
        if (!IsAwaitingCandidate)
            _sinceMs = RunningMs;
        Report(View with { Leader = leader, Claim = claim, IsActive = false });
    }

    private void Report(LeaderView view)
    {
        if (view != View)
            _context.Leader = view with { Sequence = View.Sequence + 1 };
    }
}
