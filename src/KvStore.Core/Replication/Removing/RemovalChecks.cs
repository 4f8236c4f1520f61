namespace KvStore.Core.Replication.Removing;

/// <summary>The conditions of a removal. Each check returns a sentence for the operator, or null if it holds.</summary>
internal sealed class RemovalChecks(
    ReplicaContext context, Peers peers, Origins origins, OriginCloser closer, Electorate electorate, Groups groups)
{
    // The peers go on writing, so only the mutations that were here when the wait began are awaited.
    private VersionVector? _position;

    private ReplicaRegistry Registry => peers.Registry;

    private IncarnationId Self => context.Identity.Incarnation;

    /// <summary>Why a node of this group must not be removed now.</summary>
    public string? Refusal(string name)
    {
        if (!context.Stage.IsServing)
            return $"{context.Identity.Name} is loading; try again when it serves";
        if (HaveHistoriesDiverged())
            return "the nodes have different histories; 'kv doctor' says how to choose one";
        var all = Registry.Current.Concat(Registry.ReservedVotes).ToList();
        if (all.Find(e => e.Name == name) is not { } entry)
            return $"group {groups.Name} has no replica '{name}'; 'kv replicas' lists them";
        if (all.Where(e => !Serves(e)).MinBy(e => e.Name != name) is { } missing)
            return DescribeMissing(missing, name);
        if (all.Count == 1)
            return DescribeLast(name);
        var voters = all.FindAll(e => e.Votes && e != entry);
        if (voters.Count == 0)
            return $"{name} is the only voter; run 'kv voters add NODE' first";
        if (entry.Durable && !voters.Exists(static e => e.Durable))
            return $"{name} is the last node with a data folder; the other voters keep the data only in memory";
        if (groups.Map.IsRebalancing)
            return "a rebalance is running; wait for it to end, or cancel it";
        if (!voters.Exists(IsEligible))
            return $"no voter but {name} can lead; 'kv doctor' says why";
        return null;
    }

    /// <summary>Whether exactly half of the voters serve, so that they need this replica for a majority.</summary>
    public bool IsVoteNeeded()
    {
        var serving = electorate.Voters.Count(Serves);
        return electorate.Total.MeetsEveryMajority(serving) && !electorate.Total.IsMajority(serving);
    }

    /// <summary>Whether every other replica serves, and knows the same voters.</summary>
    public bool AllAgree() => Awaited(static (_, _) => true) is null;

    /// <summary>Why the voters, or the acceptors of the slot map, still need this replica.</summary>
    public string? VoteObstacle()
    {
        if (OwnEntryWithoutVote() is not { } self)
            return "waiting for the leader to take its vote";
        if (Awaited((entry, status) => !entry.Votes || status.Vote.Epoch == electorate.Epoch) is { } installing)
            return $"waiting for {installing} to install the new voters";
        var isAcceptor = groups.Map.Acceptors.Any(id => Registry.Find(id)?.VoterId == self.VoterId);
        if (isAcceptor || Awaited((_, status) => status.MapEpoch >= groups.Map.Epoch) is not null)
            return "waiting for the others to take over the slot map";
        return null;
    }

    /// <summary>Why this replica, which refuses writes by now, may still have the only copy of one.</summary>
    public string? WritesObstacle()
    {
        var (position, beyondGaps) = (_position ??= origins.Vector(), closer.HeldBeyond);
        return Awaited(HasAll) is { } names ? $"waiting for {names} to sync its writes" : null;

        bool HasAll(RegisteredReplica _, ReplicaStatus status)
        {
            // Users and settings are not mutations, so no vector shows them.
            if (status.Users != context.DefinitionsHash)
                return false;
            // A vector omits the writes beyond a gap, so the peer must have closed their origins.
            if (!Array.TrueForAll(beyondGaps, origin => status.Synced[origin].IsClosed))
                return false;
            return status.Synced.Covers(position) && status.Synced[Self].Number >= origins.Pending.Last;
        }
    }

    // This replica's entry once it serves without a vote, and another replica has one; null until then.
    private RegisteredReplica? OwnEntryWithoutVote()
    {
        if (!context.Stage.IsServing)
            return null;
        if (Registry.FindCurrent(Self) is not { Votes: false } self)
            return null;
        return electorate.Voters.Count > 0 ? self : null;
    }

    // The names of the other replicas that have not reported that they are done; null if all of them have.
    private string? Awaited(Func<RegisteredReplica, ReplicaStatus, bool> isDone)
    {
        var names = Registry.Current.Where(IsAwaited).Select(static e => e.Name).Order(StringComparer.Ordinal).ToList();
        return names.Count == 0 ? null : string.Join(", ", names);

        bool IsAwaited(RegisteredReplica entry)
        {
            if (entry.Incarnation == Self)
                return false;
            if (CurrentStatus(entry) is not { } status)
                return true;
            return !isDone(entry, status);
        }
    }

    private ReplicaStatus? CurrentStatus(RegisteredReplica entry)
    {
        // An old status does not count: its sender may have lost its disk since.
        if (!Serves(entry))
            return null;
        // A status under another registry may be about other voters.
        if (!peers.Registrations.IsAgreed(entry.Incarnation))
            return null;
        return peers.Registrations.ReportOf(entry.ReplicaId)?.Status;
    }

    private bool Serves(RegisteredReplica entry)
    {
        if (entry.Forgotten)
            return false;
        return entry.Incarnation == Self || peers.IsLive(peers.Find(entry.Incarnation));
    }

    private bool HaveHistoriesDiverged() =>
        context.Stage.IsDisputed || peers.All.Any(peer => peer.IsHeard && peers.HasDivergentHistory(peer));

    // The voter serves, so it is this replica unless it is a peer.
    private bool IsEligible(RegisteredReplica voter) =>
        (peers.Find(voter.Incarnation)?.Leader ?? context.Leader).IsEligible;

    private string DescribeMissing(RegisteredReplica missing, string name)
    {
        if (peers.Find(missing.Incarnation) is { Ready: false, IsHeard: true })
            return $"{missing.Name} is loading; try again when it serves";
        if (missing.Name == name)
            return $"{name} is absent, and may have writes that no other node has; start it and try again, "
                + $"or give those writes up with 'kv forget {name}'";
        return $"{missing.Name} is absent, so the rest could lose their majority; start it, "
            + $"or run 'kv forget {missing.Name}' if it is gone for good";
    }

    private string DescribeLast(string name)
    {
        var (map, group) = (groups.Map, groups.Name);
        if (!groups.IsActive)
            return $"{name} is the last node, and has the only copy of the data";
        if (map.FirstGroup == group || !map[group].Owned.With(map[group].Target).IsEmpty)
            return $"{name} is the last node of group {group}; run 'kv rebalance --drain {group}' first";
        return $"{name} is the last node of group {group}, which has no slots; run 'kv cluster leave {name}'";
    }
}
