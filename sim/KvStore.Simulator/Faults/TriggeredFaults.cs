using KvStore.Core.Replication;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Coverage;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Faults;

/// <summary>Holds back each fault that has a <see cref="Trigger"/> until a node is in its state.</summary>
internal sealed class TriggeredFaults(
    SimulatedCluster cluster, EventQueue queue, CoverageCounts coverage, Action<Fault> inject)
{
    private readonly List<Fault> _armed = [];

    public void Arm(Fault fault)
    {
        _armed.Add(fault);
        queue.After(Trigger.Window, () => _armed.Remove(fault));
    }

    /// <summary>Call it after every event.</summary>
    public void Look()
    {
        for (var i = _armed.Count - 1; i >= 0; i--)
        {
            var fault = _armed[i];
            if (cluster.Running.FirstOrDefault(machine => IsIn(machine, fault.Trigger!.State)) is not { } recovering)
                continue;
            _armed.RemoveAt(i);
            queue.After(TimeSpan.FromMilliseconds(fault.Trigger!.DelayMs), () => Fire(fault, recovering));
        }
    }

    private static bool IsIn(Machine machine, RecoveryState state)
    {
        if (machine.Process!.Replica is not { } replica)
            return false;
        return state switch
        {
            RecoveryState.Takeover => replica.Leadership is { IsClaiming: true, IsLeading: false },
            RecoveryState.Load => IsLoading(replica),
            RecoveryState.Merge => replica.Status.IsComplete && replica.Returns.Held.Unmerged is not null,
            RecoveryState.Repair => replica.Persistence.NeedsDonor || replica.Persistence.Pool.IsAwaited,
            RecoveryState.Snapshot => machine.Process.Disk is { IsSnapshotting: true },
            _ => replica.Ready && replica.Quorum.Electorate.IsInstalling,
        };
    }

    private static bool IsLoading(Replica replica) =>
        !replica.Persistence.IsRecovering && NodeInspection.StageOf(replica) is
            { Source: not null } or { Truncation: not null };

    private void Fire(Fault fault, Machine recovering)
    {
        var trigger = fault.Trigger!;
        var peers = cluster.GroupOf(recovering).FindAll(machine => machine != recovering && machine.IsRunning);
        List<Machine> victims = trigger.Victims switch
        {
            Victims.Itself => [recovering],
            Victims.OnePeer when peers.Count > 0 => [peers[fault.Machine % peers.Count]],
            Victims.WholeGroup => [recovering, .. peers],
            _ => peers,
        };
        coverage.Hit(CoverageCounts.NameOf(trigger.State));
        foreach (var victim in victims)
            inject(fault with { Trigger = null, Machine = victim.Index });
    }
}
