namespace KvStore.Core.Replication.Health;

/// <summary>
/// Keeps a <see cref="PeerHealth"/> for every other node, as etcd's tracker keeps a progress. Only it takes signs of
/// life, reach reports and disk reports as evidence of health. The head of PeerHealth.cs has the rules.
/// </summary>
/// <remarks>
/// Invariants: health decides who is waited for and who leads, and never what is safe. Slowness is relative to a
/// majority, and this replica's own pauses count against nobody.
/// </remarks>
public sealed class HealthTracker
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
    private (Reach Reach, IncarnationId[] Voters, long AtMs) _sent = (default, [], 0);
    private long _backlogMs;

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
    public bool SeesOnlyLosses => !Disks.Own.IsFault
        && !All.Any(static node => node.HasOutage || node.IsCutOff)
        && All.Any(node => node.CleanMs < _context.Times.ProbationMs);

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

    internal bool IsProbing => _context.Has(Capability.ReachReports)
        && (_context.Stage.IsServing || (_context.Stage.State is LifecycleState.CatchingUp && ProbesEarly));

    // So a replica knows a sick leader by the time that it has caught up.
    private bool ProbesEarly => _context.Has(Capability.HealthVerdicts);

    private IncarnationId Self => _context.Identity.Incarnation;

    /// <summary>The record of another node. One that is not known is absent.</summary>
    public PeerHealth Of(IncarnationId node) => _nodes.TryGetValue(node, out var record) ? record : _unknown;

    /// <summary>The same for the process of a cluster member.</summary>
    public PeerHealth OfMember(string member) => All.FirstOrDefault(node => node.Member == member) ?? _unknown;

    /// <summary>The health of any node, in the words that operators see. A healthy one has no cause.</summary>
    public (string State, string Cause) Describe(string name)
    {
        var node = All.Where(node => node.Name == name).MinBy(static node => node.SilentMs) ?? _unknown;
        var (state, cause) = name != _context.Identity.Name ? (node.State, node.Cause)
            : Disks.Own.IsFault ? (HealthState.Lagging, HealthCause.Disk)
            : Own == HealthState.Lagging ? (Own, HealthCause.Links)
            : (HealthState.Healthy, HealthCause.None);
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
    public void NoteLongTurn(IncarnationId node) =>
        (node == Self ? _self : _nodes.GetValueOrDefault(node))?.OnLongTurn();

    internal bool Votes(IncarnationId node) => _voters.Contains(node);

    /// <summary>Whether these nodes and this replica are a majority of the voters.</summary>
    internal bool AreMajority(IEnumerable<IncarnationId> others) => others.Count(_voters.Contains) >= Needed;

    /// <summary>Takes in the status of a member.</summary>
    internal void OnStatus(ReplicaStatus status, bool isOfThisDatabase)
    {
        var node = Track(status.Replica, status.Member, status.Name);
        node.OnStatus(status, status.Ready && isOfThisDatabase);
        node.OnSignOfLife(isBusy: false);
        Probe(node, isOfThisDatabase && (status.Ready || (status.Complete && ProbesEarly)), status.Ready,
            status.Protocol);
    }

    /// <summary>Takes in the heartbeat of a member.</summary>
    internal void OnHeartbeat(NodeHeartbeat heartbeat)
    {
        var node = Track(heartbeat.Replica, heartbeat.Member, heartbeat.Name);
        node.OnSignOfLife(isBusy: false);
        if (heartbeat.Group != _context.Settings.Group.Name)
            Probe(node, heartbeat.Is(NodeTraits.Serving) && _context.Stage.IsServing, serves: true, heartbeat.Protocol);
    }

    internal void Receive(PeerMessage message)
    {
        switch (message)
        {
            case StillBusy busy:
                _nodes.GetValueOrDefault(busy.Replica)?.OnSignOfLife(isBusy: true);
                break;
            case DiskReport disk:
                _nodes.GetValueOrDefault(disk.Replica)?.OnReport(disk);
                break;
            case ReachReport report when report.Receiver == Self && Of(report.Replica) is { Exchange: { } trips } node:
                var hadEcho = trips.EchoMs != 0;
                node.OnReport(report);
                if ((!hadEcho && trips.EchoMs != 0) || report.Verdict is { AsksForReport: true })
                    Send(node);
                break;
            default:
                break;
        }
    }

    /// <summary>A member's port refuses connections, or the cluster has removed it.</summary>
    internal void OnStopped(string member, bool isRemoved)
    {
        foreach (var node in All.Where(node => node.Member == member))
        {
            node.OnStopped();
            node.Member = isRemoved ? null : member;
        }
    }

    /// <summary>Ends the probation of all links to a node, because an operator has chosen it.</summary>
    internal void Forgive(IncarnationId chosen)
    {
        foreach (var node in All.Where(node => chosen == Self || chosen == node.Node))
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
                node.Probe(isOn: false, serves: false);
            node.Judge(_context.TickMs, Own, usualMs, Disks.IsMoving);
            if (node.Member is null && node.SilentMs > _context.Times.ProbationMs)
                _nodes.Remove(id);
        }
    }

    /// <summary>Sends the reports that are due at this tick. The group learns of a change sooner.</summary>
    internal void Report(Reach reach, IncarnationId[] voters)
    {
        // Beside a status, a report costs its receiver no wake-up of its own.
        var dueMs = Math.Min(_context.NextStatusMs, _sent.AtMs + _context.Settings.StatusIntervalMs);
        var isDue = _context.ElapsedMs >= dueMs
            || (reach.MajorityLeader == Self) != (_sent.Reach.MajorityLeader == Self);
        var hasChanged = reach != _sent.Reach || !voters.AsSpan().SequenceEqual(_sent.Voters);
        _sent = (reach, voters, isDue ? _context.ElapsedMs : _sent.AtMs);
        foreach (var node in All)
        {
            var hasNews = node.IsInGroup && (hasChanged || node.Lags != node.Exchange?.ToldLags);
            // Long enough to tell a node that it is not heard.
            if ((isDue || hasNews || AsksForReport(node)) && node.SilentMs < _context.Times.PatienceMs)
                Send(node);
        }
    }

    // Returns the delay within which a majority answers. A sole voter takes the quickest peer's.
    private long JudgeSelf()
    {
        var voters = All.Where(node => node.Report is not null && (Votes(node.Node) || Needed == 0)).ToList();
        var good = voters.Count(static node => !node.Lags && node.Report!.Verdict is not { ReceiverLags: true });
        Own = voters.Count < Needed ? HealthState.Absent
            : good < Needed || Disks.Own.IsFault ? HealthState.Lagging
            : HealthState.Healthy;
        _backlogMs = OfMajority(static node => node.Trips!.BacklogMs);
        return OfMajority(static node => node.DelayMs);

        long OfMajority(Func<PeerHealth, long> delayMs) =>
            voters.Select(delayMs).Order().ElementAtOrDefault(Math.Max(Needed - 1, 0));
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

    private void Probe(PeerHealth node, bool answers, bool serves, ProtocolReport protocol)
    {
        var isNew = node.Trips is null;
        node.Probe(answers && IsProbing && Capability.ReachReports.IsIn(protocol.Active)
            && protocol.Cluster == _context.Protocol().Cluster, serves);
        if (isNew)
            Send(node);
    }

    // Two lost reports in a row are common on a bad link, and must not look like silence.
    private bool AsksForReport(PeerHealth node) =>
        _context.Has(Capability.ReportRequests) && node.Trips is { IsReportOverdue: true };

    private void Send(PeerHealth node)
    {
        var verdict = Room with
        {
            ReceiverLags = node.Lags,
            SenderIsBusy = IsBusy,
            BacklogMs = _backlogMs,
            WriteBytes = WriteBytes,
            AsksForReport = AsksForReport(node),
        };
        if (node.Exchange is { } trips && IsProbing)
            _context.Outbox.SendWithoutData(
                node.Node, trips.Next(_sent.Reach, _sent.Voters, verdict.For(_context.ActiveProtocol)));
    }
}
