using KvStore.Simulator.Cluster;
using KvStore.Simulator.Coverage;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Faults;

/// <summary>Faults of a machine's process, clock and disk.</summary>
internal sealed class MachineFaults(
    RunPlan plan,
    SimulatedCluster cluster,
    EventQueue queue,
    FaultPeriod period,
    FaultModel model,
    DiskDamage damage,
    CoverageCounts coverage,
    Action<Machine> restart)
{
    public bool EndProcess(Fault fault, Machine machine)
    {
        if (machine.Disk is null && fault.Kind is FaultKind.Kill or FaultKind.PowerCut or FaultKind.Leave)
            model.OnDestroyed(machine);
        switch (fault.Kind)
        {
            case FaultKind.Kill:
                cluster.Kill(machine);
                break;
            case FaultKind.KillInWrite when machine.Disk is { } disk:
                Action crashed = () => KillInWrite(fault, machine);
                disk.CrashDuringNextWrite(crashed);
                queue.After(period.Rest(fault), () => disk.Disarm(crashed));
                return true;
            case FaultKind.PowerCut when !model.TryCutPower(machine):
                cluster.Kill(machine);
                break;
            case FaultKind.PowerCut:
                cluster.CutPower(machine);
                machine.Clock.Ahead -= fault.LostTime;
                break;
            case FaultKind.Leave:
                if (cluster.Network.IsCut)
                    coverage.Hit("a node left while the network was cut");
                if (plan.Forwards)
                    _ = machine.Process!.DrainAndLeaveAsync();
                else
                    machine.Process!.Leave();
                return true;
            case FaultKind.Replace:
                cluster.Kill(machine);
                damage.Wipe(machine);
                break;
            case FaultKind.BitRot or FaultKind.AcceptDamage when machine.Disk is not null:
                cluster.Kill(machine);
                if (damage.Rot(machine) && fault.Kind == FaultKind.AcceptDamage)
                    damage.Accept(machine);
                break;
            default:
                return false;
        }
        RestartLater(fault, machine);
        return true;
    }

    public void RestartLater(Fault fault, Machine machine) => queue.After(fault.Duration, () => restart(machine));

    public bool CutAll(Fault fault)
    {
        var delay = fault.Duration;
        List<Machine> all = [.. cluster.Machines.Where(static m => m.IsWanted)];
        Action<Machine> end = model.TryCutPower(all) ? cluster.CutPower : cluster.Kill;
        foreach (var machine in all)
        {
            end(machine);
            queue.After(delay, () => restart(machine));
            delay += TimeSpan.FromMilliseconds(fault.Value % 2_000);
        }
        return true;
    }

    public bool Pause(Fault fault, Machine machine)
    {
        if (!machine.IsRunning)
            return false;
        if (period.Rest(fault) > SimulatedCluster.HeartbeatPause * 2)
            coverage.Hit("paused for longer than the failure detector waits");
        var process = machine.Process!;
        // The events that a longer pause has postponed stay postponed, so the process would only half wake up.
        if (process.Lifetime.PausedUntil < queue.Now + period.Rest(fault))
            process.Lifetime.PausedUntil = queue.Now + period.Rest(fault);
        queue.After(period.Rest(fault), () => NoteIfDowned(process));
        return true;
    }

    public bool JumpClocks(Fault fault, List<Machine> machines)
    {
        machines.ForEach(machine => machine.Clock.Jump = TimeSpan.FromMilliseconds(fault.Value));
        queue.After(period.Rest(fault), () => machines.ForEach(static machine => machine.Clock.Jump = TimeSpan.Zero));
        return true;
    }

    public static bool StepClock(Fault fault, Machine machine)
    {
        machine.Clock.Ahead += TimeSpan.FromMilliseconds(fault.Value);
        return true;
    }

    public bool Break(Fault fault, Machine machine, Disk.SimulatedDisk disk)
    {
        switch (fault.Kind)
        {
            case FaultKind.DiskFull:
                disk.Capacity = disk.UsedBytes + (fault.Value % 4096);
                machine.WasFull = true;
                period.EndLater(fault, () => disk.Capacity = long.MaxValue);
                break;
            case FaultKind.DiskStall:
                disk.Stall(period.Rest(fault));
                break;
            case FaultKind.BitRotUnnoticed:
                return damage.Rot(machine);
            default:
                disk.FailNextSync();
                break;
        }
        return true;
    }

    private void KillInWrite(Fault fault, Machine machine)
    {
        coverage.Hit("killed in the middle of a write");
        cluster.Kill(machine);
        RestartLater(fault, machine);
    }

    private void NoteIfDowned(NodeProcess resumed)
    {
        if (resumed.Lifetime.IsAlive && IsMember(resumed, resumed) && cluster.Running.Any(
            m => IsMember(m.Process!, m.Process!) && !IsMember(resumed, m.Process!)))
            coverage.Hit("resumed after the others had removed it");

        static bool IsMember(NodeProcess member, NodeProcess at) =>
            at.Membership.State.Members.Any(m => m.UniqueAddress == member.Membership.SelfUniqueAddress);
    }
}
