using System.Globalization;
using KvStore.Core.Replication.Messages;

namespace KvStore.Node.Forming;

/// <summary>
/// Chooses the next spare to place, and its group. Pure, so spares that see the same cluster agree, and they move one
/// at a time. A spare has no data, so a choice from an outdated view can only overfill a group.
/// </summary>
/// <param name="Factor">The number of nodes in a full group.</param>
/// <param name="Map">The slot map.</param>
/// <param name="Heartbeats">The heartbeats of the live nodes, spares included.</param>
/// <param name="Members">The group of each cluster member that is not a spare, reachable or not.</param>
/// <param name="Seen">Every group that has had a member. One that is down must not be founded again.</param>
internal sealed record Placement(
    int Factor,
    SlotMap Map,
    IReadOnlyList<NodeHeartbeat> Heartbeats,
    IReadOnlyList<string> Members,
    IReadOnlyCollection<string> Seen)
{
    /// <summary>True if one node alone must not found a cluster, because it may only be cut off from its own.</summary>
    public bool WaitsForMajority { get; init; }

    /// <summary>The spare that moves next, and where; null if all of them wait.</summary>
    public (NodeHeartbeat Spare, string Group)? Next()
    {
        // Shorter names first, so that n2 comes before n10.
        NodeHeartbeat[] spares =
        [
            .. Heartbeats.Where(static c => c.Group == SlotMap.SpareGroup).OrderBy(static c => c.Name.Length)
                .ThenBy(static c => c.Name, StringComparer.Ordinal)
                .ThenBy(static c => c.Member, StringComparer.Ordinal),
        ];
        string[] groups = [.. Members.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        if (spares.Length == 0 || !groups.All(HasKnownSize)
            || (Map.Epoch == 0 && Heartbeats.Any(static c => c.Epoch > 0)))
            return null;
        if (Seen.Count == 0 && Map.Epoch == 0)
            return WaitsForMajority && !new Voters(Factor).IsMajority(spares.Length)
                ? null
                : (spares[0], SlotMap.DefaultGroup);
        foreach (var spare in spares)
        {
            // A node that has lost its folder is still registered, and takes its own place.
            if (Heartbeats.FirstOrDefault(c => c.Missing == spare.Name && c.Group != spare.Group) is { } peer)
                return (spare, peer.Group);
        }
        if (groups.Where(g => SizeOf(g) < Factor && !Map[g].IsDraining).MinBy(SizeOf) is { } group)
            return (spares.MinBy(spare => Heartbeats.Count(c => c.Group == group && c.Zone == spare.Zone))!, group);
        return spares.Length >= Factor && Members.Contains(Map.FirstGroup, StringComparer.Ordinal)
            ? (spares[0], NewName())
            : null;
    }

    private static int NumberOf(string group) =>
        group is ['g', .. var digits] && ushort.TryParse(digits, NumberStyles.None, null, out var number) ? number : 1;

    // A node knows who is registered only after it has read its folder.
    private bool HasKnownSize(string group) => Heartbeats.Any(c => c.Group == group && !c.Is(NodeTraits.Recovering));

    // Registered replicas count while they are down, and members count before they can register.
    private int SizeOf(string group) =>
        Math.Max(Heartbeats.Where(c => c.Group == group).Max(static c => c.Registered), Members.Count(g => g == group));

    private string NewName() => $"g{Seen.Concat(Map.Groups.Select(static g => g.Name)).Max(NumberOf) + 1}";
}
