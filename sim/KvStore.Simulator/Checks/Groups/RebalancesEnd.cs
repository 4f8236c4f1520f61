using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Checks.Groups;

/// <summary>After the faults all nodes have one map, the rebalance has ended, and no group has stray keys.</summary>
internal sealed class RebalancesEnd(RunView view) : Invariant(view)
{
    public override string Name => "rebalances end";

    public override bool Applies => View.Plan.Groups > 1;

    public override bool NeedsRest => true;

    public override void AtEnd() => Checked();

    public override string? WhatIsUnsettled()
    {
        var nodes = View.Running.Select(static m => (m.Name, m.Process!.Replica!.Groups)).ToList();
        var (first, map) = (nodes[0].Name, MapText.Of(nodes[0].Groups.Map));
        foreach (var (name, groups) in nodes)
        {
            if (MapText.Of(groups.Map) != map)
                return $"{first} has {map}, and {name} has {MapText.Of(groups.Map)}";
            if (groups.Map.IsRebalancing)
                return $"{map} is unfinished: {string.Join(", ", nodes.Select(static n => n.Groups.Self))}";
            if (groups.Self.StrayKeys > 0)
                return $"{name} of {groups.Name} has {groups.Self.StrayKeys} stray keys: {map}";
        }
        return null;
    }
}
