using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Sharding;

// The map gives each pin an owner for each range, as it does for the unpinned keys. What a group owns, and what a move
// carries, is a KeyRegion: a set of ranges for each pin. So a pinned key keeps its slot and partition, and moves like
// any other (Mover). Each partition counts its keys by pin, and walks filter by pin.
//
// A new pin starts with the owners that its keys had, so adding it moves nothing. Its target is one group, and ordinary
// moves gather it there. A pin that is removed gets the targets that its keys would have without it, and leaves the map
// when it has reached them. The table of pins changes only between moves. Pins that are whole move together in one move
// of any size, because a transaction may use all of their keys.
//
// Where pins divide a range among groups, SCAN and fuzzy backups visit these groups in turn. Both carry a hash of the
// division, and begin the range again if it has changed.

/// <summary>Turns pins into the targets of groups.</summary>
public static class PinPlanner
{
    /// <summary>The map in which a pin is new, has another group, or is being removed. No range moves.</summary>
    /// <param name="map">A map without a rebalance, and with room for the pin.</param>
    /// <param name="database">The pin's database.</param>
    /// <param name="prefix">Its prefix.</param>
    /// <param name="group">Its group; empty to remove it.</param>
    public static SlotMap Place(SlotMap map, int database, string prefix, string group)
    {
        ArgumentNullException.ThrowIfNull(map);
        var number = map.Pins.Find(database, prefix)?.Number
            ?? Enumerable.Range(1, PinTable.MaxPins).Except(map.Pins.All.Select(static pin => pin.Number)).First();
        var placed = map.WithPins(map.Pins.With(new(number, database, prefix, group)));
        return Aim(string.IsNullOrEmpty(group) ? placed : placed.With(placed[group]));
    }

    /// <summary>The group for a new pin: that of other pins, so that their keys can be used together.</summary>
    public static string DefaultGroup(SlotMap map, int database)
    {
        ArgumentNullException.ThrowIfNull(map);
        return map.Pins.All.OrderBy(pin => pin.Database != database).Select(static pin => pin.Group)
            .FirstOrDefault(group => group.Length > 0 && !map[group].IsDraining) ?? map.FirstGroup;
    }

    /// <summary>Gives all pins of each draining group to one heir, the group with the fewest pins.</summary>
    internal static SlotMap LeaveDraining(SlotMap map)
    {
        var pins = map.Pins;
        foreach (var drained in map.Groups.Where(static g => g.IsDraining).Select(static g => g.Name))
        {
            var heir = map.Groups.Where(static g => !g.IsDraining).MinBy(g => pins.All.Count(p => p.Group == g.Name))!;
            pins = new(pins.All.Select(pin => pin.Group == drained ? pin with { Group = heir.Name } : pin));
        }
        return map with { Pins = pins };
    }

    /// <summary>
    /// Adds the pins to the targets. The keys of a pin that is being removed follow those of its parent.
    /// </summary>
    internal static SlotMap Aim(SlotMap map)
    {
        return map.With(map.Groups.Select(
            group => group with { Target = KeyRegion.Of(map.Pins.LastNumber, number => TargetOf(group, number)) }));

        RangeSet TargetOf(GroupSlots group, int number) => number == 0 ? group.Target.Unpinned
            : map.Pins.All.FirstOrDefault(pin => pin.Number == number) switch
            {
                { Group: "" } removed => TargetOf(group, map.Pins.ParentOf(removed)),
                { } pin when pin.Group == group.Name => RangeSet.All,
                _ => RangeSet.None,
            };
    }

    /// <summary>After a plan has stopped, each pin that is whole stays where it is.</summary>
    internal static PinTable StayWhereWhole(SlotMap map) => new(map.Pins.All.Select(
        pin => map.OwnerOf(KeyRegion.Of(pin.Number, RangeSet.All)) is { } owner
            ? pin with { Group = owner.Name }
            : pin));

    /// <summary>The pins that a move must carry at once, because their keys can be used together.</summary>
    internal static KeyRegion WholePinsIn(KeyRegion moving) =>
        KeyRegion.Of(moving.LastPin, pin => pin > 0 && moving[pin] == RangeSet.All ? RangeSet.All : RangeSet.None);
}
