using KvStore.Simulator.Cluster;
using KvStore.Simulator.Coverage;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Faults;

// Each seed enables about a third of the fault types, so that they do not mask each other. FaultKind lists them all,
// and these are the main ones:
// * Processes and machines: kills, pauses, power cuts, replaced disks, and clocks that drift or jump.
// * Network: delay, loss, duplication, reordering; full, bridged and one-way partitions; wrong membership events.
// * Disks: latency, stalls, no space, failed syncs, bit rot, torn writes, cut or deleted logs, and older copies of a
//   folder. One fault damages a whole majority, each disk in another place.
// * Operations: joins, leaves, replacements, snapshots, repairs, forgetting, and an empty node that starts first.
// * At leader and above: moving, killing and isolating the leader; messages delayed past a renewed deadline.
// * With --groups: faults timed to each phase of a move, and groups and spares that join or leave.
// * With --recoveries: a second fault while a node recovers from the first (TriggeredFaults).
// * With --damage: lost sectors on any number of disks, also during their repair, and no operator (SectorDamage).
// * With --cold: reads of values that are slow, fail or return wrong bytes, singly or for seconds; failed snapshots;
//   and a flipped bit in a cold value that a peer has. If other faults damage a value's last copy, the simulator mends
//   it in the end, in place of the operator's write. The checks read values past the faults, with StoredValues.Of.
//
// Then the faults stop and the cluster has five minutes to converge. Skewed clocks are corrected, unless the run has
// only failovers, where that step would be a second fault. A simulated operator takes only the documented manual steps:
// founding a cluster after a lost majority, forgetting replaced disks where the voters do not, choosing between
// databases, accepting a loss that a node asks about, and kv cluster heal.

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

    private FaultPeriod Period => field ??= new(plan, queue);

    private Rebalances Rebalances => field ??= new(cluster, queue, Inject);

    private GroupChanges GroupChanges => field ??= new(plan, cluster, queue, Rebalances, coverage);

    private FaultModel Model => field ??= new(plan, cluster);

    private DiskDamage Damage => field ??= new(cluster, Model, coverage);

    private SectorDamage Sectors => field ??= new(plan, cluster, queue, trace, coverage);

    private LastingFaults Lasting => field ??= new(plan, cluster, queue, trace, coverage, Restart);

    private MachineFaults Machines => field ??= new(plan, cluster, queue, Period, Model, Damage, coverage, Restart);

    private ColdFaults Cold => field ??= new(plan, cluster, queue, trace, coverage) { Model = Model, Damage = Damage };

    private Partitions Partitions => field ??= new(cluster, queue, Period);

    private MembershipFaults Membership => field ??= new(queue, Period);

    private SimulatedOperator Operator => field ??= new(cluster, queue, Model, Damage, coverage);

    private Procedures Procedures => field ??= new(queue);

    private SizeChanges Sizes => field ??= new(cluster, Procedures, Operator, coverage);

    private RivalHistories Rivals => field ??= new(cluster, Procedures, Sizes, Damage, Restart);

    private TriggeredFaults Triggered => field ??= new(cluster, queue, coverage, Inject);

    /// <summary>Puts the schedule into the queue.</summary>
    public void Begin()
    {
        foreach (var fault in plan.Schedule)
            queue.After(fault.At, () => Inject(fault));
        cluster.EndedByItself = OnEnded;
        cluster.MapChanged += Rebalances.OnMapChanged;
        Lasting.AwaitVotes();
        Cold.Begin();
        if (plan.HasSectorDamage)
            Sectors.Remember();
    }

    /// <inheritdoc cref="TriggeredFaults.Look"/>
    public void AfterEvent()
    {
        Triggered.Look();
        if (plan.HasSectorDamage)
            Sectors.Look();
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
        Cold.End();
        RestartAll();
        if (!plan.HasSectorDamage)
            Operator.BeginOversight();
    }

    private void Heal(Disk.DiskFaults disks)
    {
        Period.IsOver = true;
        cluster.Network.MendAll();
        cluster.Network.Faults = Network.LinkFaults.None;
        // Correcting a skew steps the clock, which would be a second fault during the last failover.
        var keepsSkews = plan.HasOnlySingleLosses
            || (plan.Workload.UsesLeader && LeaderPlan.HasFailoversAndMovesOnly(plan));
        foreach (var machine in cluster.Machines)
        {
            if (!keepsSkews)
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

    private void Inject(Fault fault)
    {
        if (Period.IsOver)
            return;
        if (plan.HasSectorDamage && !Sectors.HasFormed)
            return;
        if (fault.Trigger is not null)
        {
            Triggered.Arm(fault);
            return;
        }
        var machine = cluster.Machines[fault.Machine % cluster.Machines.Count];
        var other = cluster.Machines[fault.Other % cluster.Machines.Count];
        if (fault.Kind is FaultKind.ChangeVoters or FaultKind.MoveLeader && cluster.GroupOf(machine) is var peers)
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
        FaultKind.Kill or FaultKind.KillInWrite or FaultKind.PowerCut or FaultKind.Leave or FaultKind.Replace
            or FaultKind.BitRot => machine.IsRunning && Machines.EndProcess(fault, machine),
        FaultKind.PowerCutOfAll => Machines.CutAll(fault),
        FaultKind.AcceptDamage => machine.IsRunning && Machines.EndProcess(fault, machine),
        FaultKind.RestoreCopy => RestoreCopy(fault, machine),
        FaultKind.ShortenLog => ShortenLog(fault, machine),
        FaultKind.ShortenLogBesideLaggard => ShortenLogBesideLaggard(fault, machine),
        FaultKind.RotBesideLaggard =>
            new MajorityDamage(cluster, queue, Period, Model, Damage, Restart).Begin(fault, machine),
        FaultKind.DamageSector => Sectors.Damage(fault, machine),
        FaultKind.Pause => Machines.Pause(fault, machine),
        FaultKind.Suspend => Machines.Pause(fault, machine)
            && Partitions.Divide(fault with { Kind = FaultKind.Deafen }, machine, other),
        FaultKind.PauseLeader => InjectAtLeader(fault, fault.Value % 2 == 0 ? FaultKind.Pause : FaultKind.Suspend),
        FaultKind.OneWayAtLeader => InjectAtLeader(fault, fault.Value % 2 == 0 ? FaultKind.Mute : FaultKind.Deafen),
        FaultKind.LateMembership => Membership.DelayMembership(fault, machine),
        FaultKind.AddGroup => GroupChanges.Add(fault),
        FaultKind.RemoveGroup => GroupChanges.Remove(fault, machine.Group),
        FaultKind.ReplaceBySpare => ReplaceBySpare(fault, machine),
        FaultKind.ClockStep => MachineFaults.StepClock(fault, machine),
        FaultKind.ClockJump => Machines.JumpClocks(fault, [machine]),
        FaultKind.ClockJumpOfAll => Machines.JumpClocks(fault, [.. cluster.Machines]),
        FaultKind.DiskFull or FaultKind.DiskStall or FaultKind.SyncFails or FaultKind.BitRotUnnoticed =>
            machine.Disk is { } disk && Machines.Break(fault, machine, disk),
        FaultKind.Join => Join(),
        FaultKind.Resize => Procedures.Begin(Sizes.Resize(fault)),
        FaultKind.EmptyPair => machine.Disk is not null && Procedures.Begin(Rivals.StartEmptyPair(fault)),
        FaultKind.OldCopyAlone or FaultKind.OldCopyWithNonVoter or FaultKind.OldCopyWithLaggard =>
            machine.Disk is not null && Procedures.Begin(Rivals.StartOldCopy(fault)),
        FaultKind.Snapshot or FaultKind.Repair or FaultKind.Forget => Operator.Operate(fault, machine),
        FaultKind.ChangeVoters => Operator.ChangeVoters(machine, other),
        FaultKind.ReplaceAndStartFirst => ReplaceAndStartFirst(fault, machine),
        FaultKind.JoinTheForgotten => JoinTheForgotten(fault, machine),
        FaultKind.MoveLeader => Operator.MoveLeader(machine, other),
        FaultKind.KillLeader => InjectAtLeader(fault, FaultKind.Kill),
        FaultKind.KillWaiter => KillWaiter(fault),
        FaultKind.IsolateLeader => InjectAtLeader(fault, FaultKind.Isolate),
        FaultKind.WrongMembership => Membership.Misinform(fault, machine, other),
        FaultKind.FailOver => FailOver(fault),
        FaultKind.RollingRestart => RestartCleanly(fault, machine),
        FaultKind.Rebalance or FaultKind.Drain or FaultKind.CancelRebalance or FaultKind.Pin =>
            Rebalances.Request(fault, machine, other),
        FaultKind.DelayRenewal => new RenewalDelays(plan, cluster, queue, Inject).Await(fault),
        FaultKind.FailInMove => Rebalances.Await(fault),
        FaultKind.Loss => Partitions.Lose(fault),
        FaultKind.LoseNode or FaultKind.BounceNode or FaultKind.FreezeNode => LoseNode(fault, machine),
        _ => Partitions.Divide(fault, machine, other),
    };

    private bool Join()
    {
        var group = cluster.NextGroup;
        if (cluster.Machines.Count >= MaxMachines || group == Rebalances.Leaving || !Model.MayJoin(group))
            return false;
        cluster.Start(cluster.Add());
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

    private void Restart(Machine machine)
    {
        if (machine is not { IsWanted: true, IsRunning: false } || Lasting.KeepsDown(machine))
            return;
        if (!plan.HasSectorDamage)
            Damage.RemedyRefusal(machine);
        // On an empty disk that is full the process ends at once, and its supervisor tries again.
        if (machine.Disk is { CanBeIdentified: false })
            OnEnded(machine);
        else
            cluster.Start(machine);
    }
}
