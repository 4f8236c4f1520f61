using KvStore.Simulator.Cluster;
using KvStore.Simulator.Coverage;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Faults;

/// <summary>Has the faults of a schedule happen, and ends them.</summary>
internal sealed partial class FaultInjector(
    RunPlan plan, SimulatedCluster cluster, EventQueue queue, Trace trace, CoverageCounts coverage)
{
    /// <summary>
    /// More machines than that are not added: a run of many is slow, and shows nothing that eight don't.
    /// </summary>
    public const int MaxMachines = 9;

    /// <summary>
    /// What supervises a process starts it again this long after it has ended by itself, whatever its reason.
    /// </summary>
    private static readonly TimeSpan SupervisorPause = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan OperatorInterval = TimeSpan.FromSeconds(5);

    private bool _isOver;

    private Rebalances Rebalances => field ??= new(cluster, queue, Inject);

    private GroupChanges GroupChanges => field ??= new(plan, cluster, queue, Rebalances, coverage);

    private FaultModel Model => field ??= new(plan, cluster);

    private DiskDamage Damage => field ??= new(cluster, Model, coverage);

    private LastingFaults Lasting => field ??= new(plan, cluster, queue, trace, coverage, Restart);

    /// <summary>Puts the schedule into the queue.</summary>
    public void Begin()
    {
        foreach (var fault in plan.Schedule)
            queue.After(fault.At, () => Inject(fault));
        cluster.EndedByItself = OnEnded;
        cluster.MapChanged += Rebalances.OnMapChanged;
        Lasting.AwaitVotes();
    }

    /// <summary>Replaces the faults of the schedule with the lasting ones.</summary>
    public void HealMajority()
    {
        trace.Say("FAULT", "the majority is healed");
        Heal(plan.Disks);
        // A node that is still stopping is not healthy yet.
        foreach (var machine in cluster.Running.Where(static m => m.Process!.IsStopping))
            cluster.Kill(machine);
        Lasting.Begin();
        RestartAll();
    }

    /// <summary>
    /// The end of all faults: what is cut is mended, what is full has space, clocks are right, and every machine that
    /// is wanted runs.
    /// </summary>
    public void End()
    {
        Heal(Disk.DiskFaults.None);
        RestartAll();
        queue.After(OperatorInterval, () => Oversee(withoutCluster: 0, apart: 0));
    }

    private void Heal(Disk.DiskFaults disks)
    {
        _isOver = true;
        cluster.Network.MendAll();
        cluster.Network.Faults = Network.LinkFaults.None;
        foreach (var machine in cluster.Machines)
        {
            machine.Clock.Ahead = TimeSpan.Zero;
            if (machine.Disk is { } disk)
                (disk.Faults, disk.Capacity) = (disks, long.MaxValue);
            if (machine.IsRunning)
                machine.Process!.Lifetime.PausedUntil = TimeSpan.Zero;
        }
    }

    private void RestartAll()
    {
        foreach (var machine in cluster.Machines)
            Restart(machine);
    }

    // After the healing, the same link or disk may have a lasting fault.
    private void EndLater(Fault fault, Action end) => queue.After(fault.Duration, () =>
    {
        if (!_isOver)
            end();
    });

    private void Inject(Fault fault)
    {
        if (_isOver)
            return;
        var machine = cluster.Machines[fault.Machine % cluster.Machines.Count];
        var other = cluster.Machines[fault.Other % cluster.Machines.Count];
        if (fault.Kind is FaultKind.ChangeVoters or FaultKind.MoveLeader && GroupOf(machine) is var peers)
            other = peers[fault.Other % peers.Count];
        trace.Note(TraceKind.Fault, (long)fault.Kind, machine.Index, other.Index);
        if (trace.IsRead)
            trace.Say("FAULT", FaultText.Of(fault, machine.Index, other.Index));
        Model.Look();
        if (!IsWithinModel(fault, machine))
        {
            coverage.Hit("a fault was left out, as beyond the fault model");
            if (trace.IsRead)
                trace.Say("FAULT", "is left out: it would exceed the fault model");
        }
        else if (Inject(fault, machine, other))
        {
            coverage.Hit(fault.Kind);
        }
        else if (trace.IsRead)
        {
            trace.Say("FAULT", "could not be: it needs what is not there at the moment");
        }
    }

    // In memory, the end of a process is the loss of its data.
    private bool IsWithinModel(Fault fault, Machine machine) => Model.AllowsFaults && fault.Kind switch
    {
        FaultKind.Kill or FaultKind.PowerCut or FaultKind.Leave =>
            plan.Durability is not null || machine.IsSpare || Model.MayLoseData(machine),
        FaultKind.PowerCutOfAll => plan.Durability is not null || Model.AllowsDisasters,
        FaultKind.Replace or FaultKind.BitRot or FaultKind.BitRotUnnoticed or FaultKind.ReplaceBySpare =>
            Model.MayLoseData(machine),
        FaultKind.ReplaceAndStartFirst =>
            Model.AllowsDisasters || (plan.Durability is not null && Model.MayLoseData(machine)),
        FaultKind.JoinTheForgotten => Model.AllowsDisasters,
        FaultKind.AcceptDamage => Model.MayAcceptDamage(machine),
        // Without wait-for-majority, each node of a new group could found it.
        FaultKind.AddGroup => plan.HasDisasters || plan.Replica.WaitsForMajority,
        _ => true,
    };

    private bool Inject(Fault fault, Machine machine, Machine other) => fault.Kind switch
    {
        FaultKind.Kill or FaultKind.KillInWrite or FaultKind.PowerCut or FaultKind.Leave or FaultKind.Replace or FaultKind.BitRot => machine.IsRunning
            && EndProcess(fault, machine),
        FaultKind.PowerCutOfAll => CutAll(fault),
        FaultKind.AcceptDamage => machine.IsRunning && EndProcess(fault, machine),
        FaultKind.RestoreCopy => RestoreCopy(fault, machine),
        FaultKind.ShortenLog => ShortenLog(fault, machine),
        FaultKind.ShortenLogBesideLaggard => ShortenLogBesideLaggard(fault, machine),
        FaultKind.Pause => Pause(fault, machine),
        FaultKind.Suspend => Pause(fault, machine) && Divide(fault with { Kind = FaultKind.Deafen }, machine, other),
        FaultKind.PauseLeader => InjectAtLeader(fault, fault.Value % 2 == 0 ? FaultKind.Pause : FaultKind.Suspend),
        FaultKind.OneWayAtLeader => InjectAtLeader(fault, fault.Value % 2 == 0 ? FaultKind.Mute : FaultKind.Deafen),
        FaultKind.LateMembership => DelayMembership(fault, machine),
        FaultKind.AddGroup => GroupChanges.Add(fault),
        FaultKind.RemoveGroup => GroupChanges.Remove(fault, machine.Group),
        FaultKind.ReplaceBySpare => ReplaceBySpare(fault, machine),
        FaultKind.ClockStep => StepClock(fault, machine),
        FaultKind.ClockJump => JumpClocks(fault, [machine]),
        FaultKind.ClockJumpOfAll => JumpClocks(fault, [.. cluster.Machines]),
        FaultKind.DiskFull or FaultKind.DiskStall or FaultKind.SyncFails or FaultKind.BitRotUnnoticed =>
            machine.Disk is { } disk && Break(fault, machine, disk),
        FaultKind.Join => Join(),
        FaultKind.Snapshot or FaultKind.Repair or FaultKind.Forget => Operate(fault, machine),
        FaultKind.ChangeVoters => ChangeVoters(machine, other),
        FaultKind.ReplaceAndStartFirst => ReplaceAndStartFirst(fault, machine),
        FaultKind.JoinTheForgotten => JoinTheForgotten(fault, machine),
        FaultKind.MoveLeader => MoveLeader(machine, other),
        FaultKind.KillLeader => InjectAtLeader(fault, FaultKind.Kill),
        FaultKind.KillWaiter => KillWaiter(fault),
        FaultKind.IsolateLeader => InjectAtLeader(fault, FaultKind.Isolate),
        FaultKind.WrongMembership => Misinform(fault, machine, other),
        FaultKind.FailOver => FailOver(fault),
        FaultKind.RollingRestart => RestartCleanly(fault, machine),
        FaultKind.Rebalance or FaultKind.Drain or FaultKind.CancelRebalance or FaultKind.Pin =>
            Rebalances.Request(fault, machine, other),
        FaultKind.DelayRenewal => new RenewalDelays(plan, cluster, queue, Inject).Await(fault),
        FaultKind.FailInMove => Rebalances.Await(fault),
        _ => Divide(fault, machine, other),
    };

    private bool EndProcess(Fault fault, Machine machine)
    {
        if (machine.Disk is null && fault.Kind is FaultKind.Kill or FaultKind.PowerCut or FaultKind.Leave)
            Model.OnDestroyed(machine);
        switch (fault.Kind)
        {
            case FaultKind.Kill:
                cluster.Kill(machine);
                break;
            case FaultKind.KillInWrite when machine.Disk is { } disk:
                Action crashed = () => KillInWrite(fault, machine);
                disk.CrashDuringNextWrite(crashed);
                queue.After(Rest(fault), () => disk.Disarm(crashed));
                return true;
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
                Damage.Wipe(machine);
                break;
            case FaultKind.BitRot or FaultKind.AcceptDamage when machine.Disk is not null:
                cluster.Kill(machine);
                if (Damage.Rot(machine) && fault.Kind == FaultKind.AcceptDamage)
                    Damage.Accept(machine);
                break;
            default:
                return false;
        }
        RestartLater(fault, machine);
        return true;
    }

    private void KillInWrite(Fault fault, Machine machine)
    {
        coverage.Hit("killed in the middle of a write");
        cluster.Kill(machine);
        RestartLater(fault, machine);
    }

    private bool CutAll(Fault fault)
    {
        var delay = fault.Duration;
        foreach (var machine in cluster.Machines.Where(static m => m.IsWanted))
        {
            cluster.CutPower(machine);
            queue.After(delay, () => Restart(machine));
            delay += TimeSpan.FromMilliseconds(fault.Value % 2_000);
        }
        return true;
    }

    private bool Pause(Fault fault, Machine machine)
    {
        if (!machine.IsRunning)
            return false;
        if (Rest(fault) > SimulatedCluster.HeartbeatPause * 2)
            coverage.Hit("paused for longer than the failure detector waits");
        var process = machine.Process!;
        process.Lifetime.PausedUntil = queue.Now + Rest(fault);
        queue.After(Rest(fault), () => NoteIfDowned(process));
        return true;
    }

    private void NoteIfDowned(NodeProcess resumed)
    {
        if (resumed.Lifetime.IsAlive && IsMember(resumed, resumed) && cluster.Running.Any(
            m => IsMember(m.Process!, m.Process!) && !IsMember(resumed, m.Process!)))
            coverage.Hit("resumed after the others had removed it");

        static bool IsMember(NodeProcess member, NodeProcess at) =>
            at.Membership.State.Members.Any(m => m.UniqueAddress == member.Membership.SelfUniqueAddress);
    }

    // What waits in a queue for the end of a fault can't be called back when all faults end.
    private TimeSpan Rest(Fault fault) =>
        fault.Duration < plan.Faulty - queue.Now ? fault.Duration : plan.Faulty - queue.Now;

    private bool JumpClocks(Fault fault, List<Machine> machines)
    {
        machines.ForEach(machine => machine.Clock.Jump = TimeSpan.FromMilliseconds(fault.Value));
        queue.After(Rest(fault), () => machines.ForEach(static machine => machine.Clock.Jump = TimeSpan.Zero));
        return true;
    }

    private static bool StepClock(Fault fault, Machine machine)
    {
        machine.Clock.Ahead += TimeSpan.FromMilliseconds(fault.Value);
        return true;
    }

    private bool Break(Fault fault, Machine machine, Disk.SimulatedDisk disk)
    {
        switch (fault.Kind)
        {
            case FaultKind.DiskFull:
                disk.Capacity = disk.UsedBytes + (fault.Value % 4096);
                EndLater(fault, () => disk.Capacity = long.MaxValue);
                break;
            case FaultKind.DiskStall:
                disk.Stall(Rest(fault));
                break;
            case FaultKind.BitRotUnnoticed:
                return Damage.Rot(machine);
            default:
                disk.FailNextSync();
                break;
        }
        return true;
    }

    private bool Join()
    {
        var group = cluster.NextGroup;
        if (cluster.Machines.Count >= MaxMachines || group == Rebalances.Leaving || !Model.MayJoin(group))
            return false;
        cluster.Start(cluster.Add());
        return true;
    }

    private bool Operate(Fault fault, Machine machine)
    {
        if (machine.Process is not { Lifetime.IsAlive: true, Replica: { Ready: true } replica } process)
            return false;
        switch (fault.Kind)
        {
            case FaultKind.Snapshot:
                process.Tell(queue, "BGSAVE\n");
                return true;
            case FaultKind.Repair:
                process.Tell(queue, "KVDATA REPAIR\n");
                return true;
            default:
                var away =
                    replica.Status.Replicas.Where(static r => r.State == Core.Replication.Membership.ReplicaState.Away)
                    .ToList();
                return away.Count > 0 && Forget(machine, away[fault.Other % away.Count].Name);
        }
    }

    private bool ChangeVoters(Machine machine, Machine other)
    {
        if (machine.Process is not { Lifetime.IsAlive: true, Replica: { Ready: true } replica } process)
            return false;
        if (replica.Status.Replicas.FirstOrDefault(r => r.Name == other.Name && r.AwayMs == 0) is not { } changed)
            return false;
        process.Tell(queue, $"KVDATA VOTERS {(changed.Votes ? "REMOVE" : "ADD")} {changed.Name}\n");
        return true;
    }

    private void OnEnded(Machine machine)
    {
        if (machine.IsSpare && machine.Process!.PlacedIn is { } group)
        {
            coverage.Hit("a spare was placed");
            (machine.Group, machine.IsWanted) = (group, !GroupChanges.HasStopped(group));
            Restart(machine);
            return;
        }
        queue.After(SupervisorPause, () => Restart(machine));
    }

    private void RestartLater(Fault fault, Machine machine) => queue.After(fault.Duration, () => Restart(machine));

    private void Restart(Machine machine)
    {
        if (machine is not { IsWanted: true, IsRunning: false } || Lasting.KeepsDown(machine))
            return;
        Damage.RemedyRefusal(machine);
        // On an empty disk that is full the process ends at once, and its supervisor tries again.
        if (machine.Disk is { CanBeIdentified: false })
            OnEnded(machine);
        else
            cluster.Start(machine);
    }
}
