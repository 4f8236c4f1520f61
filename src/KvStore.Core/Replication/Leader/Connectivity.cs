namespace KvStore.Core.Replication.Leader;

/// <summary>
/// Derives from the health records whom this replica would serve as the leader, and reads the same from its peers'
/// reports.
/// </summary>
internal sealed class Connectivity(ReplicaContext context, Peers peers)
{
    private readonly HealthTracker _health = peers.Health;

    /// <summary>This replica's standing at the last tick.</summary>
    public Reach Own { get; private set; }

    /// <summary>The leader that this replica follows, or is, if a majority follows it; otherwise none.</summary>
    public IncarnationId MajorityLeader
    {
        get
        {
            var view = context.Leader;
            if (view.Claim == 0)
                return IncarnationId.None;
            return HasMajority(view.Leader) ? view.Leader : IncarnationId.None;
        }
    }

    private IncarnationId Self => context.Identity.Incarnation;

    private IEnumerable<IncarnationId> Followers => peers.All.Where(Follows).Select(static peer => peer.Replica);

    /// <summary>A node's standing, while its report is current.</summary>
    public Reach? Of(IncarnationId node) => _health.Of(node).Report?.Reach;

    /// <summary>Whether a majority of the voters follows a node, which may be this one.</summary>
    public bool HasMajority(IncarnationId node)
    {
        if (node != Self)
            return Of(node)?.MajorityLeader == node;
        return _health.IsProbing && _health.AreMajority(Followers);
    }

    /// <summary>Whether a peer may have no link to another node.</summary>
    public bool Misses(IncarnationId peer, IncarnationId node)
    {
        if (_health.Of(peer).Report is not { } report)
            return false;
        if (report.Voters.Contains(node))
            return false;
        // A report names only voters. It may miss any other node if it counts fewer nodes than this replica does.
        return _health.Votes(node) || report.Reach.Coverage.Nodes < Own.Coverage.Nodes;
    }

    /// <summary>Counts the nodes that answer, and reports the result.</summary>
    public void Tick()
    {
        var voters = _health.All.Where(node => node.Report is not null && _health.Votes(node.Node))
            .Select(static node => node.Node).ToArray();
        var isInCore = IsInCore(voters);
        Own = new(_health.Own, isInCore, CountCoverage(isInCore), Followers.Count(), MajorityLeader);
        _health.Report(Own, voters);
    }

    // Whether this replica and some of the voters that answer it form a fully connected majority.
    private bool IsInCore(IncarnationId[] voters)
    {
        // A follower does not count a link that has just failed, so such a link must not complete a majority either.
        var linked = Array.FindAll(voters, voter => _health.Of(voter).IsSteady);
        // Exact for up to five voters. With more, it may also hold where the voters are only nearly all connected.
        return _health.AreMajority(
            linked.Where(voter => 1 + linked.Count(_health.Of(voter).Report!.Voters.Contains) >= _health.Needed));
    }

    private Coverage CountCoverage(bool isInCore)
    {
        var coverage = default(Coverage).With(_health.Votes(Self), isInCore, isReliable: true);
        foreach (var node in _health.All.Where(IsCovered))
        {
            var isReliable = !node.IsPresent || node.IsReliable;
            coverage = coverage.With(_health.Votes(node.Node), node.Trips!.Last!.Reach.IsInCore, isReliable);
        }
        return coverage;
    }

    private bool IsCovered(PeerHealth node)
    {
        if (node.Trips is not { IsConfirmed: true })
            return false;
        if (node.IsSteady)
            return true;
        // Nodes notice a change at different moments, which must not make a follower look better than its leader. So
        // a link that has just returned, lost a report or stopped counts only if the leader is at one of its ends.
        var leader = context.Leader.Leader;
        return leader == Self || leader == node.Node;
    }

    // Whether a peer follows this replica's current claim, and has a current report.
    private bool Follows(Peer peer)
    {
        if (!context.Leader.IsClaimOf(Self))
            return false;
        return peer.Leader.Names(Self, context.Leader.Claim) && peer.Health.Report is not null;
    }
}
