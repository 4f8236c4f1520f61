namespace KvStore.Actors.Membership;

/// <summary>
/// The members that this node watches, and whether it takes them for reachable. The members form a ring, and each
/// watches the next few, so the heartbeats grow with the members and not with their square.
/// <para>
/// It counts only the time in which this node ran. A process that was stopped, or starved of the processor, has not
/// read the heartbeats that came, and holds that against no other (Dadgar et al. 2018, "Lifeguard: Local health
/// awareness for more accurate failure detection").
/// </para>
/// </summary>
internal sealed class HeartbeatMonitor
{
    /// <summary>Ticks come twice as often. What one is later than this, the node did not run.</summary>
    private const long LongestTickMs = 200;

    private readonly UniqueAddress _self;
    private readonly MembershipSettings _settings;
    private readonly SortedDictionary<UniqueAddress, Peer> _peers = [];
    private readonly List<UniqueAddress> _gone = [];
    private long? _tickedAtMs;
    private long _ranForMs;

    public HeartbeatMonitor(UniqueAddress self, MembershipSettings settings)
    {
        _self = self;
        _settings = settings;
    }

    public IEnumerable<UniqueAddress> Watched => _peers.Keys;

    /// <summary>Time has passed; it is to be called ten times a second.</summary>
    public void Tick(long nowMs)
    {
        _ranForMs += Math.Clamp(nowMs - (_tickedAtMs ?? nowMs), 0, LongestTickMs);
        _tickedAtMs = nowMs;
    }

    /// <summary>
    /// Adjusts the watched to the gossip, and counts those whose first answer is overdue as heard just now.
    /// </summary>
    public void Refresh(Gossip gossip)
    {
        var wanted = Receivers(gossip);
        foreach (var node in wanted)
        {
            if (!_peers.ContainsKey(node))
                _peers[node] = new Peer(new PhiAccrualFailureDetector(_settings), _ranForMs);
        }
        _gone.Clear();
        foreach (var (node, peer) in _peers)
        {
            if (!wanted.Contains(node))
                _gone.Add(node);
            else if (!peer.Detector.IsMonitoring && _ranForMs - peer.SinceMs >= _settings.ExpectedResponseAfterMs)
                peer.Detector.Heartbeat(_ranForMs);
        }
        foreach (var node in _gone)
            _peers.Remove(node);
    }

    public void OnResponse(UniqueAddress node)
    {
        if (_peers.TryGetValue(node, out var peer))
            peer.Detector.Heartbeat(_ranForMs);
    }

    /// <summary>Watches a member as if it were new.</summary>
    public void Reset(UniqueAddress node) =>
        _peers[node] = new Peer(new PhiAccrualFailureDetector(_settings), _ranForMs);

    public bool IsAvailable(UniqueAddress node) =>
        !_peers.TryGetValue(node, out var peer) || peer.Detector.IsAvailable(_ranForMs);

    private SortedSet<UniqueAddress> Receivers(Gossip gossip)
    {
        var receivers = new SortedSet<UniqueAddress>();
        if (!gossip.HasMember(_self))
            return receivers;
        var ring = gossip.Members.Select(static m => m.UniqueAddress)
            .OrderBy(RingPosition)
            .ThenBy(static n => n)
            .ToArray();
        var own = Array.IndexOf(ring, _self);
        var reachable = 0;
        for (var i = 1; i < ring.Length && reachable < _settings.MonitoredByNrOfMembers; i++)
        {
            var node = ring[(own + i) % ring.Length];
            receivers.Add(node);
            // The unreachable do not count towards the number: those that remain must still be watched by enough.
            if (gossip.Reachability.IsReachable(node))
                reachable++;
        }
        // This node goes on asking a member that it calls unreachable, whatever the ring says, or no node could take
        // that back.
        if (gossip.Reachability.Rows.TryGetValue(_self, out var row))
            receivers.UnionWith(row.Verdicts.Keys);
        receivers.Remove(_self);
        return receivers;
    }

    /// <summary>
    /// Neighbours in the ring should not be neighbours in the rack, so the order is not that of the addresses.
    /// </summary>
    private static uint RingPosition(UniqueAddress node) => (uint)node.Uid * 2654435769u;

    private sealed record Peer(PhiAccrualFailureDetector Detector, long SinceMs);
}
