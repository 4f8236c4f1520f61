using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Replication.Sharding;

/// <summary>The members of other groups, and the last card of every other node. Bounded by the membership.</summary>
internal sealed class NodeDirectory(ReplicaContext context, Peers peers)
{
    private readonly Dictionary<string, (string Group, long SinceMs)> _foreign = new(StringComparer.Ordinal);
    private readonly Dictionary<IncarnationId, (NodeCard Card, long HeardMs)> _cards = [];
    private readonly Dictionary<string, NodeCard> _lastRemoved = new(StringComparer.Ordinal);
    private long _tickedMs;

    /// <summary>Milliseconds in which this replica was running. Its own pauses are not a peer's silence.</summary>
    public long RunningMs { get; private set; }

    public bool HasOtherGroups => _foreign.Values.Any(static member => member.Group != SlotMap.SpareGroup);

    public IEnumerable<NodeCard> Others => _cards.Values.Select(static known => known.Card);

    /// <summary>The group of each member outside this one, by member.</summary>
    public IEnumerable<(string Member, string Group)> ForeignMembers =>
        _foreign.Select(static member => (member.Key, member.Value.Group));

    /// <summary>True for a while if there are other groups, and none of their nodes has been heard yet.</summary>
    public bool AwaitsOtherGroups =>
        HasOtherGroups
        && !Others.Any(card => card.Group != context.Settings.Group.Name && card.Group != SlotMap.SpareGroup)
        && _foreign.Values.All(member => RunningMs - member.SinceMs < context.Settings.SilenceMs);

    /// <summary>True for a while if a member of another group has not been heard yet.</summary>
    public bool AwaitsCards => _foreign.Any(member => member.Value.Group != SlotMap.SpareGroup
        && RunningMs - member.Value.SinceMs < context.Settings.SilenceMs
        && !Others.Any(card => card.Member == member.Key));

    public NodeCard? Find(IncarnationId node) => _cards.TryGetValue(node, out var known) ? known.Card : null;

    /// <summary>Whether a node was heard recently. Akka's failure detector is too slow to route by.</summary>
    public bool IsAlive(IncarnationId node) =>
        node == context.Identity.Incarnation
        || (_cards.TryGetValue(node, out var known) && RunningMs - known.HeardMs < context.Settings.LeaderTimeoutMs);

    public void Tick()
    {
        RunningMs += Math.Min(context.ElapsedMs - _tickedMs, context.Settings.StatusIntervalMs);
        _tickedMs = context.ElapsedMs;
    }

    public void AddForeign(string member, string group) => _foreign.TryAdd(member, (group, RunningMs));

    /// <summary>The card of the member that a group has lost last; null if it has lost none.</summary>
    public NodeCard? LastRemovedFrom(string group) => _lastRemoved.GetValueOrDefault(group);

    /// <summary>Forgets a member. One card is kept for each group that owns slots in the map.</summary>
    public void Remove(string member, SlotMap map)
    {
        if (Others.FirstOrDefault(card => card.Member == member) is { } last)
            _lastRemoved[last.Group] = last;
        foreach (var group in _lastRemoved.Keys.Where(group => map[group].Owned.IsEmpty).ToList())
            _lastRemoved.Remove(group);
        _foreign.Remove(member);
        RemoveCardsOf(member);
    }

    /// <summary>Whether a card is from a member, and names the group that the membership has for it.</summary>
    public bool IsOfMember(NodeCard card) => card.Replica != context.Identity.Incarnation
        && (card.Group == context.Settings.Group.Name
            ? peers.Members.ContainsKey(card.Member)
            : _foreign.TryGetValue(card.Member, out var member) && member.Group == card.Group);

    public void Note(NodeCard card)
    {
        if (Find(card.Replica) is not { } known)
            RemoveCardsOf(card.Member);
        else if (known.Sequence >= card.Sequence)
            return;
        _cards[card.Replica] = (card, RunningMs);
    }

    /// <summary>Notes a sign of life other than a card.</summary>
    public void Hear(IncarnationId node)
    {
        if (Find(node) is { } card)
            _cards[node] = (card, RunningMs);
    }

    private void RemoveCardsOf(string member)
    {
        foreach (var card in Others.Where(card => card.Member == member).ToList())
            _cards.Remove(card.Replica);
    }
}
