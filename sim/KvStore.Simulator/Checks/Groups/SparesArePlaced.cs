using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Checks.Groups;

/// <summary>After the faults, spares remain only if no group lacks a node and they are too few to form one.</summary>
internal sealed class SparesArePlaced(RunView view) : Invariant(view)
{
    public override string Name => "spares are placed";

    public override bool Applies => View.Plan.Groups > 1 && !View.Plan.IsCalm;

    public override bool NeedsRest => true;

    public override void OnStarted(Machine machine)
    {
        if (machine.IsSpare)
            Checked();
    }

    public override string? WhatIsUnsettled()
    {
        var spares = View.Machines.Where(static m => m is { IsSpare: true, IsWanted: true }).ToList();
        if (spares.Find(static m => m.Process is not { Lifetime.IsAlive: true, IsLeaving: false, HasRecovered: true })
            is { } restarting)
            return $"the spare {restarting} is restarting";
        if (spares.Count >= View.Plan.GroupSize)
            return $"the spares {string.Join(", ", spares)} form no group";
        var groups = View.Running.Where(static m => !m.IsSpare).GroupBy(static m => m.Group, StringComparer.Ordinal);
        var lacking = groups.FirstOrDefault(group => group.Count() < View.Plan.GroupSize
            && !group.First().Process!.Replica!.Groups.Map[group.Key].IsDraining);
        return spares.Count > 0 && lacking is not null ? $"the spare {spares[0]} does not fill {lacking.Key}" : null;
    }
}
