using KvStore.Commands.Sessions;
using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Forwarding.Caller;

/// <summary>Chooses the node for a <see cref="Target"/>, and knows since when there has been none.</summary>
internal sealed class NodeChooser(Replica replica)
{
    /// <summary>A node that has refused a request is left alone for this long, until its heartbeat says so.</summary>
    private const long ClosedMs = 1_000;

    /// <summary>The same for a node that is stopping, or is heard but does not hear this one.</summary>
    private const long UnreachableMs = 10_000;

    private readonly Dictionary<IncarnationId, (long UntilMs, bool MayLead)> _avoided = [];
    private readonly Dictionary<(string Group, Target Target), long> _missingSinceMs = [];
    private readonly Dictionary<string, long> _turns = new(StringComparer.Ordinal);

    // Valid until the next tick.
    private readonly Dictionary<string, (IncarnationId[] Replicas, IncarnationId? Leader)> _groups =
        new(StringComparer.Ordinal);

    private long NowMs => replica.Groups.RunningMs;

    /// <summary>The leader of a group; null if none is known. This node counts only for a round.</summary>
    public IncarnationId? LeaderOf(string group, Target target = Target.Leader)
    {
        if (group != replica.Groups.Name)
            return NodesOf(group).Leader;
        if (target == Target.Round && replica.Leadership.HasRole)
            return replica.Incarnation;
        if (replica.Leadership.Followed is { } leader && MayLead(leader))
            return leader;
        return null;
    }

    /// <summary>A replica of a group: the one given if it is usable, or the next in turn; null for none.</summary>
    public IncarnationId? ReplicaOf(string group, IncarnationId? last)
    {
        if (group == replica.Groups.Name)
            return replica.Incarnation;
        var replicas = NodesOf(group).Replicas;
        if (last is { } node && Array.IndexOf(replicas, node) >= 0)
            return node;
        if (replicas.Length == 0)
            return null;

        // Callers begin at different nodes.
        var turn = _turns[group] = _turns.GetValueOrDefault(group, (uint)replica.Incarnation.Value) + 1;
        return replicas[turn % replicas.Length];
    }

    /// <summary>
    /// The replica of another group for a connection that also uses its leader: the chosen one if it is known to reach
    /// that leader, and otherwise the leader. A replica does not wait for the writes of a node that it does not hear.
    /// </summary>
    public IncarnationId BesideLeader(IncarnationId chosen, IncarnationId leader, string group)
    {
        if (IsKnownToReach(chosen, leader))
            return chosen;
        var isUsable = Array.IndexOf(NodesOf(group).Replicas, leader) >= 0;
        return isUsable ? leader : chosen;
    }

    /// <summary>The live node of a group that made a cursor; null if there is none.</summary>
    public IncarnationId? MakerOf(ulong cursor, string group)
    {
        foreach (var node in NodesOf(group).Replicas)
        {
            if (CursorTag.IsFrom(cursor, node))
                return node;
        }
        return null;
    }

    /// <summary>Whether a group has a live node.</summary>
    public bool IsUp(string group) => group == replica.Groups.Name || NodesOf(group).Replicas.Length > 0;

    /// <summary>Whether round trips succeed to another replica of a group, but not to this one.</summary>
    public bool HasBetterThan(IncarnationId node, string group) =>
        replica.Health.Of(node).Report is null
        && replica.Groups.Nodes.Any(other => other.Group == group && replica.Health.Of(other.Replica).Report is { });

    /// <summary>Notes that a command has found no node, and returns for how long there has been none.</summary>
    public long NoteMissing(string group, Target target)
    {
        _missingSinceMs.TryAdd((group, target), NowMs);
        return NowMs - _missingSinceMs[(group, target)];
    }

    public void NoteFound(string group, Target target) => _missingSinceMs.Remove((group, target));

    public void AvoidClosed(IncarnationId node) => Avoid(node, ClosedMs, mayLead: false);

    public void AvoidUnanswered(IncarnationId node) => Avoid(node, ClosedMs, mayLead: true);

    public void AvoidLeaving(IncarnationId node) => Avoid(node, UnreachableMs, mayLead: false);

    /// <summary>Its leader commands have no other node to go to, so they try a new link.</summary>
    public void AvoidUnreachable(IncarnationId node) => Avoid(node, UnreachableMs, mayLead: true);

    public void Tick()
    {
        _groups.Clear();
        foreach (var (node, avoided) in _avoided)
        {
            if (avoided.UntilMs <= NowMs)
                _avoided.Remove(node);
        }

        foreach (var ((group, target), _) in _missingSinceMs)
        {
            if (HasNode(group, target))
                _missingSinceMs.Remove((group, target));
        }
    }

    private bool HasNode(string group, Target target)
    {
        if (target == Target.Replica)
            return IsUp(group);
        if (group == replica.Groups.Name && replica.Leadership.IsLeading)
            return true;
        return LeaderOf(group) is not null;
    }

    private bool IsKnownToReach(IncarnationId node, IncarnationId leader)
    {
        if (replica.Health.Of(node).Report is not { } report)
            return false;
        return report.Reach.MajorityLeader == leader || report.Voters.Contains(leader);
    }

    private void Avoid(IncarnationId node, long forMs, bool mayLead)
    {
        if (_avoided.GetValueOrDefault(node).UntilMs < NowMs + forMs)
            _avoided[node] = (NowMs + forMs, mayLead);
        _groups.Clear();
    }

    private bool MayLead(IncarnationId node) => !_avoided.TryGetValue(node, out var avoided) || avoided.MayLead;

    // A node that has refused this cluster's map serves another database. A new one adopts the map within a moment. One
    // that refuses writes is used only if all do, so that reads go on.
    private (IncarnationId[] Replicas, IncarnationId? Leader) NodesOf(string group)
    {
        if (_groups.TryGetValue(group, out var known))
            return known;
        var groups = replica.Groups;
        var serving = groups.Present
            .Where(node => node.Group == group && node.Is(NodeTraits.Serving) && node.Lineage == groups.Map.Lineage)
            .ToList();
        var leader = serving.Where(node => node.Is(NodeTraits.Leader) && MayLead(node.Replica))
            .MaxBy(node => (
                replica.Leadership.HasMajority(node.Replica), !_avoided.ContainsKey(node.Replica),
                node.Is(NodeTraits.Eligible)));
        serving.RemoveAll(node => _avoided.ContainsKey(node.Replica));
        if (serving.Exists(static node => node.Is(NodeTraits.Eligible)))
            serving.RemoveAll(static node => !node.Is(NodeTraits.Eligible));

        // One that is slow, flaps or is cut off from its group would make commands wait.
        var best = serving.Select(PathTo).DefaultIfEmpty().Max();
        if (group != groups.Name)
            serving.RemoveAll(node => PathTo(node) < best);
        return _groups[group] = ([.. serving.Select(static node => node.Replica)], leader?.Replica);
    }

    // The worse of a node's health from here, and in its own group.
    private HealthState PathTo(NodeHeartbeat node) => replica.Health.Of(node.Replica) switch
    {
        { Answers: false } => HealthState.Absent,
        { Report.Reach.State: var inGroup, State: var fromHere } when inGroup < fromHere => inGroup,
        var health => health.State,
    };
}
