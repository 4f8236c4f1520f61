using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Protocol.Peer;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Coverage;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Faults;

/// <summary>Keeps the minority of a <see cref="LivenessPlan"/> sick until the verdict.</summary>
internal sealed class LastingFaults(
    RunPlan plan,
    SimulatedCluster cluster,
    EventQueue queue,
    Trace trace,
    CoverageCounts coverage,
    Action<Machine> start)
{
    private static readonly string VoteManifest = PeerCodec.Manifest(new ForgetVote(IncarnationId.None, 0, []));

    // An item occurs once for each fault that holds it, since the faults of a machine overlap.
    private readonly List<Machine> _dead = [];
    private readonly List<(string From, string To)> _cut = [];

    private TimeSpan Left => plan.VerdictAt - queue.Now;

    /// <summary>Whether a fault keeps the machine from starting.</summary>
    public bool KeepsDown(Machine machine) => Left > TimeSpan.Zero && _dead.Contains(machine);

    /// <summary>Arms the faults that wait for a vote.</summary>
    public void AwaitVotes()
    {
        foreach (var fault in plan.Liveness?.Faults.Where(static f => f.Kind == LastingKind.DeadInVote) ?? [])
        {
            var machine = cluster.Machines[fault.Machine];
            cluster.Network.StoreMessageSent += (from, to, manifest) =>
            {
                if (manifest == VoteManifest && (from == machine.Name || to == machine.Name))
                    queue.After(TimeSpan.FromMicroseconds(fault.Value % 2_000), () => DieInVote(fault, machine));
            };
        }
    }

    /// <summary>Marks the sick machines, and starts their faults.</summary>
    public void Begin()
    {
        foreach (var fault in plan.Liveness!.Faults.GroupBy(f => f.Machine % plan.Groups).SelectMany(Aim).ToList())
        {
            cluster.Machines[fault.Machine].LastingFaults.Add(fault);
            if (fault.Kind == LastingKind.DeadInVote)
                continue;
            var random = new Random(fault.Value ^ (int)plan.Seed);
            if (fault.After == TimeSpan.Zero)
                Inject(fault, random);
            else
                queue.After(fault.After, () => Inject(fault, random));
        }
    }

    private IEnumerable<LastingFault> Aim(IEnumerable<LastingFault> ofGroup)
    {
        var faults = ofGroup.ToList();
        var first = cluster.Machines[faults[0].Machine];
        var leader = cluster.Running.FirstOrDefault(
            m => m.Group == first.Group && m.Process!.Replica is { Leadership.IsLeading: true });
        return !plan.Liveness!.TargetsLeader || leader is null || faults.Exists(f => f.Machine == leader.Index)
            ? faults
            : faults.Select(f => f.Machine == first.Index ? f with { Machine = leader.Index } : f);
    }

    private void DieInVote(LastingFault fault, Machine machine)
    {
        if (!KeepsDown(machine))
            Inject(fault, new Random(fault.Value));
    }

    private void Inject(LastingFault fault, Random random)
    {
        if (Left <= TimeSpan.Zero)
            return;
        var drawn = fault.Period * (0.5 + random.NextDouble());
        var duration = drawn > TimeSpan.Zero && drawn < Left ? drawn : Left;
        coverage.Hit(CoverageCounts.NameOf(fault.Kind));
        trace.Note(TraceKind.Fault, (long)fault.Kind, fault.Machine);
        trace.Say("FAULT", $"begins: {fault}");
        var undo = Apply(fault, cluster.Machines[fault.Machine], duration, random);
        var gap = fault.Kind == LastingKind.ChangingLinks ? TimeSpan.Zero : fault.Period * (0.5 + random.NextDouble());
        queue.After(duration, () =>
        {
            trace.Say("FAULT", $"ends: {fault}");
            undo?.Invoke();
            queue.After(gap, () => Inject(fault, random));
        });
    }

    // Returns the action that ends the fault; null if it ends by itself.
    private Action? Apply(LastingFault fault, Machine machine, TimeSpan duration, Random random)
    {
        var (disk, size) = (machine.Disk!, TimeSpan.FromMilliseconds(fault.Value));
        switch (fault.Kind)
        {
            case LastingKind.Dead or LastingKind.DeadInVote:
                return Kill(machine, cutsPower: fault.Value % 2 != 0);
            case LastingKind.Paused:
                start(machine);
                if (machine.Process!.Lifetime.PausedUntil < queue.Now + duration)
                    machine.Process.Lifetime.PausedUntil = queue.Now + duration;
                return null;
            case LastingKind.SlowProcessor:
                ProcessorQuota.Impose(queue, machine, size, queue.Now + duration, random);
                return null;
            case LastingKind.Loss:
                cluster.Network.LossAt[machine.Name] = fault.Value / 100.0;
                return () => cluster.Network.LossAt.Remove(machine.Name);
            case LastingKind.SlowLink:
                cluster.Network.DelayAt[machine.Name] = size;
                return () => cluster.Network.DelayAt.Remove(machine.Name);
            case LastingKind.SlowDisk:
                disk.Faults = plan.Disks with { MinLatency = size, MaxLatency = size };
                return () => disk.Faults = plan.Disks;
            case LastingKind.HungDisk:
                disk.Stall(duration);
                return null;
            case LastingKind.FullDisk:
                disk.Capacity = 0;
                machine.WasFull = true;
                return () => disk.Capacity = long.MaxValue;
            case LastingKind.WrongClock:
                machine.Clock.Ahead = size;
                return () => machine.Clock.Ahead = TimeSpan.Zero;
            default:
                return Cut([.. Links(fault, machine, random)]);
        }
    }

    private Action Kill(Machine machine, bool cutsPower)
    {
        _dead.Add(machine);
        if (cutsPower)
            cluster.CutPower(machine);
        else
            cluster.Kill(machine);
        return () =>
        {
            _dead.Remove(machine);
            start(machine);
        };
    }

    private Action Cut(List<(string From, string To)> links)
    {
        trace.Say("FAULT", $"cuts {string.Join(' ', links.Select(static link => $"{link.From}>{link.To}"))}");
        _cut.AddRange(links);
        links.ForEach(link => cluster.Network.Cut(link.From, link.To));
        return () => links.ForEach(link =>
        {
            _cut.Remove(link);
            if (!_cut.Contains(link))
                cluster.Network.Mend(link.From, link.To);
        });
    }

    private IEnumerable<(string From, string To)> Links(LastingFault fault, Machine machine, Random random)
    {
        var others = cluster.Machines.Where(m => m != machine).ToList();
        var peers = others.FindAll(m => m.Group == machine.Group);
        var ends = fault.Kind switch
        {
            LastingKind.OneLink or LastingKind.OneWay => [peers[fault.Value / 2 % peers.Count]],
            LastingKind.ChangingLinks => others.FindAll(_ => random.Next(3) > 0),
            _ => others,
        };
        var direction = fault.Kind != LastingKind.OneWay ? fault.Kind
            : fault.Value % 2 == 0 ? LastingKind.Mute
            : LastingKind.Deaf;
        foreach (var end in ends)
        {
            if (direction != LastingKind.Deaf)
                yield return (machine.Name, end.Name);
            if (direction != LastingKind.Mute)
                yield return (end.Name, machine.Name);
        }
    }
}
