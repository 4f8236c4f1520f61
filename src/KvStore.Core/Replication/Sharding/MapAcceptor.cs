namespace KvStore.Core.Replication.Sharding;

/// <summary>
/// The acceptor of Paxos for the next slot map. It answers with its whole vote, once that is on disk.
/// </summary>
internal sealed class MapAcceptor(
    ReplicaContext context, Registrations registrations, MapStore store, GroupOutbox outbox)
{
    // Bounded by the replicas of the group that believe that they lead it.
    private readonly HashSet<IncarnationId> _proposers = [];

    public void OnProposal(MapProposal proposal)
    {
        var (map, proposer) = (store.Map, proposal.Ballot.Incarnation);
        // Its earlier vote may be later in the log.
        if (context.Stage.IsRecovering)
            return;
        if (proposal.Epoch <= map.Epoch)
        {
            outbox.Send(proposer, new MapUpdate(context.Identity.Incarnation, map));
            return;
        }
        if (proposal.Epoch != map.Epoch + 1 || proposal.Lineage != map.Lineage
            || store.IsForeign(proposal.Value, registrations.Registry))
            return;
        var vote = store.Vote.Epoch == proposal.Epoch ? store.Vote : MapVote.None with { Epoch = proposal.Epoch };
        if (proposal.Ballot >= vote.Promised && proposal.Value is not null && proposal.Ballot != vote.Accepted)
            store.Cast(new(proposal.Epoch, proposal.Ballot, proposal.Ballot, proposal.Value));
        else if (proposal.Ballot > vote.Promised)
            store.Cast(vote with { Promised = proposal.Ballot });
        _proposers.Add(proposer);
    }

    public void Settle()
    {
        if (_proposers.Count == 0 || !store.IsDurable)
            return;
        var answer = new MapAnswer(context.Identity.ReplicaId, store.Vote) { HasLostVotes = store.HasLostVotes };
        foreach (var proposer in _proposers)
            outbox.Send(proposer, answer);
        _proposers.Clear();
    }
}
