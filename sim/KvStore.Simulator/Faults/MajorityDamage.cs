using KvStore.Simulator.Cluster;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Faults;

/// <summary>
/// Runs <see cref="FaultKind.RotBesideLaggard"/>. The bits flip at different times, so every commit stays readable on
/// some disk, and all checks apply.
/// </summary>
internal sealed class MajorityDamage(
    SimulatedCluster cluster,
    EventQueue queue,
    FaultPeriod period,
    FaultModel model,
    DiskDamage damage,
    Action<Machine> restart)
{
    /// <summary>Long enough for a snapshot, or to elect a leader and commit.</summary>
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(2);

    public bool Begin(Fault fault, Machine first)
    {
        if (!damage.MayShorten(first))
            return false;
        var inSnapshot = fault.Value % 2 == 1;
        if (inSnapshot)
            first.Process!.Tell(queue, "BGSAVE\n");
        queue.After(Step, () => Lag(first, inSnapshot));
        return true;
    }

    private void Lag(Machine first, bool inSnapshot)
    {
        model.Look();
        if (period.IsOver || !damage.MayShorten(first))
            return;
        List<Machine> group = [first, .. cluster.GroupOf(first).Where(other => other != first && other.IsWanted)];
        var damaged = group[..^Math.Max(1, (group.Count - 1) / 2)];
        group[damaged.Count..].ForEach(cluster.Kill);
        foreach (var (index, machine) in damaged.Index())
        {
            var isSnapshot = inSnapshot && index == 0;
            After(isSnapshot ? 0 : index + 1, () => damage.RotNewest(machine, isSnapshot));
        }
        After(damaged.Count + 1, () =>
        {
            damaged.ForEach(cluster.Kill);
            group.ForEach(restart);
        });
    }

    private void After(int steps, Action action) => queue.After(steps * Step, () =>
    {
        if (!period.IsOver)
            action();
    });
}
