using KvStore.Core.Replication.Consistency;
using KvStore.Node.Disk;
using KvStore.Simulator.Disk;
using KvStore.Simulator.Network;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Plans;

// Ending all faults hides the states that a cluster cannot leave by itself. kv-sim run --liveness [--groups] heals only
// a majority, as TigerBeetle's simulator does. Groups have three or five voters, default timing and one fixed seed
// list.
// 1. The cluster forms. Then any node may crash, pause, be cut off or have disk trouble, but none loses its folder.
// 2. A bare majority of each group is healed. For 60 or 90 s the others, which may include the leader and the first
//    seed, have permanent or flapping faults: death, pauses, cut, lossy or slow links, slow, hung or full disks, slow
//    processors or wrong clocks. No operator acts. Invariants 32 and 33 of Runs/Invariants.cs judge this phase.
// 3. All faults end, and the run settles like any other. The safety invariants apply throughout.
//
// Some seeds also have a vote to forget a replica, or a small memory limit that tombstones fill. replay prints the
// waiting commands, the lasting faults and each node's view.

/// <summary>Draws plans with a <see cref="LivenessPlan"/>: default timing, a light load, and no lost data.</summary>
internal sealed class LivenessGenerator(long seed)
{
    /// <summary>About twice an empty keyspace.</summary>
    private const int SmallLimitBytes = 600_000;

    /// <summary>Shared among a group's healthy nodes, this fills the small limit in about 20 s.</summary>
    private const int ChurnKeyBytes = 4_000;

    private static readonly FaultKind[] Kinds =
    [
        FaultKind.Kill, FaultKind.KillInWrite, FaultKind.PowerCut, FaultKind.PowerCutOfAll, FaultKind.Pause,
        FaultKind.Isolate, FaultKind.Halves, FaultKind.Bridge, FaultKind.OneWay, FaultKind.Clog, FaultKind.DiskFull,
        FaultKind.DiskStall, FaultKind.Leave, FaultKind.KillLeader, FaultKind.IsolateLeader, FaultKind.Suspend,
        FaultKind.PauseLeader, FaultKind.Mute, FaultKind.Deafen, FaultKind.OneWayAtLeader,
    ];

    private readonly Random _random = new Streams(seed).Liveness;

    /// <summary>The plan of a seed. A fifth of the seeds are about a vote to forget.</summary>
    public static RunPlan Draw(long seed, bool hasGroups = false) => new LivenessGenerator(seed).Draw(hasGroups);

    private RunPlan Draw(bool hasGroups)
    {
        var (groups, size) = hasGroups ? Pick((2, 3), (2, 3), (2, 3), (2, 3), (3, 3), (2, 5)) : (1, Pick(3, 3, 5));
        var churns = _random.Next(4) == 0;
        var faulty = LivenessPlan.Forming + TimeSpan.FromSeconds(Pick(3, 10, 20, 40));
        var waits = _random.Next(2) == 0;
        var plan = new RunPlan
        {
            Seed = seed,
            Nodes = groups * size,
            Groups = groups,
            Replica = Shipped.Replica with
            {
                LeastVoters = waits ? size : Pick(1, size),
                WaitsForMajority = waits,
                MemoryLimitBytes = churns ? SmallLimitBytes : 0,
            },
            Durability = Shipped.Durability with
            {
                Fsync = Pick(FsyncPolicy.Interval, FsyncPolicy.Interval, FsyncPolicy.Always),
                SegmentBytes = (churns ? 256 : 32) * 1024,
                SnapshotAfterBytes = (churns ? 512 : 64) * 1024,
            },
            StableAfter = TimeSpan.FromSeconds(20),
            Faulty = faulty,
            Links = LinkFaults.None,
            Disks = new DiskFaults { StallProbability = 0 },
            Skews = [.. Enumerable.Range(0, groups * size).Select(_ => Milliseconds(-50, 50))],
            Workload = Workload(hasGroups),
            Schedule = [.. Schedule(faulty)],
            Liveness = new()
            {
                Duration = TimeSpan.FromSeconds(churns ? 90 : 60),
                Faults = [.. Enumerable.Range(0, groups).SelectMany(g => Sicken(Shuffled(g, groups, size)))],
                TargetsLeader = _random.Next(3) == 0,
                KeyBytes = churns ? ChurnKeyBytes / ((size / 2) + 1) : 0,
            },
        };
        plan = _random.Next(5) == 0 ? WithVote(plan) : plan;
        plan = _random.Next(8) == 0 ? WithSlowProcessor(plan) : plan;
        // Without it, the first group would keep all slots.
        var spread = new Fault(LivenessPlan.Forming, FaultKind.Rebalance, 0, 0, TimeSpan.Zero, 0);
        return hasGroups ? plan with { Schedule = [spread, .. plan.Schedule] } : plan;
    }

    private WorkloadPlan Workload(bool hasGroups) => new()
    {
        Clients = 2,
        Keys = 8,
        Think = TimeSpan.FromSeconds(1),
        MaxValueBytes = 20,
        Patience = LeaderPlan.LongPatience,
        Level = Pick(ConsistencyLevel.Quorum, ConsistencyLevel.Linearizable),
        HasWeakClients = true,
        Tags = hasGroups ? 4 : 0,
    };

    private IEnumerable<Fault> Schedule(TimeSpan faulty)
    {
        var kinds = _random.GetItems(Kinds, 4);
        var gapMs = Pick(4_000, 12_000);
        for (var at = LivenessPlan.Forming + Milliseconds(1, 5_000); at < faulty; at += Milliseconds(1, gapMs))
        {
            var duration = Milliseconds(100, Pick(3_000, 12_000, 40_000));
            yield return new(at, Pick(kinds), _random.Next(60), _random.Next(60), duration, _random.Next());
        }
    }

    // The largest minority. A third of its machines get a second fault later.
    private IEnumerable<LastingFault> Sicken(int[] group)
    {
        foreach (var machine in group.Take(group.Length / 2))
        {
            yield return Lasting(machine, _random.Next(4) == 0 ? Milliseconds(0, 10_000) : TimeSpan.Zero);
            if (_random.Next(3) == 0)
                yield return Lasting(machine, Milliseconds(0, 45_000));
        }
    }

    private LastingFault Lasting(int machine, TimeSpan after)
    {
        var kind = _random.Next(6) == 0 ? LastingKind.Dead : (LastingKind)_random.Next((int)LastingKind.DeadInVote);
        var flaps = kind == LastingKind.ChangingLinks || _random.Next(5) < 2;
        var period = TimeSpan.FromMilliseconds(flaps ? Pick(700, 2_000, 7_000, 15_000) : 0);
        return new(kind, machine, after, period, kind switch
        {
            LastingKind.Loss => Pick(10, 40, 70),
            LastingKind.SlowLink or LastingKind.SlowDisk => Pick(300, 1_000, 3_000),
            LastingKind.WrongClock => Pick(5_000, 45_000, 100_000) * Pick(1, -1),
            _ => _random.Next(),
        });
    }

    // A voter is away until the others vote to forget it, and is then needed. In half of these plans another dies
    // during that vote, and of five voters the first may then stay away.
    private RunPlan WithVote(RunPlan plan)
    {
        var number = _random.Next(plan.Groups);
        var group = Shuffled(number, plan.Groups, plan.GroupSize);
        var (forgetAfterMs, at) = (Pick(4_000, 10_000), LivenessPlan.Forming + Milliseconds(2_000, 4_000));
        var duration = Milliseconds(forgetAfterMs + 4_000, forgetAfterMs + 25_000);
        var away = new Fault(at, Pick(FaultKind.Kill, FaultKind.Isolate), group[^1], 0, duration, 0);
        var faults = Sicken(group).ToList();
        if (_random.Next(2) == 0)
        {
            faults = [new(LastingKind.DeadInVote, group[0], TimeSpan.Zero, TimeSpan.Zero, _random.Next())];
            if (plan.GroupSize > 3)
                faults.Add(Lasting(Pick(group[1], group[^1]), TimeSpan.Zero));
        }
        return plan with
        {
            Replica = plan.Replica with { ForgetAfterMs = forgetAfterMs },
            Faulty = at + duration,
            Schedule = [away],
            Liveness = plan.Liveness! with
            {
                Faults = [.. plan.Liveness.Faults.Where(f => f.Machine % plan.Groups != number), .. faults],
                TargetsLeader = false,
            },
        };
    }

    // In half of these plans it is the machine's first fault, and in the others one more.
    private RunPlan WithSlowProcessor(RunPlan plan)
    {
        var faults = plan.Liveness!.Faults;
        var slow = faults[0] with { Kind = LastingKind.SlowProcessor, Value = Pick(100, 300, 700, 1_000) };
        return plan with { Liveness = plan.Liveness with { Faults = [slow, .. faults.Skip(_random.Next(2))] } };
    }

    private int[] Shuffled(int group, int groups, int size)
    {
        int[] machines = [.. Enumerable.Range(0, size).Select(i => group + (i * groups))];
        _random.Shuffle(machines);
        return machines;
    }

    private TimeSpan Milliseconds(int from, int to) => TimeSpan.FromMilliseconds(_random.Next(from, to));

    private T Pick<T>(params ReadOnlySpan<T> choices) => choices[_random.Next(choices.Length)];
}
