using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Sharding;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Protocol.Text;

namespace KvStore.Commands.Views.Shards;

/// <summary>
/// The groups and the rebalance as one node sees them, from its slot map and the nodes' heartbeats. Immutable, so any
/// thread may read it.
/// </summary>
public sealed class ShardStatus
{
    /// <summary><see cref="PinWarning"/> without its remedy.</summary>
    public const string NeedsPins = "commands use keys of several slots, so a new group needs pins before it gets slots";

    private const int MaxShownKeyBytes = 100;

    /// <summary>Creates the status.</summary>
    /// <param name="map">The slot map.</param>
    /// <param name="group">The group of the node that reports.</param>
    /// <param name="nodes">Every node with a heartbeat.</param>
    /// <param name="groupSize">The number of nodes that make a group complete.</param>
    public ShardStatus(SlotMap map, string group, IReadOnlyList<ShardNode> nodes, int groupSize)
    {
        ArgumentNullException.ThrowIfNull(map);
        (Map, Group) = (map, group);
        var byGroup = nodes.ToLookup(static n => n.Heartbeat.Group, StringComparer.Ordinal);
        Spares = [.. byGroup[SlotMap.SpareGroup]];
        Groups =
        [
            .. map.Groups.Select(static g => g.Name).Union(byGroup.Select(static g => g.Key), StringComparer.Ordinal)
                .Where(static name => name != SlotMap.SpareGroup)
                .OrderBy(static name => name.Length).ThenBy(static name => name, StringComparer.Ordinal)
                .Select(name => new GroupStatus(map[name], [.. byGroup[name]], groupSize)),
        ];
    }

    /// <summary>The newest slot map that the node knows.</summary>
    public SlotMap Map { get; }

    /// <summary>The group of the node that reports.</summary>
    public string Group { get; }

    /// <summary>The groups of the map and those that have nodes, ordered so that g9 is before g10.</summary>
    public IReadOnlyList<GroupStatus> Groups { get; }

    /// <summary>The groups but that of the node that reports.</summary>
    public IEnumerable<GroupStatus> OtherGroups => Groups.Where(g => g.Name != Group);

    /// <summary>The other groups that own slots and have no node that serves.</summary>
    public IEnumerable<GroupStatus> Down => OtherGroups.Where(static g => !g.Slots.Owned.IsEmpty && g.IsDown);

    /// <summary>The other groups that own slots and serve, but have no leader.</summary>
    public IEnumerable<GroupStatus> Leaderless =>
        OtherGroups.Where(static g => !g.Slots.Owned.IsEmpty && !g.IsDown && g.Leader is null);

    /// <summary>The nodes that wait for a group.</summary>
    public IReadOnlyList<ShardNode> Spares { get; }

    /// <summary>A member whose slot map is from another cluster; null if there is none.</summary>
    public string? Stranger { get; private init; }

    /// <summary>A sentence if the node that reports sends a move that makes no progress.</summary>
    public string? Stall { get; private init; }

    /// <summary>True if the cluster has more than one group, or has spares.</summary>
    public bool HasSeveralGroups => Groups.Count > 1 || Spares.Count > 0;

    /// <summary>True until all slots have moved, and a drained first group has handed the map over.</summary>
    public bool IsRebalancing => Map.IsRebalancing || Map[Map.FirstGroup].IsDraining;

    /// <summary>The number of slots that have yet to change owner.</summary>
    public int SlotsLeft =>
        Map.Groups.Sum(static g => g.Target.Without(g.Owned).Ranges.Count) * RangeSet.SlotsPerRange;

    /// <summary>The pins, ordered by database and prefix.</summary>
    public IEnumerable<PinStatus> Pins =>
        Map.Pins.All.OrderBy(static pin => pin.Database).ThenBy(static pin => pin.Prefix, StringComparer.Ordinal)
            .Select(StatusOf);

    /// <summary>The pins that recent commands would need after a split; none if the cluster is split.</summary>
    public IReadOnlyList<Crossing> Crossings => Map.IsSplit
        ? []
        : CrossingSample.Merge(Groups.SelectMany(static g => g.Live).SelectMany(static n => n.Crossings)
            .Where(c => Map.Pins.NumberOf(c.Database, Encoding.Latin1.GetBytes(c.Prefix)) == 0));

    /// <summary>A sentence if a new group should not get slots yet, because of <see cref="Crossings"/>.</summary>
    public string? PinWarning =>
        !IsRebalancing && Groups.Any(static g => g.Slots is { Owned.IsEmpty: true, IsDraining: false } && !g.IsDown)
        && Crossings.Count > 0
            ? $"{NeedsPins}; run kv rebalance"
            : null;

    /// <summary>The report of the node that copies or deletes the keys of the current move.</summary>
    public MoveReport MoveProgress => Map.Move is not { } move
        ? MoveReport.None
        : this[move.DroppedBy ?? move.From].Live
            .Where(n => move.DroppedBy is null ? n.Replica == move.Sender : n.Is(NodeTraits.Leader))
            .Select(static n => n.Move)
            .FirstOrDefault(report => report.Attempt == move.Attempt, MoveReport.None);

    /// <summary>Why the rebalance cannot advance, as a sentence; null if it can, or none is running.</summary>
    public string? Obstacle => IsRebalancing ? MapObstacle ?? MoveObstacle : null;

    /// <summary>Why the slot map cannot change, as a sentence; null if it can.</summary>
    public string? MapObstacle
    {
        get
        {
            var first = this[Map.FirstGroup];
            var live = first.Live.Count(n => Map.Acceptors.Contains(n.ReplicaId));
            var acceptors = new Voters(Map.Acceptors.Count);
            if (acceptors.Size > 0 && !acceptors.IsMajority(live))
            {
                return $"group {first.Name} decides the slot map and has no majority: "
                    + $"{live} of its {Map.Acceptors.Count} voters are live";
            }
            var damaged = first.Live.Where(n => n.Is(NodeTraits.HasLostVotes) && Map.Acceptors.Contains(n.ReplicaId))
                .Select(static n => n.Name).ToList();
            if (live < acceptors.Size && !acceptors.IsMajority(live - damaged.Count))
            {
                return $"group {first.Name} decides the slot map and needs all of its voters, because "
                    + $"{string.Join(", ", damaged)} accepted damage: start the others, or 'kv forget' them";
            }
            // The first map needs every voter.
            return first.Leader is null || Map.Acceptors.Count == 0 ? first.Obstacle : null;
        }
    }

    private string? MoveObstacle
    {
        get
        {
            if (Map.Move is { } move)
            {
                return move.DroppedBy is { } group ? this[group].Obstacle
                    : ObstacleBetween(move.From, move.To) ?? Straggler(move);
            }
            var obstacles = Map.IsRebalancing
                ? RebalancePlanner.Moves(Map.Groups).Select(m => ObstacleBetween(m.From.Name, m.To.Name)).ToList()
                : [.. Groups.Where(static g => !g.Slots.Owned.IsEmpty).Select(static g => g.Obstacle)];
            // The rebalancer takes any move, or any heir of the first group, that is possible.
            return obstacles.Contains(null) ? null : obstacles.FirstOrDefault();
        }
    }

    /// <summary>A group's status; one without slots and nodes if there is no such group.</summary>
    public GroupStatus this[string group] => Groups.FirstOrDefault(g => g.Name == group) ?? new(Map[group], [], 1);

    /// <summary>The status as a replica sees it now. Call it on the store's turn.</summary>
    public static ShardStatus Of(Replica replica)
    {
        ArgumentNullException.ThrowIfNull(replica);
        var (groups, settings) = (replica.Groups, replica.Administration.Settings);
        ShardNode[] nodes =
            [.. groups.Nodes.Select(node => new ShardNode(node, groups.Health.IsPresent(node.Replica)))];
        var needed = Math.Max(
            settings.Group.ReplicationFactor, Math.Min(settings.LeastVoters, replica.Administration.LeastVoters));
        return new(groups.Map, groups.Name, nodes, needed)
        {
            Stranger = groups.Stranger,
            Stall = groups is { Stall: { } stall, Map.Move: { } move } ? Describe(move, stall) : null,
        };
    }

    /// <summary>
    /// A group's state: <c>drained</c> (its nodes can be stopped), <c>down</c> (no node serves), <c>leaderless</c>,
    /// <c>draining</c>, <c>incomplete</c> or <c>ready</c>.
    /// </summary>
    public string StateOf(GroupStatus group)
    {
        ArgumentNullException.ThrowIfNull(group);
        return IsDrained(group) ? "drained"
            : group.IsDown ? "down"
            : group.Leader is null ? "leaderless"
            : group.Slots.IsDraining ? "draining"
            : group.Shortfall is not null ? "incomplete"
            : "ready";
    }

    private static string Describe(SlotMove move, MoveStall stall)
    {
        var key = StorageKey.Parse(stall.Key.Span);
        var shown = new StorageKey(key.Database, key.Key[..Math.Min(key.Key.Length, MaxShownKeyBytes)]);
        var which = key.Key.Length > MaxShownKeyBytes ? "a key that begins with" : "the key";
        return $"the move from {move.From} to {move.To} makes no progress"
            + (stall.Key.IsEmpty ? "" : $" at {which} {EntryText.Of(shown.ToArray())}")
            + (stall.IsOutrun ? ": clients write faster than it copies" : $": {move.To} acknowledges nothing");
    }

    private PinStatus StatusOf(Pin pin)
    {
        var parts = Groups.Select(g => RebalancePlanner.Estimate(
            g.Slots, KeyRegion.Of(pin.Number, g.Slots.Owned[pin.Number]), g.Live)).ToList();
        var state = Map[pin.Group].Owned[pin.Number] == RangeSet.All ? "pinned"
            : !Map.IsRebalancing ? "scattered"
            : pin.Group.Length == 0 ? "removing"
            : "moving";
        return new(pin, state, parts.Sum(static part => part.Keys), parts.Sum(static part => part.Bytes));
    }

    // The map that releases a group must be known outside it, or stopping its nodes would lose that map.
    private bool IsDrained(GroupStatus group) =>
        group.Slots is { IsDraining: true, Owned.IsEmpty: true }
        && group.Name != Map.FirstGroup
        && group.Name != Map.Move?.From
        && group.Name != Map.Move?.To
        && Groups.Any(g => !g.Slots.IsDraining && g.Live.Any(n => n.Epoch >= Map.Epoch));

    private string? Straggler(SlotMove move) => MoveProgress.Stage == MoveStage.Copied
        && this[move.To].Live.Any(n => n.Replica == move.Importer && n.Move.Stage == MoveStage.Waiting)
            ? $"a replica of group {move.To} is far behind with the moved keys"
            : null;

    private string? ObstacleBetween(string donor, string receiver) => this[donor].Obstacle ?? this[receiver].Obstacle;
}
