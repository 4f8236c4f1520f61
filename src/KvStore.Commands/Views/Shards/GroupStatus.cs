using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Commands.Views.Shards;

/// <summary>One group of a <see cref="ShardStatus"/>.</summary>
/// <param name="Slots">Its entry in the slot map.</param>
/// <param name="Nodes">Its members, live or not, ordered by name.</param>
/// <param name="Size">The number of nodes that make it complete.</param>
public sealed record GroupStatus(GroupSlots Slots, IReadOnlyList<ShardNode> Nodes, int Size)
{
    /// <summary>Its name.</summary>
    public string Name => Slots.Name;

    /// <summary>The number of slots that it owns.</summary>
    public int SlotCount => Slots.Owned.Unpinned.Count * RangeSet.SlotsPerRange;

    /// <summary>The number of slots that it will own when the rebalance has ended.</summary>
    public int TargetSlotCount => Slots.Target.Unpinned.Count * RangeSet.SlotsPerRange;

    /// <summary>The heartbeats of its live nodes.</summary>
    public IEnumerable<NodeHeartbeat> Live => Nodes.Where(static n => n.IsAlive).Select(static n => n.Heartbeat);

    /// <summary>The heartbeat of its command leader; null if it has none.</summary>
    public NodeHeartbeat? Leader => Live.FirstOrDefault(static n => n.Is(NodeTraits.Leader));

    /// <summary>True if none of its nodes answers clients.</summary>
    public bool IsDown => !Live.Any(static n => n.Is(NodeTraits.Serving));

    /// <summary>The leader's heartbeat, or else the best one known; null if it has no nodes.</summary>
    public NodeHeartbeat? Sample =>
        Leader ?? Nodes.MaxBy(static n => (n.Heartbeat.Is(NodeTraits.Serving), n.IsAlive))?.Heartbeat;

    /// <summary>The keys in its slots, in all databases.</summary>
    public long Keys => Sample?.Keys ?? 0;

    /// <summary>The memory that its data takes on one node.</summary>
    public long MemoryBytes => Sample?.MemoryBytes ?? 0;

    /// <summary>The size of its data, with the cold values.</summary>
    public long StoredBytes => Sample?.StoredBytes ?? 0;

    /// <summary>The lowest <c>kv.limits.memory</c> or ceiling of its nodes; 0 for neither.</summary>
    public long MemoryLimitBytes =>
        Nodes.Select(static n => n.Heartbeat.MemoryLimitBytes).Where(static limit => limit > 0).DefaultIfEmpty().Min();

    /// <summary>Why it cannot take part in a move, as a sentence; null if it can.</summary>
    public string? Obstacle => Leader switch
    {
        null => IsDown ? $"group {Name} has no node that serves" : $"group {Name} has no leader",
        { Missing: not "" and var missing } =>
            $"{missing} of group {Name} is away or loading: start it, or wait for the voters to forget it; without a "
                + $"majority, or with kv.replication.forget-after = 0s, run 'kv forget {missing}'",
        { } leader when !leader.Is(NodeTraits.Eligible) => $"{leader.Name}, the leader of group {Name}, refuses writes",
        _ => null,
    };

    /// <summary>Why it must not be given slots, as a sentence; null if it is complete.</summary>
    public string? Shortfall => Obstacle
        ?? (Live.Count(static n => n.Is(NodeTraits.Eligible)) is var ready && ready < Size
            ? $"group {Name} has {ready} of {Size} nodes"
            : null);

    /// <summary>Whether it has formed and most of its nodes take writes, so it can do without the rest.</summary>
    public bool IsServedByMajority => (!Slots.Owned.IsEmpty || Slots.IsDraining)
        && Leader is not null && new Voters(Size).IsMajority(Live.Count(static n => n.Is(NodeTraits.Eligible)));

    /// <summary>The databases with keys, if this is not the group of the node that reports.</summary>
    public IReadOnlyList<DatabaseCounts> Databases => Sample?.Databases ?? [];

    /// <summary>The keys of one of them.</summary>
    public DatabaseCounts CountsOf(int database) => Databases.FirstOrDefault(counts => counts.Database == database);
}

/// <summary>A node of a <see cref="ShardStatus"/>.</summary>
/// <param name="Heartbeat">Its last heartbeat.</param>
/// <param name="IsAlive">Whether it was heard recently.</param>
public sealed record ShardNode(NodeHeartbeat Heartbeat, bool IsAlive)
{
    /// <summary><c>ready</c>, <c>loading</c> or <c>unreachable</c>.</summary>
    public string State => !IsAlive ? "unreachable" : Heartbeat.Is(NodeTraits.Serving) ? "ready" : "loading";

    /// <summary>Where the other nodes reach it, <c>host:port</c>.</summary>
    public string Address => Heartbeat.Member.Split('@')[^1].Split('#')[0];
}
