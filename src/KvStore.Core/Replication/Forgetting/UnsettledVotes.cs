namespace KvStore.Core.Replication.Forgetting;

/// <summary>
/// Before protocol 16, any voter acts on a majority of votes to forget, without consensus. One that fell silent just
/// after a vote may have done so, and voting against it too could make two sides forget each other.
/// </summary>
internal sealed class UnsettledVotes(ReplicaContext context, Registrations registrations)
{
    // This replica's votes that have not taken effect here, and the voters that may have counted them.
    private readonly HashSet<ReplicaId> _proposed = [];
    private readonly HashSet<ReplicaId> _listeners = [];
    private long _votedMs;

    public bool MayHaveActed(ReplicaId voter) => _listeners.Contains(voter);

    public void Add(IEnumerable<ReplicaId> absent, IEnumerable<ReplicaId> listeners)
    {
        _votedMs = context.ElapsedMs;
        _proposed.UnionWith(absent);
        _listeners.UnionWith(listeners);
    }

    public void Settle()
    {
        _proposed.RemoveWhere(id => registrations.Registry.Find(id) is not { Forgotten: false });
        if (_proposed.Count == 0)
            _listeners.Clear();
        _listeners.RemoveWhere(IsSettled);
        if (_listeners.Count == 0)
            _proposed.Clear();
    }

    private bool IsSettled(ReplicaId listener)
    {
        if (registrations.Registry.Find(listener) is not { Forgotten: false } voter)
            return true;
        // A voter that still has this replica's registry well after the last vote has not acted on it.
        var hasReportedSince = registrations.ReportOf(listener)?.ReceivedMs > _votedMs + context.Times.SettleMs;
        return hasReportedSince && registrations.IsAgreed(voter.Incarnation);
    }
}
