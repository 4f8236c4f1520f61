namespace KvStore.Core.Replication.Sharding;

/// <summary>
/// The proposer of Paxos, with one instance for each epoch. The map of an epoch names the acceptors that decide the
/// next one, so changing them needs no protocol of its own (Lamport's reconfiguration with α = 1).
/// </summary>
internal sealed class MapProposer(
    ReplicaContext context, Registrations registrations, MapStore store, GroupOutbox outbox)
{
    private readonly Dictionary<ReplicaId, MapVote> _votes = [];
    private readonly HashSet<ReplicaId> _damaged = [];
    private MapProposal? _proposal;
    private ulong _highestRound;
    private long _repeatAtMs;
    private bool _isOutbid;

    // True if every group that may have slots is heard, and no node has a newer map.
    private bool _isMapNewest;

    /// <summary>The replicas that should keep the map, if this is the first group.</summary>
    public ReplicaId[] Voters =>
        [.. Present.Concat(registrations.Registry.ReservedVotes.Select(static e => e.ReplicaId)).Order()];

    private ReplicaId[] Present
    {
        get
        {
            var current = registrations.Registry.Current.Where(static e => e.Complete).ToList();
            var hasVoters = current.Exists(static e => e.Votes);
            return [.. current.Where(e => e.Votes || !hasVoters).Select(static e => e.ReplicaId).Order()];
        }
    }

    public void OnAnswer(MapAnswer answer)
    {
        if (_proposal is null || answer.Vote.Epoch != _proposal.Epoch)
            return;
        _highestRound = Math.Max(_highestRound, answer.Vote.Promised.Clock);
        _isOutbid |= answer.Vote.Promised > _proposal.Ballot;
        if (registrations.Registry.Find(answer.Acceptor) is null)
            return;
        if (answer.HasLostVotes)
            _damaged.Add(answer.Acceptor);
        // The acceptor may have voted in a database that it has left since.
        var vote = store.IsForeign(answer.Vote.Value, registrations.Registry)
            ? MapVote.None with { Epoch = answer.Vote.Epoch, Promised = answer.Vote.Promised }
            : answer.Vote;
        // A late promise must not replace the same acceptor's acceptance.
        if (answer.Vote.Promised == _proposal.Ballot
            && _votes.GetValueOrDefault(answer.Acceptor)?.Accepted != _proposal.Ballot)
            _votes[answer.Acceptor] = vote;
    }

    /// <summary>Takes the next step towards a decision on the next epoch.</summary>
    /// <param name="wanted">The map to propose; null to only prepare, and finish what another proposer began.</param>
    /// <param name="nodes">The heartbeats of the live nodes.</param>
    public void Propose(SlotMap? wanted, IReadOnlyList<NodeHeartbeat> nodes)
    {
        var map = store.Map;
        _isMapNewest = nodes.All(n => n.Epoch <= map.Epoch) && AreAllOwnersHeard(map, nodes);
        if (_proposal is null || NeedsNewBallot(_proposal, map))
        {
            _votes.Clear();
            _damaged.Clear();
            _isOutbid = false;
            Send(new(map.Lineage, map.Epoch + 1, new(++_highestRound, context.Identity.Incarnation), Value: null));
        }
        else if (_proposal.Value is { } value)
        {
            if (HasQuorum(vote => vote.Accepted == _proposal.Ballot))
                Announce(value);
            else
                RepeatIfDue(_proposal);
        }
        else if (!HasQuorum(static _ => true))
        {
            RepeatIfDue(_proposal);
        }
        else if ((_votes.Values.MaxBy(static v => v.Accepted)!.Value ?? wanted) is { } chosen)
        {
            if (_votes.Values.All(static v => v.Value is null))
                store.NoteNextUndecided();
            Send(_proposal with { Value = chosen });
        }
    }

    private bool NeedsNewBallot(MapProposal proposal, SlotMap map)
    {
        var isForNextMap = proposal.Epoch == map.Epoch + 1 && proposal.Lineage == map.Lineage;
        if (!isForNextMap || proposal.Ballot.Incarnation != context.Identity.Incarnation)
            return true;
        // The pause gives the proposer of the higher ballot time to finish.
        return _isOutbid && context.ElapsedMs >= _repeatAtMs;
    }

    private bool AreAllOwnersHeard(SlotMap map, IReadOnlyList<NodeHeartbeat> nodes)
    {
        // The initial map names the default group, whether the cluster has one or not.
        if (map.Epoch == 0)
            return true;
        return map.Groups.Where(MayOwnSlots)
            .All(group => nodes.Any(n => n.Group == group.Name && !n.Is(NodeTraits.Recovering)));
    }

    // If every acceptor has lost its votes, a group may have received slots in an epoch that none of them remembers.
    private bool MayOwnSlots(GroupSlots group) =>
        !group.Owned.IsEmpty || (!group.IsDraining && store.Map.Acceptors.All(_damaged.Contains));

    private bool HasQuorum(Func<MapVote, bool> agrees)
    {
        var registry = registrations.Registry;
        var acceptors = store.Map.Acceptors.Select(HolderOf)
            .Where(k => registry.Find(k) is null or { Forgotten: false } or { KeepsVote: true, Votes: true })
            .Distinct().ToArray();
        var majority = new Voters(store.Map.Acceptors.Count).Majority;
        if (acceptors.Count(k => Agrees(k) && !_damaged.Contains(k)) >= majority)
            return true;
        // The first map has no acceptors, and a majority of later ones may have lost their data or votes. Then all that
        // are left must agree, or all voters if none is left, and no lost decision may have reached another group.
        if (!Array.Exists(acceptors, k => registry.Find(k) is not null))
            acceptors = Present;
        return _isMapNewest && acceptors.Length > 0 && Array.TrueForAll(acceptors, Agrees);

        bool Agrees(ReplicaId acceptor) => _votes.TryGetValue(acceptor, out var vote) && agrees(vote);
    }

    // A voter keeps its votes on the map when it is forgotten and returns.
    private ReplicaId HolderOf(ReplicaId acceptor) =>
        registrations.Registry.Find(acceptor) is { KeepsVote: true, Votes: true } former
            ? registrations.Registry.EverVoted.First(e => e.VoterId == former.VoterId).ReplicaId
            : acceptor;

    // Once for each round of answers, so that the turn ends even if this replica does not adopt the map.
    private void Announce(SlotMap decided)
    {
        _votes.Clear();
        outbox.SendToAllGroups(new MapUpdate(context.Identity.Incarnation, decided));
    }

    private void RepeatIfDue(MapProposal proposal)
    {
        if (context.ElapsedMs >= _repeatAtMs)
            Send(proposal);
    }

    private void Send(MapProposal proposal)
    {
        _proposal = proposal;
        _repeatAtMs = context.ElapsedMs + context.Settings.StatusIntervalMs;
        outbox.SendToOwnGroup(proposal);
    }
}
