using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Plans;

/// <summary>Starts the nodes on the previous protocol, and adds the restarts that upgrade them.</summary>
internal static class UpgradePlan
{
    /// <summary>Some nodes go back at a restart, so one round rarely completes the upgrade.</summary>
    private const int Rounds = 3;

    public static RunPlan Of(RunPlan plan)
    {
        // A calm plan has restarts only if its clients can do without a node.
        if (plan.IsCalm && !plan.Schedule.Any(static fault => fault.Kind == FaultKind.RollingRestart))
            return plan with { HasUpgrades = true };
        var (random, count) = (new Streams(plan.Seed).Upgrades, Rounds * plan.Nodes);
        var kind = plan.IsCalm ? FaultKind.RollingRestart : FaultKind.Leave;
        var restarts = Enumerable.Range(0, count).Select(i => new Fault(
            plan.Faulty * (0.2 + (0.7 * (i + random.NextDouble()) / count)),
            kind,
            i % plan.Nodes,
            Other: 0,
            TimeSpan.FromSeconds(2),
            Value: 1));
        return plan with { HasUpgrades = true, Schedule = [.. plan.Schedule.Concat(restarts).OrderBy(f => f.At)] };
    }
}
