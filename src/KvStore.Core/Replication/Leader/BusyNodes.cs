namespace KvStore.Core.Replication.Leader;

/// <summary>
/// The nodes that have recently been in a long turn. Requests wait longer for them, as a client of Redis waits behind a
/// slow command. Failure detection does not use this, and no safety rule depends on it.
/// </summary>
public sealed class BusyNodes
{
    /// <summary>About a second of busy signals. A node under steady load sends a status before that.</summary>
    public const int SignalsOfLongTurn = 4;

    /// <summary>Three turns of the longest kind: a draft, its commit, and the same on the followers.</summary>
    private const long MaxPatienceMs = 30_000;

    private static readonly long DefaultQuorumTimeoutMs = new ReplicaSettings().QuorumTimeoutMs;

    private readonly ReplicaContext _context;
    private readonly Peers _peers;
    private readonly Elector _election;

    // On the election's clock. Bounded by the membership, since entries expire.
    private readonly Dictionary<IncarnationId, long> _untilMs = [];
    private readonly Dictionary<IncarnationId, (int Count, long AtMs)> _signals = [];
    private long _groupUntilMs;

    internal BusyNodes(ReplicaContext context, Peers peers, Elector election)
    {
        (_context, _peers, _election) = (context, peers, election);
    }

    /// <summary>The time to add to a wait for this group.</summary>
    public long PatienceMs => _election.RunningMs < _groupUntilMs ? MaxPatienceMs : 0;

    /// <summary>The same for a round. A timeout that the operator has chosen stays as it is.</summary>
    public long QuorumPatienceMs => _context.Settings.QuorumTimeoutMs == DefaultQuorumTimeoutMs ? PatienceMs : 0;

    /// <summary>The time to add to a wait for one node of any group.</summary>
    public long PatienceMsWith(IncarnationId node) => _untilMs.ContainsKey(node) ? MaxPatienceMs : 0;

    /// <summary>Notes a long turn or transfer of any node. Afterwards it has the usual time to answer.</summary>
    public void Note(IncarnationId node)
    {
        var untilMs = _untilMs[node] = _election.RunningMs + _context.Settings.ForwardTimeoutMs;
        if (node == _context.Identity.Incarnation || _peers.Find(node) is not null)
            _groupUntilMs = untilMs;
    }

    internal void OnStillBusy(IncarnationId node)
    {
        var count = _signals.GetValueOrDefault(node).Count + 1;
        _signals[node] = (count, _election.RunningMs);
        if (count >= SignalsOfLongTurn)
            Note(node);
    }

    internal void OnStatus(IncarnationId node) => _signals.Remove(node);

    internal void Tick()
    {
        foreach (var (node, signals) in _signals)
        {
            if (_election.RunningMs - signals.AtMs >= _context.Settings.LeaderTimeoutMs)
                _signals.Remove(node);
        }
        foreach (var (node, untilMs) in _untilMs)
        {
            if (untilMs <= _election.RunningMs)
                _untilMs.Remove(node);
        }
    }
}
