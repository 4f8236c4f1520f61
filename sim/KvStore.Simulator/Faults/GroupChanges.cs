using KvStore.Commands.Views.Shards;
using KvStore.Core.Replication.Messages;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Coverage;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Faults;

/// <summary>An operator who adds and removes groups and spares, as docs/operations/sharding.md describes.</summary>
internal sealed class GroupChanges(
    RunPlan plan, SimulatedCluster cluster, EventQueue queue, Rebalances rebalances, CoverageCounts coverage)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private string? _stopped;

    /// <summary>Starts the nodes of the plan's last group, or as many spares; false if there is no room.</summary>
    public bool Add(Fault fault)
    {
        var name = $"g{plan.Groups + 1}";
        if (cluster.Machines.Count + plan.GroupSize > FaultInjector.MaxMachines || HasSparesOr(name))
            return false;
        for (var i = 0; i < plan.GroupSize; i++)
            cluster.Start(cluster.Add(fault.Value % 2 == 0 ? SlotMap.SpareGroup : name));
        return true;
    }

    /// <summary>Drains a group, and stops its nodes if that ends before the faults do.</summary>
    public bool Remove(Fault fault, string group)
    {
        if (rebalances.Leaving is not null || group == SlotMap.SpareGroup)
            return false;
        rebalances.Leaving = group;
        AwaitDrain(fault, group, rebalances.LastRequested, turn: 0);
        return true;
    }

    /// <summary>Whether a group has been removed.</summary>
    public bool HasStopped(string group) => group == _stopped;

    private bool HasSparesOr(string group) => cluster.Machines.Any(m => m.IsSpare || m.Group == group);

    // A plan that was requested before the drain may still give the group slots, so the map must have a later one.
    private void AwaitDrain(Fault fault, string group, long earlierPlan, int turn)
    {
        if (queue.Now >= plan.Faulty)
            return;
        var outside = cluster.Running.Where(m => m.Group != group && m.Process!.Replica is { Ready: true }).ToList();
        if (outside.Count > 0 && outside[turn % outside.Count] is var machine)
        {
            var status = ShardStatus.Of(machine.Process!.Replica!);
            if (status.Map.Plan.Number > earlierPlan && status.StateOf(status[group]) == "drained")
            {
                Stop(group);
                return;
            }
            if (status.Map.Plan.Number <= earlierPlan || !status.Map[group].IsDraining)
                rebalances.Request(fault with { Kind = FaultKind.Rebalance }, machine, machine);
        }
        queue.After(PollInterval, () => AwaitDrain(fault, group, earlierPlan, turn + 1));
    }

    private void Stop(string group)
    {
        _stopped = group;
        coverage.Hit("a drained group was stopped");
        foreach (var machine in cluster.Machines.Where(m => m.Group == group))
        {
            machine.IsWanted = false;
            if (machine.IsRunning)
                queue.After(TimeSpan.Zero, () => _ = machine.Process!.DrainAndLeaveAsync(), machine.Process!.Lifetime);
        }
    }
}
