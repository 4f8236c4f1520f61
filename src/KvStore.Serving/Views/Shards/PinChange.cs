using KvStore.Commands.Views.Shards;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Sharding;
using KvStore.Core.Storage;

namespace KvStore.Serving.Views.Shards;

/// <summary>An operator's request to add, move or remove a pin.</summary>
/// <param name="Database">The pin's database.</param>
/// <param name="Prefix">Its prefix.</param>
/// <param name="Group">Its group; null to keep the present one, or to choose one for a new pin.</param>
/// <param name="IsRemoval">True to remove it.</param>
internal sealed record PinChange(int Database, string Prefix, string? Group, bool IsRemoval)
{
    /// <summary>Why it cannot be done, as a sentence; null if it can.</summary>
    public string? RefusalIn(ShardStatus status)
    {
        if (status.Map.Pins.Find(Database, Prefix) is null)
        {
            if (IsRemoval)
                return "there is no such pin; KVSHARDS STATUS lists them";
            if (status.Map.Pins.All.Count == PinTable.MaxPins)
                return $"a cluster has at most {PinTable.MaxPins} pins; use a shorter prefix that covers several";
        }
        return Group is null ? null
            : !status.Groups.Any(g => g.Name == Group) ? $"there is no group '{Group}'; KVSHARDS STATUS lists them"
            : status.Map[Group].IsDraining ? $"group {Group} is drained; undrain it first"
            : status.Map.With(status.Map[Group]).Groups.Count > SlotMap.MaxGroups ? ShardPlan.TooManyGroups
            : null;
    }

    /// <summary>The map with its targets.</summary>
    public SlotMap ApplyTo(SlotMap map)
    {
        var present = map.Pins.Find(Database, Prefix)?.Group is { Length: > 0 } group ? group : null;
        return PinPlanner.Place(
            map, Database, Prefix, IsRemoval ? "" : Group ?? present ?? PinPlanner.DefaultGroup(map, Database));
    }
}
