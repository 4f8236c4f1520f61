using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Plans;

/// <summary>
/// Turns a plan into one with several groups. <see cref="WithGroups"/> comes before the plan of a level, which needs
/// the sizes, and <see cref="WithMoves"/> after it, because that may replace the schedule.
/// </summary>
internal static class GroupPlan
{
    /// <summary>Limits the rounds of all clients to 80 a second. More seeds find more than longer runs do.</summary>
    private const int ThinkPerClientMs = 12;

    private const int MaxFaultyMs = 45_000;

    private static readonly (int Groups, int Size)[] Shapes =
        [(2, 3), (2, 3), (2, 3), (2, 3), (2, 2), (2, 2), (3, 2), (3, 3), (2, 1), (3, 1)];

    /// <summary>An empty range counts as about 4 kB, so these move from a few ranges at a time to all.</summary>
    private static readonly long[] MoveBytes = [30_000, 100_000, 32L * 1024 * 1024];

    private static readonly FaultKind[] Operations =
        [FaultKind.Rebalance, FaultKind.Rebalance, FaultKind.Drain, FaultKind.Drain, FaultKind.CancelRebalance];

    private static readonly FaultKind[] Changes = [FaultKind.AddGroup, FaultKind.RemoveGroup, FaultKind.ReplaceBySpare];

    /// <summary>Two of three rebalances and drains also change a pin.</summary>
    public static RunPlan WithPins(RunPlan plan) => plan with
    {
        Schedule =
        [
            .. plan.Schedule.Select(static (fault, at) =>
                fault.Kind is FaultKind.Rebalance or FaultKind.Drain && at % 3 != 0
                    ? fault with { Kind = FaultKind.Pin }
                    : fault),
        ],
    };

    /// <summary>Two or three groups of equal size, and clients on all nodes.</summary>
    public static RunPlan WithGroups(RunPlan plan)
    {
        var random = new Streams(plan.Seed).Groups;
        var (groups, size) = Shapes[random.Next(Shapes.Length)];
        var faulty = TimeSpan.FromMilliseconds(Math.Min(plan.Faulty.TotalMilliseconds, MaxFaultyMs));
        var thinkMs = Math.Max(plan.Workload.Think.TotalMilliseconds, plan.Workload.Clients * ThinkPerClientMs);
        return plan with
        {
            Groups = groups,
            Nodes = groups * size,
            Skews = [.. Enumerable.Range(0, groups * size).Select(i => plan.Skews[i % plan.Skews.Count])],
            // In memory a small group soon loses everything, and little is promised from then on.
            Durability = plan.Durability ?? (plan.Seed % 3 == 0 ? null : Shipped.Durability),
            Faulty = faulty,
            Schedule = [.. plan.Schedule.Where(fault => fault.At < faulty)],
            Replica = plan.Replica with
            {
                // An eviction would look like a key that a move has lost.
                Eviction = EvictionPolicy.NoEviction,
                MemoryLimitBytes = random.Next(3) == 0 ? plan.Replica.MemoryLimitBytes : 0,
                LeastVoters = Math.Min(plan.Replica.LeastVoters, size),
                Group = plan.Replica.Group with
                {
                    MoveBytes = MoveBytes[random.Next(MoveBytes.Length)],
                    RebalancesAutomatically = random.Next(4) == 0,
                },
            },
            Workload = plan.Workload with
            {
                OneNode = false,
                Think = TimeSpan.FromMilliseconds(thinkMs),
                Tags = random.Next(2, 9),
            },
        };
    }

    /// <summary>Adds the operator's rebalances and, to half of the seeds with faults, failures during moves.</summary>
    public static RunPlan WithMoves(RunPlan plan)
    {
        var random = new Streams(plan.Seed).Moves;
        // A group of one is down while it restarts.
        var schedule = plan.Schedule.Where(f => f.Kind != FaultKind.RollingRestart || plan.GroupSize > 1).ToList();
        var gapMs = random.Next(1_000, 6_000);
        var hasFaults = !plan.IsCalm && !plan.HasOnlySingleLosses;
        var failsInMoves = random.Next(2) == 0 && hasFaults;
        for (var at = random.Next(3_000, 7_000); at < plan.Faulty.TotalMilliseconds; at += random.Next(gapMs))
        {
            if (failsInMoves && random.Next(4) == 0)
                schedule.Add(Draw(at, FaultKind.FailInMove, random));
            schedule.Add(Draw(at, Operations[random.Next(Operations.Length)], random));
        }
        if (hasFaults)
            schedule.AddRange(ChangesOfGroups(plan));
        if (!plan.IsCalm && plan.HasDisasters)
            schedule.AddRange(Disasters(plan));
        return plan with
        {
            Replica = plan.IsCalm ? plan.Replica with { MemoryLimitBytes = 0 }
                : plan.HasDisasters ? plan.Replica
                : WithinFaultModel(plan),
            Schedule = [.. schedule.OrderBy(static fault => fault.At)],
        };
    }

    // Only a cluster that waits for a majority may lose data, so most do. In memory every restart is such a loss.
    private static ReplicaSettings WithinFaultModel(RunPlan plan) =>
        plan.Durability is not null && new Streams(plan.Seed).Disasters.Next(4) == 0
            ? plan.Replica
            : plan.Replica with { WaitsForMajority = true, LeastVoters = plan.GroupSize };

    // For a third of the seeds. Groups come and go early, because a drain and the placing of spares take long.
    private static IEnumerable<Fault> ChangesOfGroups(RunPlan plan)
    {
        var random = new Streams(plan.Seed).GroupChanges;
        if (random.Next(3) != 0)
            yield break;
        foreach (var kind in Array.FindAll(Changes, _ => random.Next(2) == 0))
            yield return Draw(random.Next(5_000, 15_000), kind, random);
        var endMs = random.Next(2) == 0 ? plan.Faulty.TotalMilliseconds : 0;
        for (var at = random.Next(5_000, 15_000); at < endMs; at += random.Next(15_000))
        {
            var cut = Draw(at, FaultKind.OneWayBetweenGroups, random);
            yield return cut with { Duration = cut.Duration * 3 };
        }
    }

    // Besides those that the other faults cause by chance, half of the seeds lose most or all disks of one group.
    private static IEnumerable<Fault> Disasters(RunPlan plan)
    {
        var random = new Streams(plan.Seed).Disasters;
        if (random.Next(2) == 0)
            yield break;
        var (at, group) = (random.Next(6_000, 18_000), random.Next(plan.Groups));
        for (var left = random.Next(plan.GroupSize / 2, plan.GroupSize); left >= 0; left--)
            yield return Draw(at, FaultKind.Replace, random) with { Machine = group + (left * plan.Groups) };
    }

    private static Fault Draw(int atMs, FaultKind kind, Random random) => new(
        TimeSpan.FromMilliseconds(atMs),
        kind,
        random.Next(64),
        random.Next(64),
        TimeSpan.FromMilliseconds(random.Next(100, 5_000)),
        random.Next());
}
