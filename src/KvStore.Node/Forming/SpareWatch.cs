using KvStore.Core.Replication.Messages;

namespace KvStore.Node.Forming;

/// <summary>
/// Tells a spare when its turn has come. A placed spare leaves the cluster and joins again with its group's role, and
/// until then its group looks one node short, so the others wait for it.
/// </summary>
/// <param name="factor">The number of nodes in a full group.</param>
/// <param name="waitsForMajority">As <see cref="Placement.WaitsForMajority"/>.</param>
internal sealed class SpareWatch(int factor, bool waitsForMajority = false)
{
    /// <summary>A new member first waits for spares that left before it came, and for nodes started with it.</summary>
    public const long NewcomerMs = 10_000;

    /// <summary>A spare that is not back after this long was stopped, not placed.</summary>
    public const long AbsenceMs = 30_000;

    // When each spare was last heard, by address. Bounded by the members of the last AbsenceMs.
    private readonly Dictionary<string, long> _heardMs = new(StringComparer.Ordinal);
    private readonly HashSet<string> _seenGroups = new(StringComparer.Ordinal);
    private (string Member, long SinceMs) _joined = ("", 0);

    /// <summary>The group that this spare should join now; null if it waits.</summary>
    /// <param name="self">Its heartbeat.</param>
    /// <param name="map">Its slot map.</param>
    /// <param name="heartbeats">The heartbeats of the live nodes, its own included.</param>
    /// <param name="members">The group of each member that is up, by <c>address#uid</c>.</param>
    /// <param name="nowMs">The time, on a clock that is never set back.</param>
    public string? Observe(
        NodeHeartbeat self,
        SlotMap map,
        IReadOnlyList<NodeHeartbeat> heartbeats,
        IReadOnlyDictionary<string, string> members,
        long nowMs)
    {
        if (!members.ContainsKey(self.Member))
            return null;
        if (_joined.Member != self.Member)
            _joined = (self.Member, nowMs);
        // A killed process may still be a member beside its successor.
        var placed = members.Where(static m => m.Value != SlotMap.SpareGroup)
            .DistinctBy(static m => AddressOf(m.Key), StringComparer.Ordinal)
            .ToDictionary(static m => AddressOf(m.Key), static m => m.Value, StringComparer.Ordinal);
        _seenGroups.UnionWith(placed.Values);
        foreach (var spare in heartbeats.Where(static c => c.Group == SlotMap.SpareGroup))
            _heardMs[AddressOf(spare.Member)] = nowMs;
        foreach (var (address, heardMs) in _heardMs)
        {
            if (placed.ContainsKey(address) || nowMs - heardMs >= AbsenceMs)
                _heardMs.Remove(address);
        }
        if (nowMs - _joined.SinceMs < NewcomerMs || _heardMs.Values.Any(heardMs => heardMs < nowMs))
            return null;
        var placement = new Placement(factor, map, heartbeats, [.. placed.Values], _seenGroups);
        var next = (placement with { WaitsForMajority = waitsForMajority }).Next();
        return next?.Spare.Replica == self.Replica ? next.Value.Group : null;
    }

    private static string AddressOf(string member) => member.Split('#')[0];
}
