namespace KvStore.Core.Replication.Leader;

/// <summary>
/// Exchanges <see cref="ReachReport"/>s with the serving nodes of all groups, and derives this replica's
/// <see cref="Reach"/> from them. Before protocol 16 it knows no links, and so has no effect on the election.
/// </summary>
internal sealed class Connectivity(ReplicaContext context, Peers peers)
{
    /// <summary>Far above the nodes of a cluster, with the processes that have ended recently.</summary>
    private const int MaxLinks = 4_096;

    private readonly Dictionary<IncarnationId, NodeLink> _links = [];
    private readonly HashSet<IncarnationId> _voters = [];
    private readonly List<NodeLink> _upVoters = [];
    private (Reach Reach, IncarnationId[] Voters) _sent = (default, []);
    private int _needed = 1;
    private long _nowMs;
    private long _sentMs;
    private bool _hasTicked;

    /// <summary>Returns the known voters, and the number of which a majority is needed.</summary>
    public Func<(IReadOnlyList<RegisteredReplica> Voters, int Size)> Electorate { get; set; } = static () => ([], 1);

    /// <summary>The state of this replica's best links to a majority of the voters.</summary>
    public LinkState Majority { get; private set; }

    /// <summary>The nodes that this replica reaches now, even by a new link.</summary>
    public Coverage Coverage => Count(static link => link.IsUsable);

    /// <summary>The leader that this replica follows, or is, if a majority follows it; otherwise none.</summary>
    public IncarnationId MajorityLeader => context.Leader is { Term: > 0, Leader: var leader } && HasMajority(leader)
        ? leader
        : IncarnationId.None;

    private IncarnationId Self => context.Identity.Incarnation;

    private long IntervalMs => context.Settings.StatusIntervalMs;

    private bool IsOn => context.Stage.IsServing && context.ActiveProtocol >= ProtocolVersion.LastingFaults;

    // Exact for up to five voters. With more, it may also hold where the voters are only nearly all connected.
    private bool IsInCore =>
        SettledVoters.Count(one => 1 + SettledVoters.Count(other => Reaches(one, other)) >= _needed) >= _needed;

    private IEnumerable<NodeLink> SettledVoters => _upVoters.Where(static link => link.IsSettled);

    /// <summary>A node's last report, while the link to it is up.</summary>
    public Reach? Of(IncarnationId node) =>
        _links.GetValueOrDefault(node) is { IsUp: true } link ? link.Report!.Reach : null;

    /// <summary>The state of the link to a node; steady if nothing is known.</summary>
    public LinkState StateOf(IncarnationId node) => _links.GetValueOrDefault(node)?.State ?? LinkState.Steady;

    /// <summary>Whether the link to a peer has been down recently, or it reaches fewer voters than this one.</summary>
    public bool IsPoorlyConnected(IncarnationId peer) =>
        StateOf(peer) != LinkState.Steady || Of(peer)?.Coverage.CoreVoters < _sent.Reach.Coverage.CoreVoters;

    /// <summary>
    /// Whether a peer that no majority follows has a failing link, while this replica has a majority without it.
    /// That holds until the next tick, or crossed reports of its majority could keep reversing it.
    /// </summary>
    public bool IsDispensable(IncarnationId peer) => _links.GetValueOrDefault(peer)?.DispensableAtMs == _nowMs;

    /// <summary>Whether a peer would serve fewer nodes as the leader than this replica.</summary>
    public bool CoversLess(IncarnationId peer) => Of(peer)?.Coverage.CoreNodes < _sent.Reach.Coverage.CoreNodes;

    /// <summary>Whether a peer may have no link to another node. Its report names only voters.</summary>
    public bool Misses(IncarnationId peer, IncarnationId node) =>
        _links.GetValueOrDefault(peer) is { IsUp: true, Report: { } report } && !report.Voters.Contains(node)
        && (_voters.Contains(node) || report.Reach.Coverage.Nodes < _sent.Reach.Coverage.Nodes);

    /// <summary>Whether the report of a node of any group shows that it reaches its group's leader.</summary>
    public bool AreLinked(IncarnationId node, IncarnationId leader) =>
        _links.GetValueOrDefault(node) is { IsUp: true, Report: { } report }
        && (report.Reach.MajorityLeader == leader || report.Voters.Contains(leader));

    /// <summary>Whether a peer seems to reach more nodes only because it still counts some that have stopped.</summary>
    public bool CountsStopped(IncarnationId peer, IEnumerable<Peer> stopped) =>
        _links.GetValueOrDefault(peer)?.Report is { } report
        && stopped.Count(other => report.Voters.Contains(other.Replica)) is > 0 and var count
        && report.Reach.Coverage.Nodes - count <= Coverage.Nodes;

    /// <summary>Whether a majority of the voters follows a node, which may be this one.</summary>
    public bool HasMajority(IncarnationId node) => node == Self
        ? IsOn && _upVoters.Count(Follows) >= _needed
        : Of(node)?.MajorityLeader == node;

    /// <summary>Whether these peers and this replica are a majority of the voters.</summary>
    public bool AreMajority(IEnumerable<IncarnationId> others) => others.Count(_voters.Contains) >= _needed;

    /// <summary>A status or a heartbeat has shown that a node serves.</summary>
    public void OnServing(IncarnationId node, ProtocolReport protocol, bool isPeer)
    {
        if (!IsOn || protocol.Active < ProtocolVersion.LastingFaults || protocol.Cluster != context.Protocol().Cluster)
            return;
        if (!_links.TryGetValue(node, out var link) && _links.Count < MaxLinks)
        {
            _links[node] = link = new NodeLink(node, context.Settings.LeaderTimeoutMs, _nowMs) { IsPeer = isPeer };
            Send(link);
        }
        link?.ServedMs = _nowMs;
    }

    public void OnReport(ReachReport report)
    {
        if (report.Receiver == Self && _links.TryGetValue(report.Replica, out var link)
            && link.Receive(report, _nowMs, context.ElapsedMs) && IsOn)
            Send(link);
    }

    public void OnStillBusy(IncarnationId node) => _links.GetValueOrDefault(node)?.OnStillBusy(_nowMs);

    /// <inheritdoc cref="NodeLink.Suspend"/>
    public void Suspend(IncarnationId node) => _links.GetValueOrDefault(node)?.Suspend();

    /// <summary>Judges the links, before the election's rules are applied.</summary>
    public void Update(long runningMs, Func<Peer?, bool> isAlive)
    {
        // An echo of 0 means none.
        (_hasTicked, _nowMs) = (runningMs >= _nowMs, runningMs + 1);
        if (!IsOn)
            _links.Clear();
        var (voters, size) = Electorate();
        _voters.Clear();
        _voters.UnionWith(voters.Select(static voter => voter.Incarnation));
        _needed = (size / 2) + (_voters.Contains(Self) ? 0 : 1);
        _upVoters.Clear();
        foreach (var (node, link) in _links)
        {
            link.Update(_nowMs, !link.IsPeer || isAlive(peers.Find(node)));
            if (_nowMs - link.ServedMs > NodeLink.MemoryMs + context.Settings.LeaderTimeoutMs)
                _links.Remove(node);
            else if (link.IsUp && _voters.Contains(node))
                _upVoters.Add(link);
        }
        foreach (var peer in peers.All)
        {
            peer.Link = StateOf(peer.Replica);
            peer.IsUnreliable = _links.GetValueOrDefault(peer.Replica) is { IsReliable: false };
        }
        Majority = _upVoters.Count < _needed ? LinkState.Down
            : _upVoters.Count(static link => link.State == LinkState.Steady) < _needed ? LinkState.Unsteady
            : LinkState.Steady;
        foreach (var link in _links.Values.Where(static link => link is { IsPeer: true, IsFailing: true }))
        {
            if (!HasMajority(link.Node) && _upVoters.Count(other => other != link && other.IsSound) >= _needed)
                link.DispensableAtMs = _nowMs;
        }
    }

    /// <summary>Sends the reports that are due, after the election's rules. Peers learn of a change at once.</summary>
    public void Report()
    {
        if (_links.Count == 0)
            return;
        // Nodes hear a newcomer at different moments, which must not make one look better than the leader.
        var coverage = Count(link => link.IsSettled || (link.IsUsable && link.Node == context.Leader.Leader));
        var reach = new Reach(Majority, IsInCore, coverage, _links.Values.Count(Follows), MajorityLeader);
        var voters = SettledVoters.Select(static link => link.Node);
        // Beside a status, a report costs its receiver no wake-up of its own.
        var isDue = _nowMs - _sentMs >= IntervalMs || (_hasTicked && context.ElapsedMs >= context.NextStatusMs)
            || (reach.MajorityLeader == Self) != (_sent.Reach.MajorityLeader == Self);
        if (!isDue && reach == _sent.Reach && voters.SequenceEqual(_sent.Voters))
            return;
        _sent = (reach, [.. voters]);
        if (isDue)
            _sentMs = _nowMs;
        foreach (var link in _links.Values)
        {
            // Long enough to tell a node that it is not heard.
            if ((isDue || link.IsPeer) && _nowMs - link.ServedMs < 2 * context.Settings.LeaderTimeoutMs)
                Send(link);
        }
    }

    private static bool Reaches(NodeLink one, NodeLink other) => one.Report!.Voters.Contains(other.Node);

    private bool Follows(NodeLink link) =>
        link.IsUp && context.Leader is { Term: > 0 } own && own.Leader == Self
        && peers.Find(link.Node)?.Leader is { } view && (view.Leader, view.Term) == (Self, own.Term);

    private Coverage Count(Func<NodeLink, bool> counts)
    {
        var coverage = default(Coverage).With(_voters.Contains(Self), IsInCore, isReliable: true);
        foreach (var link in _links.Values.Where(counts))
            coverage = coverage.With(_voters.Contains(link.Node), link.Report!.Reach.IsInCore, link.IsReliable);
        return coverage;
    }

    private void Send(NodeLink link) => context.Outbox.SendWithoutData(link.Node, new ReachReport(
        Self, link.Node, link.NextSequence(), _nowMs, link.Echo(_nowMs, context.ElapsedMs), _sent.Reach, _sent.Voters));
}
