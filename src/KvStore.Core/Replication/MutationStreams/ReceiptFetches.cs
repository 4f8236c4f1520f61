namespace KvStore.Core.Replication.MutationStreams;

/// <summary>
/// A sync session closes a gap without filling the backlog, where this replica looks for receipts if it comes to lead.
/// So it asks the donor for those mutations afterwards.
/// </summary>
internal sealed class ReceiptFetches(ReplicaContext context)
{
    // At most one for each origin.
    private readonly Dictionary<IncarnationId, Fetch> _running = [];

    public bool IsFetching(IncarnationId origin) => _running.ContainsKey(origin);

    public void Begin(IncarnationId origin, long first, long last, IncarnationId donor)
    {
        _running[origin] = new(first, last, context.ElapsedMs + context.Settings.RequestTimeoutMs);
        context.Counters.BackfillsRequested++;
        context.Outbox.SendAtOnce(donor, new BackfillRequest(context.Identity.Incarnation, origin, first));
    }

    /// <summary>Whether the backlog should keep a message that the keyspace has already.</summary>
    public bool Take(Mutations message)
    {
        if (!_running.TryGetValue(message.Origin, out var fetch))
            return false;
        if (message.First < fetch.First || message.Last > fetch.Last)
            return false;
        if (message.First == fetch.First)
            _running[message.Origin] = fetch with { First = message.Last + 1 };
        return true;
    }

    /// <summary>Asks for the rest, if the donor's answer has brought a part.</summary>
    public void OnEnd(BackfillEnd end)
    {
        if (!_running.TryGetValue(end.Origin, out var fetch) || end.From > fetch.First)
            return;
        var hasProgressed = fetch.First > end.From && end.Sent > 0;
        if (hasProgressed && fetch.First <= fetch.Last)
            Begin(end.Origin, fetch.First, fetch.Last, end.Replica);
        else if (hasProgressed || end.From == fetch.First)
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

    private readonly record struct Fetch(long First, long Last, long UntilMs);
}
