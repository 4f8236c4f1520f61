namespace KvStore.Core.Replication.Leader;

/// <summary>
/// Derives from the health records whom this replica would serve as the leader, and reads the same from its peers'
/// reports. Before protocol 16 there are no reports, and it has no effect on the election.
/// </summary>
internal sealed class Connectivity(ReplicaContext context, Peers peers)
{
    private readonly HealthTracker _health = peers.Health;

    /// <summary>This replica's standing at the last tick.</summary>
    public Reach Own { get; private set; }

    /// <summary>The leader that this replica follows, or is, if a majority follows it; otherwise none.</summary>
    public IncarnationId MajorityLeader => context.Leader is { Claim: > 0, Leader: var leader } && HasMajority(leader)
        ? leader
        : IncarnationId.None;

    private IncarnationId Self => context.Identity.Incarnation;

    private IEnumerable<IncarnationId> Followers => peers.All.Where(Follows).Select(static peer => peer.Replica);

    /// <summary>A node's standing, while its report is current.</summary>
    public Reach? Of(IncarnationId node) => _health.Of(node).Report?.Reach;

    /// <summary>Whether a majority of the voters follows a node, which may be this one.</summary>
    public bool HasMajority(IncarnationId node) =>
        node == Self ? _health.IsProbing && _health.AreMajority(Followers) : Of(node)?.MajorityLeader == node;

    /// <summary>Whether a peer may have no link to another node. Its report names only voters.</summary>
    public bool Misses(IncarnationId peer, IncarnationId node) =>
        _health.Of(peer).Report is { } report && !report.Voters.Contains(node)
        && (_health.Votes(node) || report.Reach.Coverage.Nodes < Own.Coverage.Nodes);

    /// <summary>Counts the nodes that answer, and reports the result.</summary>
    public void Tick()
    {
        var voters = _health.All.Where(node => node.Report is not null && _health.Votes(node.Node))
            .Select(static node => node.Node).ToArray();
        // A follower does not count a link that has just failed, so such a link must not complete a majority either.
        var linked = Array.FindAll(voters, voter => _health.Of(voter).IsSteady);
        // Exact for up to five voters. With more, it may also hold where the voters are only nearly all connected.
        var isInCore = _health.AreMajority(
            linked.Where(voter => 1 + linked.Count(_health.Of(voter).Report!.Voters.Contains) >= _health.Needed));
        var coverage = default(Coverage).With(_health.Votes(Self), isInCore, isReliable: true);
        foreach (var node in _health.All.Where(IsCovered))
            coverage = coverage.With(
                _health.Votes(node.Node), node.Trips!.Last!.Reach.IsInCore, !node.IsPresent || node.IsReliable);
        Own = new(_health.Own, isInCore, coverage, Followers.Count(), MajorityLeader);
        _health.Report(Own, voters);
    }

    // Nodes notice a change at different moments, which must not make a follower look better than its leader. So
    // only the leader counts a node that has just returned, lost a report or stopped.
    private bool IsCovered(PeerHealth node) =>
        node.Trips is { IsConfirmed: true } && context.Leader.Leader is var leader
        && (leader == Self || leader == node.Node || node.IsSteady);

    private bool Follows(Peer peer) =>
        context.Leader is { Claim: > 0 } own && own.Leader == Self
        && (peer.Leader.Leader, peer.Leader.Claim) == (Self, own.Claim) && peer.Health.Report is not null;
}
