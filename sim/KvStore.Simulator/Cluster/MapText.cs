using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;

namespace KvStore.Simulator.Cluster;

/// <summary>A slot map as one line. Two maps are equal if their lines are.</summary>
internal static class MapText
{
    public static string Of(SlotMap map)
    {
        var groups = map.Groups.Select(
            static g => $"{g.Name} {Of(g.Owned)}>{Of(g.Target)}{(g.IsDraining ? " draining" : "")}");
        var move = map.Move is not { } m
            ? "no move"
            : $"move {m.Attempt} of {Of(m.Region)} {m.From}>{m.To} {m.Phase} by {m.Sender:x}>{m.Importer:x}";
        return $"map {map.Lineage:x}/{map.Epoch}: {string.Join(", ", groups)}; {move}; plan {map.Plan.Number} "
            + $"{map.Plan.Error}; kept by {map.FirstGroup} {string.Join(' ', map.Acceptors)}; clock {map.Clock:x}"
            + string.Concat(map.Pins.All.Select(static pin => $"; {pin}"));
    }

    private static string Of(KeyRegion region) =>
        string.Join('/', Enumerable.Range(0, region.LastPin + 1).Select(pin => $"{region[pin].Bits:x}"));
}
