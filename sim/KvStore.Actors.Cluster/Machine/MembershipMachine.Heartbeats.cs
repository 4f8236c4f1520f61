namespace KvStore.Actors.Membership;

internal sealed partial class MembershipMachine
{
    private long _heartbeatAtMs;
    private long _reapAtMs;
    private long _sequenceNr;

    /// <summary>Far longer than gossip takes to announce a new member.</summary>
    private const long StrangerPatienceMs = 60_000;

    /// <summary>More nodes than monitor one member.</summary>
    private const int MaxStrangers = 64;

    // When each node that is not a member here sent its first heartbeat.
    private readonly Dictionary<UniqueAddress, long> _strangers = [];

    // Another cluster may have admitted this node after it had joined this one. Only silence makes that cluster remove
    // it again.
    private void OnHeartbeat(Heartbeat heartbeat, long nowMs)
    {
        if (_phase != Phase.Member || _gossip.HasMember(heartbeat.From))
        {
            _strangers.Remove(heartbeat.From);
        }
        else if (!_strangers.TryGetValue(heartbeat.From, out var sinceMs))
        {
            if (_strangers.Count == MaxStrangers)
                _strangers.Clear();
            _strangers[heartbeat.From] = nowMs;
        }
        else if (nowMs - sinceMs > StrangerPatienceMs)
        {
            return;
        }
        Send(heartbeat.From.Address, new HeartbeatResponse(Self, heartbeat.SequenceNr));
    }

    private void TickHeartbeats(long nowMs)
    {
        _monitor.Tick(nowMs);
        if (nowMs >= _heartbeatAtMs)
        {
            _heartbeatAtMs = nowMs + _settings.HeartbeatIntervalMs;
            _monitor.Refresh(_gossip);
            _sequenceNr++;
            foreach (var node in _monitor.Watched)
                Send(node.Address, new Heartbeat(Self, _sequenceNr));
        }
        if (nowMs >= _reapAtMs)
        {
            _reapAtMs = nowMs + _settings.UnreachableReaperIntervalMs;
            Reap();
        }
    }

    /// <summary>Turns the failure detectors' suspicions into this node's row of verdicts.</summary>
    private void Reap()
    {
        var reachability = _gossip.Reachability;
        foreach (var node in _monitor.Watched)
        {
            if (!_gossip.HasMember(node))
                continue;
            var verdict = reachability.StatusOf(Self, node);
            var isAvailable = _monitor.IsAvailable(node);
            if (verdict is null && !isAvailable)
            {
                Warn($"Marking node [{node.Address}] with uid {node.Uid} as UNREACHABLE");
                reachability = reachability.Unreachable(Self, node);
            }
            else if (verdict is ReachabilityStatus.Unreachable && isAvailable)
            {
                Note($"Marking node [{node.Address}] with uid {node.Uid} as REACHABLE");
                reachability = reachability.Reachable(Self, node);
            }
        }
        if (!ReferenceEquals(reachability, _gossip.Reachability))
            Author(_gossip.WithReachability(reachability));
    }
}
