namespace KvStore.Core.Replication.Leader;

/// <summary>
/// Elects the replica that runs read-modify-write commands and proposes entries, by its health and its clock.
/// </summary>
/// <remarks>
/// Invariants: an active leader serves and claims the role, and a replica follows only a live peer that claims it. Two
/// replicas may lead at once; the safety of consensus does not depend on the election.
/// </remarks>
public sealed partial class Leadership
{
    private readonly ReplicaContext _context;
    private readonly Peers _peers;
    private readonly Origins _origins;
    private readonly Elector _election;
    private readonly RecentWrites _recent;
    private readonly MutationStream _stream;

    internal Leadership(ReplicaContext context, Peers peers, MutationStream stream, Repairs repairs)
    {
        (_context, _peers, _origins, Causality) = (context, peers, stream.Origins, stream.Causality);
        Connectivity = new(context, peers);
        _election = new(context, peers, stream, repairs.Scheduler, Connectivity);
        (_recent, _stream) = (new(context, _origins, stream), stream);
    }

    /// <summary>Orders messages after the writes that their sender had applied.</summary>
    public Causality Causality { get; }

    /// <summary>True if commands at level leader may run here now.</summary>
    public bool IsLeading => _election.IsLeading;

    /// <summary>True if this replica has the role, even if it may not run commands yet.</summary>
    public bool IsClaiming => _election.IsClaiming;

    /// <inheritdoc cref="ReplicaContext.UsesTerms"/>
    public bool UsesTerms => _context.UsesTerms;

    /// <summary>The peer that this replica follows; null if it has the role itself, or during an election.</summary>
    public IncarnationId? Followed => IsBeingDeposed ? null : _election.Followed?.Replica;

    /// <summary>True if there is a leader, and it is not the only replica.</summary>
    public bool CommitsWithOthers => IsLeading ? _stream.HasPeers : Followed is not null;

    /// <summary>True if this replica alone may acknowledge nothing above level one.</summary>
    public bool NeedsMajority => UsesTerms && _stream.HasPeers && !_context.Settings.ServesWithoutMajority;

    /// <summary>True on a follower that has a part of a write: of one in slices, or from a sync session.</summary>
    public bool HasPartOfWrite => UsesTerms && Followed is { } leader
        && (_origins.Find(leader) is { HasPart: true }
            || _origins.Find(_peers.Registrations.CommitOrigin) is { HasPart: true });

    /// <summary>Grows whenever this replica's view of the leadership changes.</summary>
    public long Changes => _election.View.Sequence;

    /// <summary>The requests that this node has sent to leaders, and has run as one.</summary>
    public ForwardCounters Forwards { get; } = new();

    /// <summary>The last handover of this replica to its clients' node. Each has its own instance.</summary>
    public LoadMove? LastLoadMove => _election.LastLoadMove;

    /// <summary>The name of the leader as this replica sees it; null during an election.</summary>
    public string? LeaderName => _election.IsClaiming ? _context.Identity.Name : _election.Followed?.Name;

    /// <summary>
    /// Set it while the node is stopping or its disk is at fault. From the next tick on, this replica hands the role
    /// over and does not take it, unless no other can.
    /// </summary>
    public bool Declines
    {
        get => _election.Declines;
        set => _election.Declines = value;
    }

    /// <summary>True if this replica has the role, and a live peer is fit to take it.</summary>
    public bool CanHandOver => IsClaiming && _peers.All.Any(IsCandidate);

    /// <summary>
    /// True if no live peer depends on this replica as its leader, so that it can stop without errors. A successor
    /// depends on it until it is active, because it may be fetching values that only this replica has.
    /// </summary>
    public bool HasHandedOver => !_peers.All.Where(IsCandidate).Any(DependsOnSelf);

    /// <summary>
    /// True while this replica has writes of a live peer out of order, from beyond a gap or from anti-entropy. A read
    /// could then see half of a transaction.
    /// </summary>
    public bool HasWritesOutOfOrder
    {
        get
        {
            foreach (var peer in _peers.All)
            {
                if (_origins.HoldsBeyond(peer.Replica) && _peers.IsLive(peer))
                    return true;
            }
            return false;
        }
    }

    /// <summary>How the peers contradict this replica's clock; null if they do not, or none is fit to lead.</summary>
    public string? ClockContradiction
    {
        get
        {
            if (!_peers.All.Any(IsCandidate))
                return null;
            if (_context.Time.Fault is { } fault)
                return fault;
            return _election.IsTimeOff ? "its time is more than 2 s from its group's median" : null;
        }
    }

    /// <summary>Why this replica has had no leader for a while although a majority has one; otherwise null.</summary>
    public string? LeaderOutOfReach
    {
        get
        {
            if (_election.OutOfReach is not var (leader, sinceMs))
                return null;
            // A short gap is not worth a report, because a handover often ends it.
            if (_context.RunningMs - sinceMs < _context.Times.PatienceMs)
                return null;
            var name = _peers.Registry.FindCurrent(leader)?.Name ?? "a node";
            return $"this node cannot reach {name}, the leader that a majority follows";
        }
    }

    /// <inheritdoc cref="Elector.IsRetiring"/>
    internal bool IsRetiring { get => _election.IsRetiring; set => _election.IsRetiring = value; }

    /// <inheritdoc cref="Elector.WantsTerm"/>
    internal bool WantsTerm => _election.WantsTerm;

    internal Connectivity Connectivity { get; }

    private IncarnationId Self => _context.Identity.Incarnation;

    // A boundary makes this replica another incarnation, which would not get the replies to its requests.
    private bool IsBeingDeposed => _origins.Boundaries.Fences(Self);

    /// <summary>Counts a batch of one of this node's clients that has needed the leader.</summary>
    public void CountClientBatch() => _election.Demand.Batches++;

    /// <summary>Whether a node of any group answers in time, and a majority of its voters follows it.</summary>
    public bool HasMajority(IncarnationId node) => Connectivity.HasMajority(node);

    /// <summary>Grows whenever a boundary is proposed, recorded or lifted.</summary>
    public long BoundaryChanges => _origins.Boundaries.Changes;

    /// <summary>True while at least half of the replicas are in contact, and have no leader that answers.</summary>
    public bool IsElecting
    {
        get
        {
            var hasLeader = _election.Followed is { Leader.IsActive: true, Health.Answers: true };
            // The peers may have heard a failed leader a little longer than this replica, and still follow it.
            var isCutOff = _context.RunningMs - _election.OutOfReach?.SinceMs >= _context.Times.TimeoutMs;
            if ((hasLeader && !IsBeingDeposed) || isCutOff)
                return false;
            return _peers.Replicas.MeetsEveryMajority(1 + _peers.All.Count(_peers.IsLive));
        }
    }

    /// <summary>The number up to which this replica has an origin's mutations.</summary>
    public long AppliedOf(IncarnationId origin) => _origins.AppliedOf(origin);

    /// <summary>Whether a successor has recorded where a leader's writes end.</summary>
    public bool HasBoundary(IncarnationId leader) => _origins.Boundaries.IsRecorded(leader);

    /// <summary>Whether this leader has all that a former one has written for links which have ended.</summary>
    public bool HasAllWritesOf(IncarnationId leader)
    {
        // A term has adopted all earlier streams.
        if (leader == Self || _context.Term is not null)
            return true;
        return HasAllProtocol20WritesOf(leader);
    }

    /// <summary>
    /// Whether a leader may have written a storage key after its mutation <paramref name="number"/>. Only a leader that
    /// half of the replicas follow can rule that out for another, which may otherwise lead a larger side.
    /// </summary>
    public bool MayHaveWritten(IncarnationId leader, long number, ReadOnlySpan<byte> key)
    {
        var side = 1 + _peers.All.Count(peer => _peers.IsLive(peer) && peer.Leader.Leader == Self);
        if (leader != Self && !_peers.Replicas.MeetsEveryMajority(side))
            return true;
        return _recent.MayTouch(leader, number, key);
    }

    /// <summary>
    /// Asks the leader to hand over to a node, which then does not follow the clients. <see cref="LeaderName"/> shows
    /// when it has.
    /// </summary>
    /// <returns>Null if the request was made, otherwise why not.</returns>
    public string? MoveTo(string name)
    {
        if (name == LeaderName)
            return Choose(Followed ?? Self);
        if (name == _context.Identity.Name)
            return ChooseIfFit(name, Self, _election.View);
        if (_peers.All.FirstOrDefault(p => p.Name == name && _peers.IsLive(p)) is { } peer)
            return ChooseIfFit(name, peer.Replica, peer.Leader);
        return $"'{name}' is not the name of a node that is reachable and serving";
    }

    private string? ChooseIfFit(string name, IncarnationId successor, LeaderView view)
    {
        if (!view.IsEligible)
            return $"{name} cannot lead, because it is loading, stopping or refusing writes, its disk is slow, "
                + "or its clock is wrong";
        if (LeaderName is null)
            return "an election is in progress; try again in a moment";
        return Choose(successor);
    }

    private string? Choose(IncarnationId successor)
    {
        _context.Outbox.BroadcastAtOnce(new LeaderMove(successor));
        _election.HandOver(successor);
        return null;
    }

    private bool IsCandidate(Peer peer) => peer.Leader.IsEligible && _peers.IsLive(peer);

    private bool DependsOnSelf(Peer peer)
    {
        var isTakingOver = peer.Leader.Leader == peer.Replica && !peer.Leader.IsActive;
        return isTakingOver || peer.Leader.Leader == Self;
    }

    /// <inheritdoc cref="Takeover.HasAllOf"/>
    internal bool HasHandedOverFrom(TermRecord record) => _election.HasHandedOverFrom(record);

    internal MajorityView Among(IReadOnlyList<RegisteredReplica> voters, int size) =>
        MajorityView.Of(_context, _peers, _election, voters, size);

    internal void Tick(bool hasPaused)
    {
        _election.Tick(hasPaused);
        _recent.Forget();
    }

    /// <summary>Applies the election's rules again, after the replica's own state may have changed.</summary>
    internal void Update() => _election.Update();

    /// <summary>Takes in any peer message, after the rest of the replica has.</summary>
    internal void Receive(PeerMessage message)
    {
        switch (message)
        {
            case ReplicaStatus status:
                _election.OnStatus(status);
                break;
            case ReachReport report:
                if (_peers.Find(report.Replica) is not null)
                    _election.Update();
                break;
            case ClientLoad load:
                if (_peers.Find(load.Replica) is not null)
                    _election.Demand.OnReport(load);
                break;
            case LeaderMove move:
                _election.HandOver(move.Successor);
                break;
            default:
                // It may have brought what a new leader waits for, or completed a load.
                if (_election.Role is Role.Waiting or Role.TakingOver)
                    _election.Update();
                break;
        }
    }
}
