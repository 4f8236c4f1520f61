using KvStore.Core.Slots;

namespace KvStore.Core.Replication.Sharding;

/// <summary>Chooses the ranges that each group should own.</summary>
public static class RebalancePlanner
{
    /// <summary>A range counts as at least this large, so that pins do not skew the plan of an empty cluster.</summary>
    private const long MinRangeBytes = 256 * 1024;

    /// <summary>About the least memory of a key whose value is cold.</summary>
    private const long ColdKeyBytes = 90;

    /// <summary>The map with targets that spread the data evenly, pins included.</summary>
    /// <param name="map">The map with any new groups. At least one group must not be draining.</param>
    /// <param name="nodes">The heartbeats of the live nodes.</param>
    public static SlotMap Balance(SlotMap map, IReadOnlyList<NodeHeartbeat> nodes)
    {
        ArgumentNullException.ThrowIfNull(map);
        map = PinPlanner.LeaveDraining(map);
        var rangeBytes = Math.Max(BytesOf(pin: 0) / RangeSet.Ranges, MinRangeBytes);
        return PinPlanner.Aim(map.With(Balance(
            map.Groups,
            group => map.Pins.All.Where(pin => pin.Group == group).Sum(pin => BytesOf(pin.Number)) / rangeBytes)));

        long BytesOf(int pin) => map.Groups.Sum(g => Estimate(g, KeyRegion.Of(pin, g.Owned[pin]), nodes).Bytes);
    }

    /// <summary>
    /// Spreads the unpinned ranges evenly over the groups that are not draining, and moves as few as possible.
    /// </summary>
    /// <param name="groups">The map's groups and any new ones. At least one must not be draining.</param>
    /// <param name="pinnedRanges">The size of a group's pins, in ranges; null for none.</param>
    /// <returns>The same groups with their targets, ordered by name.</returns>
    public static IReadOnlyList<GroupSlots> Balance(
        IEnumerable<GroupSlots> groups, Func<string, long>? pinnedRanges = null)
    {
        // The groups that own the most get the ranges that are left over by the division.
        var ranked = groups.OrderBy(static g => g.IsDraining).ThenByDescending(static g => g.Owned.Unpinned.Count)
            .ThenBy(static g => g.Name, StringComparer.Ordinal).ToList();
        var owners = ranked.Count(static g => !g.IsDraining);
        if (owners == 0)
            throw new ArgumentException("Every group is draining.", nameof(groups));
        var pinned = ranked.ConvertAll(g => pinnedRanges?.Invoke(g.Name) ?? 0);
        var shares = new int[ranked.Count];
        // Each group gets one range first, because cluster clients know only groups that have slots.
        for (var range = 0; range < RangeSet.Ranges; range++)
            shares[range < owners ? range : Enumerable.Range(0, owners).MinBy(rank => shares[rank] + pinned[rank])]++;
        var free = ranked.Select((g, rank) => g.Owned.Unpinned.Highest(g.Owned.Unpinned.Count - shares[rank]))
            .Aggregate(RangeSet.None, static (all, excess) => all.With(excess));
        var spare = free;
        for (var rank = ranked.Count - 1; rank >= 0; rank--)
        {
            var kept = ranked[rank].Owned.Unpinned.Without(free);
            var taken = spare.Highest(shares[rank] - kept.Count);
            spare = spare.Without(taken);
            ranked[rank] = ranked[rank] with { Target = kept.With(taken) };
        }
        return [.. ranked.OrderBy(static g => g.Name, StringComparer.Ordinal)];
    }

    /// <summary>The keys that must change owner, for each pair of groups.</summary>
    public static IEnumerable<(GroupSlots From, GroupSlots To, KeyRegion Region)> Moves(
        IReadOnlyList<GroupSlots> groups) =>
        from receiver in groups
        from donor in groups
        let region = donor.Owned.Within(receiver.Target)
        where donor != receiver && !region.IsEmpty
        select (donor, receiver, region);

    /// <summary>The size of a part of a group's data, if its keys are equally large and evenly spread.</summary>
    public static (long Keys, long Bytes) Estimate(GroupSlots group, KeyRegion region, IEnumerable<NodeHeartbeat> nodes)
    {
        ArgumentNullException.ThrowIfNull(group);
        if (nodes.Where(n => n.Group == group.Name).MaxBy(static n => n.StoredBytes) is not { } node)
            return default;
        var keys = node.PinnedKeys.Prepend(node.Keys - node.PinnedKeys.Sum())
            .Select((all, pin) => all * Part(pin)).Sum();
        return ((long)keys, (long)(node.StoredBytes * (node.Keys > 0 ? keys / node.Keys : Part(pin: 0))));

        double Part(int pin) => region[pin].Count / (double)Math.Max(group.Owned[pin].Count, 1);
    }

    /// <summary>Why the targets would not fit the memory of a receiver; null if they would.</summary>
    public static string? RefusalByMemory(IReadOnlyList<GroupSlots> groups, IReadOnlyList<NodeHeartbeat> nodes)
    {
        foreach (var arriving in Moves(groups).GroupBy(static move => move.To.Name, StringComparer.Ordinal))
        {
            var sizes = arriving.Select(move => Estimate(move.From, move.Region, nodes)).ToList();
            // Heartbeats do not say which values may be cold. The move still stops if the receiver's memory fills.
            long NeededBy(NodeHeartbeat node) => node.MemoryBytes
                + sizes.Sum(size => node.HasColdTier ? Math.Min(size.Bytes, size.Keys * ColdKeyBytes) : size.Bytes);
            var full = nodes.FirstOrDefault(
                n => n.Group == arriving.Key && n.MemoryLimitBytes > 0 && NeededBy(n) > n.MemoryLimitBytes);
            if (full is not null)
            {
                return $"group {full.Group} would need about {NeededBy(full)} bytes, "
                    + $"and kv.limits.memory or the ceiling is {full.MemoryLimitBytes} on {full.Name}";
            }
        }
        return null;
    }
}
