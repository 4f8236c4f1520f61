namespace KvStore.Core.Replication.Leader;

/// <summary>
/// Tells a replica that claims the role when to hand it over, and to whom. This is rule 5 at the head of Elector.cs.
/// </summary>
internal sealed class Succession(
    ReplicaContext context, Peers peers, Connectivity links, Candidates candidates, Demand demand)
{
    // The verdict that a follower has outranked this replica for the grace time.
    private readonly Hysteresis _outranked = new(context.Times.GraceMs);

    /// <summary>Set while an operator has chosen this replica. The role then does not follow the clients.</summary>
    public bool IsChosen { get; set; }

    /// <summary>The last follower that this replica has handed over to for its share of the load.</summary>
    public LoadMove? LastLoadMove { get; private set; }

    /// <summary>Forgets that this replica has been outranked.</summary>
    public void ClearVerdict() => _outranked.Reset();

    /// <summary>Compares this replica with its followers.</summary>
    /// <returns>The follower to hand over to now; null to keep the role.</returns>
    public Peer? Tick()
    {
        if (BestOutranking() is { } best)
        {
            // A pause counts against this replica, unless its own work has caused it.
            var pausedMs = peers.Health.IsBusy ? 0 : context.PausedMs;
            _outranked.Fill(context.TickMs + pausedMs);
            return _outranked.IsOn ? best : null;
        }
        _outranked.Drain(context.TickMs, context.Times.PatienceMs);
        return FollowClients();
    }

    /// <summary>The peer that should take over from an ineligible leader; null if there is none.</summary>
    public Peer? FindReplacement()
    {
        // A replica that claimed the role because its candidate did not must not hand it straight back.
        if (!candidates.Reached.Any(candidates.LooksToSelf))
            return null;
        var oldest = peers.Find(candidates.Oldest(isEligible: false));
        return candidates.MayLead(oldest) ? oldest : null;
    }

    // Each move raises the leader's rank, so the moves end while the links stay as they are.
    private Peer? BestOutranking() => candidates.Reached.Where(MaySucceed)
        .Where(peer => links.Of(peer.Replica)?.Outranks(links.Own) == true)
        .OrderBy(static peer => (peer.StartedMs, peer.Replica))
        .MaxBy(peer => links.Of(peer.Replica)!.Value.Rank);

    private Peer? FollowClients()
    {
        // An operator's choice outweighs the load.
        if (IsChosen)
            return null;
        if (demand.Favourite is not { } peer || !MayTakeLoad(peer))
            return null;
        LastLoadMove = new(peer.Name, demand.Percent);
        return peer;
    }

    private bool MayTakeLoad(Peer peer)
    {
        // A node without a vote is often distant, and would slow commits down.
        if (!peers.Health.Votes(peer.Replica))
            return false;
        // The load only breaks a tie of ranks.
        if (links.Of(peer.Replica)?.Rank != links.Own.Rank)
            return false;
        return peer.Health.State == HealthState.Healthy && MaySucceed(peer);
    }

    private bool MaySucceed(Peer peer) =>
        candidates.LooksToSelf(peer) && candidates.MayLead(peer) && !peers.IsForgotten(peer);
}
