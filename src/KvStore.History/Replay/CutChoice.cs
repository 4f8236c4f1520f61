using KvStore.Core.Replication.Messages;

namespace KvStore.History.Replay;

/// <summary>Chooses one cut for each group, so that every key has exactly one owner.</summary>
internal static class CutChoice
{
    /// <summary>Returns the cuts by group, or null with the reason.</summary>
    /// <param name="nodes">The cuts of each node up to the moment, in the order of its log.</param>
    /// <param name="obstacle">Why there is no choice.</param>
    public static Dictionary<string, LogCut>? Make(List<(string Group, List<LogCut> Cuts)> nodes, out string obstacle)
    {
        // The groups learn of a move at different times. If one has yet to, the others go back to before it.
        var maps = nodes.SelectMany(static node => node.Cuts).Select(static cut => cut.Map)
            .DistinctBy(static map => (map.Lineage, map.Epoch)).OrderByDescending(static map => map.Epoch).ToList();
        obstacle = "no node's history covers it";
        if (maps.Where(static map => map.Lineage != 0).DistinctBy(static map => map.Lineage).Skip(1).Any())
        {
            obstacle = "the histories belong to different clusters";
            return null;
        }
        foreach (var map in maps)
        {
            var chosen = new Dictionary<string, LogCut>(StringComparer.Ordinal);
            var owners = OwnersIn(map);
            foreach (var group in owners)
            {
                var cuts = nodes.Where(node => node.Group == group)
                    .Select(node => node.Cuts.FindLast(cut => Agree(cut.Map, map, group))).OfType<LogCut>().ToList();
                if (cuts.Count > 0)
                    chosen[group] = MostComplete(cuts);
                else if (ReferenceEquals(map, maps[0]))
                    obstacle = $"no history of group {group} covers it";
            }
            if (chosen.Count == owners.Length)
                return chosen;
            // A node that was cut off keeps an old map, under which it must not stand in for a missing group.
            if (!nodes.Exists(node => node.Cuts.Exists(cut => cut.Map.Epoch < map.Epoch)
                && node.Cuts[^1].Map.Epoch >= map.Epoch))
                break;
        }
        return null;
    }

    public static string[] OwnersIn(SlotMap map) =>
        [.. map.Groups.Where(static group => !group.Owned.IsEmpty).Select(static group => group.Name)];

    private static bool Agree(SlotMap one, SlotMap other, string group) =>
        one.Pins.Equals(other.Pins) && one[group].Owned == other[group].Owned;

    // Counts only the mutations of open origins, since a snapshot may have dropped the others.
    private static LogCut MostComplete(List<LogCut> cuts) => cuts.MaxBy(cut => cut.Applied.Marks.ToArray()
        .Where(origin => !cuts.Exists(other => other.Applied[origin.Key].IsClosed))
        .Sum(static origin => origin.Value.Number))!;
}
