namespace KvStore.Core.Replication.Sharding;

/// <summary>
/// The members of other groups, and the last heartbeat of every other node. Bounded by the membership.
/// </summary>
internal sealed class NodeDirectory(ReplicaContext context, Peers peers)
{
    private readonly Dictionary<string, (string Group, long SinceMs)> _foreign = new(StringComparer.Ordinal);
    private readonly Dictionary<IncarnationId, NodeHeartbeat> _heartbeats = [];
    private readonly Dictionary<string, NodeHeartbeat> _lastRemoved = new(StringComparer.Ordinal);
    private long _tickedMs;

    /// <summary>Milliseconds in which this replica was running. Its own pauses are not a peer's silence.</summary>
    public long RunningMs { get; private set; }

    /// <summary>The addresses of the seeds that have been members of other groups.</summary>
    public HashSet<string> ForeignSeeds { get; } = new(StringComparer.Ordinal);

    public bool HasOtherGroups => _foreign.Values.Any(static member => member.Group != SlotMap.SpareGroup);

    public IEnumerable<NodeHeartbeat> Others => _heartbeats.Values;

    public IEnumerable<NodeHeartbeat> Heard => Others.Where(node => !peers.Health.Of(node.Replica).IsSilent);

    /// <summary>The group of each member outside this one, by member.</summary>
    public IEnumerable<(string Member, string Group)> ForeignMembers =>
        _foreign.Select(static member => (member.Key, member.Value.Group));

    /// <summary>True for a while if there are other groups, and none of their nodes has been heard yet.</summary>
    public bool AwaitsOtherGroups =>
        HasOtherGroups && !Others.Any(IsOfOtherGroup) && _foreign.Values.All(member => IsRecent(member.SinceMs));

    /// <summary>True for a while if a member of another group has not been heard yet.</summary>
    public bool AwaitsHeartbeats => _foreign.Any(member =>
        member.Value.Group != SlotMap.SpareGroup && IsRecent(member.Value.SinceMs) && !HasHeartbeatOf(member.Key));

    /// <summary>True if every member of another group has sent a heartbeat, and no heartbeat shows a map.</summary>
    public bool AreAllWithoutMap => Others.All(static node => node.Epoch == 0) && _foreign.Keys.All(HasHeartbeatOf);

    public NodeHeartbeat? Find(IncarnationId node) => _heartbeats.GetValueOrDefault(node);

    /// <summary>
    /// Whether a node is of another group, and no heartbeats suggest that this has forgotten it. A forgotten node
    /// counts more replicas than most of its peers do.
    /// </summary>
    public bool IsCurrentElsewhere(IncarnationId node)
    {
        if (Find(node) is not { } own || own.Group == context.Settings.Group.Name)
            return false;
        var others = Heard.Where(n => n != own && n.Group == own.Group && n.Is(NodeTraits.Serving)).ToList();
        return 2 * others.Count(other => other.Registered < own.Registered) <= others.Count;
    }

    /// <summary>The group whose commit origin this is; null for any other origin.</summary>
    public string? GroupOfCommits(IncarnationId origin) =>
        Others.FirstOrDefault(node => IncarnationId.OfCommits(node.Generation) == origin)?.Group;

    public void Tick()
    {
        RunningMs += Math.Min(context.ElapsedMs - _tickedMs, context.Settings.StatusIntervalMs);
        _tickedMs = context.ElapsedMs;
    }

    public void AddForeign(string member, string group) => _foreign.TryAdd(member, (group, RunningMs));

    /// <summary>The heartbeat of the member that a group has lost last; null if it has lost none.</summary>
    public NodeHeartbeat? LastRemovedFrom(string group) => _lastRemoved.GetValueOrDefault(group);

    /// <summary>Forgets a member. One heartbeat is kept for each group that owns slots in the map.</summary>
    public void Remove(string member, SlotMap map)
    {
        if (Others.FirstOrDefault(heartbeat => heartbeat.Member == member) is { } last)
            _lastRemoved[last.Group] = last;
        foreach (var group in _lastRemoved.Keys.Where(group => map[group].Owned.IsEmpty).ToList())
            _lastRemoved.Remove(group);
        _foreign.Remove(member);
        RemoveHeartbeatsOf(member);
    }

    /// <summary>Whether a heartbeat is from a member, and names the group that the membership has for it.</summary>
    public bool IsOfMember(NodeHeartbeat heartbeat)
    {
        if (heartbeat.Replica == context.Identity.Incarnation)
            return false;
        if (heartbeat.Group == context.Settings.Group.Name)
            return peers.Members.ContainsKey(heartbeat.Member);
        return _foreign.TryGetValue(heartbeat.Member, out var member) && member.Group == heartbeat.Group;
    }

    public void Note(NodeHeartbeat heartbeat)
    {
        if (Find(heartbeat.Replica) is not { } known)
            RemoveHeartbeatsOf(heartbeat.Member);
        else if (known.Sequence >= heartbeat.Sequence)
            return;
        _heartbeats[heartbeat.Replica] = heartbeat;
        peers.Health.OnHeartbeat(heartbeat);
    }

    private bool IsRecent(long sinceMs) => RunningMs - sinceMs < context.Settings.SilenceMs;

    private bool IsOfOtherGroup(NodeHeartbeat node) =>
        node.Group != context.Settings.Group.Name && node.Group != SlotMap.SpareGroup;

    private bool HasHeartbeatOf(string member) => Others.Any(heartbeat => heartbeat.Member == member);

    private void RemoveHeartbeatsOf(string member)
    {
        foreach (var heartbeat in Others.Where(heartbeat => heartbeat.Member == member).ToList())
            _heartbeats.Remove(heartbeat.Replica);
    }
}
