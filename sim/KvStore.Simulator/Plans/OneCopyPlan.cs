using KvStore.Simulator.Disk;
using KvStore.Simulator.Network;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Plans;

/// <summary>Turns <c>wait-for-copy</c> on.</summary>
internal static class OneCopyPlan
{
    private const int FormedMs = 6_000;
    private const int FaultyMs = 40_000;

    /// <summary>The last loss is over before the faults end, which would mend its links.</summary>
    private const int LastLossMs = FaultyMs - 8_000;

    public static RunPlan Of(RunPlan plan) => plan with { Replica = plan.Replica with { WaitsForCopy = true } };

    /// <summary>The only faults are losses of one node at a time, in one or two groups of three or five.</summary>
    public static RunPlan WithLosses(RunPlan plan)
    {
        var random = new Streams(plan.Seed).Losses;
        var (groups, size) = (Math.Min(plan.Groups, 2), random.Next(3) == 0 ? 5 : 3);
        var losses = new List<Fault>();
        for (var at = FormedMs; at < LastLossMs; at += random.Next(2_000, 6_000))
        {
            var down = TimeSpan.FromMilliseconds(random.Next(1_000, 7_000));
            losses.Add(new(TimeSpan.FromMilliseconds(at), FaultKind.LoseNode, random.Next(64), 0, down, random.Next()));
        }
        return Of(plan with
        {
            Groups = groups,
            Nodes = groups * size,
            Skews = [.. Enumerable.Range(0, groups * size).Select(i => plan.Skews[i % plan.Skews.Count])],
            Faulty = TimeSpan.FromMilliseconds(FaultyMs),
            Links = LinkFaults.None with { MeanDelay = plan.Links.MeanDelay },
            Disks = DiskFaults.None with { MinLatency = plan.Disks.MinLatency, MaxLatency = plan.Disks.MaxLatency },
            Schedule = losses,
            Replica = plan.Replica with { WaitsForMajority = true, LeastVoters = size, MemoryLimitBytes = 0 },
            Workload = plan.Workload with { Patience = LeaderPlan.LongPatience },
            HasOnlySingleLosses = true,
        });
    }
}
