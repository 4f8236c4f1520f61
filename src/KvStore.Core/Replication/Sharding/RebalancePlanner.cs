using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;

namespace KvStore.Core.Replication.Sharding;

/// <summary>Chooses the ranges that each group should own.</summary>
public static class RebalancePlanner
{
    /// <summary>
    /// Spreads the ranges evenly over the groups that are not draining, and moves as few as possible.
    /// </summary>
    /// <param name="groups">The map's groups and any new ones. At least one must not be draining.</param>
    /// <returns>The same groups with their targets, ordered by name.</returns>
    public static IReadOnlyList<GroupSlots> Balance(IEnumerable<GroupSlots> groups)
    {
        // The groups that own the most get the ranges that are left over by the division.
        var ranked = groups.OrderBy(static g => g.IsDraining).ThenByDescending(static g => g.Owned.Count)
            .ThenBy(static g => g.Name, StringComparer.Ordinal).ToList();
        var owners = ranked.Count(static g => !g.IsDraining);
        if (owners == 0)
            throw new ArgumentException("Every group is draining.", nameof(groups));
        var shares = ranked.Select((g, rank) => g.IsDraining
            ? 0
            : (RangeSet.Ranges / owners) + (rank < RangeSet.Ranges % owners ? 1 : 0)).ToList();
        var free = ranked.Select((g, rank) => g.Owned.Highest(g.Owned.Count - shares[rank]))
            .Aggregate(RangeSet.None, static (all, excess) => all.With(excess));
        var spare = free;
        for (var rank = ranked.Count - 1; rank >= 0; rank--)
        {
            var kept = ranked[rank].Owned.Without(free);
            var taken = spare.Highest(shares[rank] - kept.Count);
            spare = spare.Without(taken);
            ranked[rank] = ranked[rank] with { Target = kept.With(taken) };
        }
        return [.. ranked.OrderBy(static g => g.Name, StringComparer.Ordinal)];
    }

    /// <summary>The ranges that must change owner, for each pair of groups.</summary>
    public static IEnumerable<(GroupSlots From, GroupSlots To, RangeSet Ranges)> Moves(
        IReadOnlyList<GroupSlots> groups) =>
        from receiver in groups
        from donor in groups
        let ranges = donor.Owned.Within(receiver.Target)
        where donor != receiver && !ranges.IsEmpty
        select (donor, receiver, ranges);

    /// <summary>The memory of some of a group's ranges, if its data is spread evenly over them.</summary>
    public static long EstimateBytes(GroupSlots group, RangeSet ranges, IReadOnlyList<NodeHeartbeat> nodes)
    {
        ArgumentNullException.ThrowIfNull(group);
        var bytes = nodes.Where(n => n.Group == group.Name).Select(static n => n.MemoryBytes).DefaultIfEmpty().Max();
        return bytes * ranges.Count / Math.Max(group.Owned.Count, 1);
    }

    /// <summary>Why the targets would not fit the memory of a receiver; null if they would.</summary>
    public static string? RefusalByMemory(IReadOnlyList<GroupSlots> groups, IReadOnlyList<NodeHeartbeat> nodes)
    {
        foreach (var arriving in Moves(groups).GroupBy(static move => move.To.Name, StringComparer.Ordinal))
        {
            var bytes = arriving.Sum(move => EstimateBytes(move.From, move.Ranges, nodes));
            var full = nodes.FirstOrDefault(
                n => n.Group == arriving.Key && n.MemoryLimitBytes > 0 && n.MemoryBytes + bytes > n.MemoryLimitBytes);
            if (full is not null)
            {
                return $"group {full.Group} would need about {full.MemoryBytes + bytes} bytes, "
                    + $"and kv.limits.memory is {full.MemoryLimitBytes} on {full.Name}";
            }
        }
        return null;
    }
}
