namespace KvStore.Core.Replication.Leader;

/// <summary>The election among the voters that one replica hears. It may be one leader timeout old.</summary>
/// <param name="Voters">The number of voters, reachable or not.</param>
/// <param name="Heard">Those that are alive, this replica included if it votes.</param>
/// <param name="Leader">The active leader that a majority of all voters follows; null if none is known.</param>
public readonly record struct MajorityView(int Voters, int Heard, IncarnationId? Leader)
{
    /// <summary>The size of a majority.</summary>
    public int Majority => new Voters(Voters).Majority;

    internal static MajorityView Of(
        ReplicaContext context, Peers peers, Elector election, IReadOnlyList<RegisteredReplica> voters, int size)
    {
        var views = peers.All.Where(peers.IsLive).ToDictionary(static p => p.Replica, static p => p.Leader);
        views[context.Identity.Incarnation] = election.View with { IsActive = election.IsLeading };
        var votes = voters.Where(v => views.ContainsKey(v.Incarnation)).Select(v => views[v.Incarnation]).ToList();
        foreach (var (replica, view) in views)
        {
            var followers = votes.Count(vote => vote.Names(replica, view.Claim));
            if (view.IsActive && new Voters(size).IsMajority(followers))
                return new(size, votes.Count, replica);
        }
        return new(size, votes.Count, Leader: null);
    }
}
