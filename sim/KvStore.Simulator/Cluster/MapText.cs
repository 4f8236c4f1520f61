using KvStore.Core.Replication.Messages;

namespace KvStore.Simulator.Cluster;

/// <summary>A slot map as one line. Two maps are equal if their lines are.</summary>
internal static class MapText
{
    public static string Of(SlotMap map)
    {
        var groups = map.Groups.Select(
            static g => $"{g.Name} {g.Owned.Bits:x}>{g.Target.Bits:x}{(g.IsDraining ? " draining" : "")}");
        var move = map.Move is not { } m
            ? "no move"
            : $"move {m.Attempt} of {m.Ranges.Bits:x} {m.From}>{m.To} {m.Phase} by {m.Sender:x}>{m.Importer:x}";
        return $"map {map.Lineage:x}/{map.Epoch}: {string.Join(", ", groups)}; {move}; plan {map.Plan.Number} "
            + $"{map.Plan.Error}; kept by {map.FirstGroup} {string.Join(' ', map.Acceptors)}; clock {map.Clock:x}";
    }
}
