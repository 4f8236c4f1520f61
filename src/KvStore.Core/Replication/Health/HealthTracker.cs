namespace KvStore.Core.Replication.Health;

/// <summary>
/// Keeps a <see cref="PeerHealth"/> for every other node, as etcd's tracker keeps a progress. Only it takes signs of
/// life, reach reports and disk reports as evidence of health. The head of PeerHealth.cs has the rules.
/// </summary>
/// <remarks>
/// Invariants: health decides who is waited for and who leads, and never what is safe. Slowness is relative to a
/// majority, and this replica's own pauses count against nobody.
/// </remarks>
public sealed partial class HealthTracker
{
    /// <summary>About a second of busy signals. A node under steady load sends a status before that.</summary>
    public const int SignalsOfLongTurn = 4;

    private static readonly long DefaultQuorumTimeoutMs = new ReplicaSettings().QuorumTimeoutMs;

    private readonly ReplicaContext _context;

    // Bounded by the members, and those that were removed within a probation.
    private readonly Dictionary<IncarnationId, PeerHealth> _nodes = [];
    private readonly HashSet<IncarnationId> _voters = [];
    private readonly PeerHealth _unknown;

    // Notes only this replica's long turns.
    private readonly PeerHealth _self;

    internal HealthTracker(ReplicaContext context)
    {
        (_context, _unknown, _self) = (context, new(context, IncarnationId.None), new(context, IncarnationId.None));
        Disks = new(context, _nodes.Values);
    }

    /// <summary>This replica as a majority of the voters sees it; absent if no majority answers.</summary>
    public HealthState Own { get; private set; }

    /// <summary>Set by the owner while much work or a large message explains its delays.</summary>
    public bool IsBusy { get; set; }

    /// <summary>Set by the owner: all that it has sent, apart from signs of life.</summary>
    public long SentBytes { get; set; }

    /// <summary>The time to add to a wait for this group, while one of its nodes has long turns.</summary>
    public long PatienceMs => All.Where(static node => node.IsInGroup).Append(_self).Max(static n => n.PatienceMs);

    /// <summary>The same for a round. A timeout that the operator has chosen stays as it is.</summary>
    public long QuorumPatienceMs => _context.Settings.QuorumTimeoutMs == DefaultQuorumTimeoutMs ? PatienceMs : 0;

    /// <summary>True while reports are being lost, although all nodes answer and can log.</summary>
    public bool SeesOnlyLosses
    {
        get
        {
            if (Disks.Own.IsFault)
                return false;
            if (All.Any(static node => node.HasOutage || node.IsCutOff))
                return false;
            return All.Any(node => node.CleanMs < _context.Times.ProbationMs);
        }
    }

    /// <summary>The records of all other nodes.</summary>
    public Dictionary<IncarnationId, PeerHealth>.ValueCollection All => _nodes.Values;

    internal Disks Disks { get; }

    /// <summary>This replica's ceilings, for its reports. The other fields are unused.</summary>
    internal HealthVerdict Room { get; set; }

    /// <summary>This replica's <see cref="HealthVerdict.WriteBytes"/>.</summary>
    internal long WriteBytes { get; set; }

    /// <summary>The number of other voters that make a majority with this replica.</summary>
    internal int Needed { get; private set; } = 1;

    /// <summary>Unlike <see cref="Own"/>, it is current between ticks, as after a pause.</summary>
    internal bool MajorityAnswers => All.Count(node => node.Report is not null && Votes(node.Node)) >= Needed;

    /// <summary>True if this replica and the voters that are not absent are a majority.</summary>
    internal bool IsMajorityPresent => All.Count(node => node.IsPresent && Votes(node.Node)) >= Needed;

    /// <summary>True if they have been none for the timeout. A refused connection alone may be brief.</summary>
    internal bool HasLostMajority => All.Count(node => Votes(node.Node) && node.WasInContact) < Needed;

    private IncarnationId Self => _context.Identity.Incarnation;

    /// <summary>The record of another node. One that is not known is absent.</summary>
    public PeerHealth Of(IncarnationId node) => _nodes.TryGetValue(node, out var record) ? record : _unknown;

    /// <summary>The same for the process of a cluster member.</summary>
    public PeerHealth OfMember(string member) => All.FirstOrDefault(node => node.Member == member, _unknown);

    /// <summary>The health of any node, in the words that operators see. A healthy one has no cause.</summary>
    public (string State, string Cause) Describe(string name)
    {
        var (state, cause) = HealthOf(name);
        return ($"{state}".ToLowerInvariant(), cause == HealthCause.None ? "" : $"{cause}".ToLowerInvariant());
    }

    /// <summary>Whether a node is this one, or is not absent.</summary>
    public bool IsPresent(IncarnationId node) => node == Self || Of(node).IsPresent;

    /// <summary>Counts the peers of this group that serve, can log, and have answered within a time.</summary>
    public int CountInContact(long withinMs)
    {
        var count = 0;
        foreach (var node in All)
        {
            if (node.IsInContact(withinMs))
                count++;
        }
        return count;
    }

    /// <summary>Notes a long turn or transfer of any node, this one included.</summary>
    public void NoteLongTurn(IncarnationId node)
    {
        if (node == Self)
            _self.OnLongTurn();
        else
            Find(node)?.OnLongTurn();
    }

    internal bool Votes(IncarnationId node) => _voters.Contains(node);

    /// <summary>Whether these nodes and this replica are a majority of the voters.</summary>
    internal bool AreMajority(IEnumerable<IncarnationId> others) => others.Count(_voters.Contains) >= Needed;

    /// <summary>Takes in the status of a member.</summary>
    internal void OnStatus(ReplicaStatus status, bool isOfThisDatabase)
    {
        var node = Track(status.Replica, status.Member, status.Name);
        node.OnStatus(status, status.Ready && isOfThisDatabase);
        node.OnSignOfLife();
        if (isOfThisDatabase && AnswersReports(status))
            Probe(node, status.Ready, status.Protocol);
        else
            node.StopProbing();
    }

    /// <summary>Takes in the heartbeat of a member.</summary>
    internal void OnHeartbeat(NodeHeartbeat heartbeat)
    {
        var node = Track(heartbeat.Replica, heartbeat.Member, heartbeat.Name);
        node.OnSignOfLife();
        // Within the group, the statuses decide whether a node is probed.
        if (heartbeat.Group == _context.Settings.Group.Name)
            return;
        if (heartbeat.Is(NodeTraits.Serving) && _context.Stage.IsServing)
            Probe(node, serves: true, heartbeat.Protocol);
        else
            node.StopProbing();
    }

    internal void Receive(PeerMessage message)
    {
        switch (message)
        {
            case StillBusy busy:
                Find(busy.Replica)?.OnBusySignal();
                break;
            case DiskReport disk:
                Find(disk.Replica)?.OnReport(disk);
                break;
            case ReachReport report when report.Receiver == Self:
                OnReport(report);
                break;
            default:
                break;
        }
    }

    /// <summary>A member's port refuses connections, or the cluster has removed it.</summary>
    internal void OnStopped(string member, bool isRemoved, bool hasSelfLeft = false)
    {
        foreach (var node in All.Where(node => node.Member == member))
        {
            node.OnStopped(hasSelfLeft);
            if (isRemoved)
                node.Member = null;
        }
    }

    /// <summary>Ends the probation of all links to a node, because an operator has chosen it.</summary>
    internal void Forgive(IncarnationId chosen)
    {
        if (chosen != Self)
        {
            Find(chosen)?.Forgive();
            return;
        }
        foreach (var node in All)
            node.Forgive();
    }

    /// <summary>Judges every node against a majority of <paramref name="size"/> voters.</summary>
    internal void Tick(IReadOnlyList<RegisteredReplica> voters, int size)
    {
        _voters.Clear();
        foreach (var voter in voters)
            _voters.Add(voter.Incarnation);
        Needed = new Voters(size).Majority - (Votes(Self) ? 1 : 0);
        foreach (var node in All)
            node.Trips?.FollowData(SentBytes, IsBusy);
        var usualMs = JudgeSelf();
        foreach (var (id, node) in _nodes)
        {
            if (!IsProbing)
                node.StopProbing();
            node.Judge(_context.TickMs, Own, usualMs, Disks.IsMoving);
            if (node.Member is null && node.SilentMs > _context.Times.ProbationMs)
                _nodes.Remove(id);
        }
    }

    private PeerHealth? Find(IncarnationId node) => _nodes.GetValueOrDefault(node);

    private (HealthState State, HealthCause Cause) HealthOf(string name)
    {
        if (name != _context.Identity.Name)
        {
            // After a restart, two processes have the name. The one that was heard last is the current one.
            var node = All.Where(node => node.Name == name).MinBy(static node => node.SilentMs) ?? _unknown;
            return (node.State, node.Cause);
        }
        if (Disks.Own.IsFault)
            return (HealthState.Lagging, HealthCause.Disk);
        if (Own == HealthState.Lagging)
            return (HealthState.Lagging, HealthCause.Links);
        return (HealthState.Healthy, HealthCause.None);
    }

    // Returns the delay within which a majority answers.
    private long JudgeSelf()
    {
        var voters = All.Where(node => node.Report is not null && IsYardstick(node)).ToList();
        Own = OwnStateAmong(voters);
        _backlogMs = OfMajority(static node => node.Trips!.BacklogMs);
        return OfMajority(static node => node.DelayMs);

        long OfMajority(Func<PeerHealth, long> delayMs) =>
            voters.Select(delayMs).Order().ElementAtOrDefault(Math.Max(Needed - 1, 0));
    }

    // Delays are compared with the voters'. A sole voter has no other, and takes the quickest peer's.
    private bool IsYardstick(PeerHealth node) => Votes(node.Node) || Needed == 0;

    private HealthState OwnStateAmong(List<PeerHealth> answering)
    {
        if (answering.Count < Needed)
            return HealthState.Absent;
        // A link is good if neither of its ends says that the other lags.
        var goodLinks = answering
            .Count(static node => !node.Lags && !node.Report!.Verdict.ReceiverLags);
        if (goodLinks < Needed || Disks.Own.IsFault)
            return HealthState.Lagging;
        return HealthState.Healthy;
    }

    private PeerHealth Track(IncarnationId id, string member, string name)
    {
        if (!_nodes.TryGetValue(id, out var node))
            _nodes[id] = node = new(_context, id);
        if (node.Member != member)
            OnStopped(member, isRemoved: true);
        (node.Member, node.Name) = (member, name);
        return node;
    }
}
