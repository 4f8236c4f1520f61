namespace KvStore.Core.Replication.MutationStreams;

/// <summary>
/// A sync session closes a gap without filling the backlog, where this replica looks for receipts if it comes to lead.
/// So it asks for those mutations afterwards: first the donor, and then the other peers, since the donor's backlog may
/// have the same hole.
/// </summary>
internal sealed class ReceiptFetches(ReplicaContext context, Peers peers)
{
    // At most one for each origin.
    private readonly Dictionary<IncarnationId, Fetch> _running = [];

    /// <summary>True while a peer that is present has been asked.</summary>
    public bool AwaitsAnswer => _running.Values.Any(fetch => peers.Health.IsPresent(fetch.Asked.Donor));

    public bool IsFetching(IncarnationId origin) => _running.ContainsKey(origin);

    /// <summary>Fetches a range of mutations, after those that an earlier session has left to fetch.</summary>
    public void Begin(IncarnationId origin, long first, long last, IncarnationId donor)
    {
        if (_running.TryGetValue(origin, out var fetch))
            fetch.Last = last;
        else
            Ask(origin, _running[origin] = new() { First = first, Last = last }, donor);
    }

    /// <summary>Whether the backlog should keep a message that the keyspace has already.</summary>
    public bool Take(Mutations message)
    {
        if (!_running.TryGetValue(message.Origin, out var fetch))
            return false;
        if (message.Last < fetch.First || message.First > fetch.Last)
            return false;
        if (message.First <= fetch.First)
            fetch.First = message.Last + 1;
        return true;
    }

    /// <summary>Asks for the rest, when an answer has ended.</summary>
    public void OnEnd(BackfillEnd end)
    {
        if (!_running.TryGetValue(end.Origin, out var fetch) || (end.Replica, end.From) != fetch.Asked)
            return;
        if (fetch.First == end.From)
            fetch.Exhausted.Add(end.Replica);
        if (fetch.First <= fetch.Last && NextDonor(end.Origin, fetch) is { } donor)
            Ask(end.Origin, fetch, donor);
        else
            _running.Remove(end.Origin);
    }

    /// <summary>Gives up those whose answer is lost.</summary>
    public void Tick()
    {
        foreach (var (origin, fetch) in _running)
        {
            if (context.ElapsedMs >= fetch.UntilMs)
                _running.Remove(origin);
        }
    }

    public void Clear() => _running.Clear();

    private IncarnationId? NextDonor(IncarnationId origin, Fetch fetch)
    {
        if (!fetch.Exhausted.Contains(fetch.Asked.Donor))
            return fetch.Asked.Donor;
        var holders = peers.All.Where(peer => peer.IsPresent && peer.Vector[origin].Number >= fetch.First);
        return holders.FirstOrDefault(peer => !fetch.Exhausted.Contains(peer.Replica))?.Replica;
    }

    private void Ask(IncarnationId origin, Fetch fetch, IncarnationId donor)
    {
        fetch.Asked = (donor, fetch.First);
        fetch.UntilMs = context.ElapsedMs + context.Settings.RequestTimeoutMs;
        context.Counters.BackfillsRequested++;
        context.Outbox.SendAtOnce(donor, new BackfillRequest(context.Identity.Incarnation, origin, fetch.First));
    }

    private sealed class Fetch
    {
        public long First { get; set; }

        public long Last { get; set; }

        public (IncarnationId Donor, long From) Asked { get; set; }

        public long UntilMs { get; set; }

        /// <summary>The peers whose answer has brought nothing.</summary>
        public List<IncarnationId> Exhausted { get; } = [];
    }
}
