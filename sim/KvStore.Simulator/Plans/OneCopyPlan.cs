using KvStore.Core.Replication.Context;
using KvStore.Simulator.Disk;
using KvStore.Simulator.Network;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Plans;

/// <summary>Plans in which one copy of each write must hide every fault from clients.</summary>
internal static class OneCopyPlan
{
    private const int FormedMs = 6_000;
    private const int FaultyMs = 40_000;

    /// <summary>A successor finds receipts only in its backlog. This is a sixteenth of the default.</summary>
    private const int AmpleBacklogBytes = 1024 * 1024;

    /// <summary>The last loss is over before the faults end, which would mend its links.</summary>
    private const int LastLossMs = FaultyMs - 8_000;

    /// <summary>The only faults are losses of one node at a time, in one or two groups.</summary>
    /// <param name="plan">A plan at level leader or above.</param>
    /// <param name="nodes">The nodes of all groups; null to draw groups of two, three or five.</param>
    public static RunPlan WithLosses(RunPlan plan, int? nodes = null)
    {
        var streams = new Streams(plan.Seed);
        var random = streams.Losses;
        var (groups, size) = (Math.Min(plan.Groups, 2), random.Next(3) == 0 ? 5 : 3);
        // One node of two is no majority, which consensus and the moves between groups need.
        if (streams.Outages.Next(4) == 0 && groups == 1 && !plan.Workload.IsStrong && !plan.HasTerms)
            size = 2;
        if (nodes is not null)
            size = Math.Max(nodes.Value / groups, 2);
        var losses = new List<Fault>();
        for (var at = FormedMs; at < LastLossMs; at += random.Next(2_000, 6_000))
        {
            var down = TimeSpan.FromMilliseconds(random.Next(1_000, 7_000));
            losses.Add(new(TimeSpan.FromMilliseconds(at), FaultKind.LoseNode, random.Next(64), 0, down, random.Next()));
        }
        // Every other seed has on, and so do those with commands at level one, which have no copy under auto.
        var waitsAlways = plan.Workload.HasLevelOneCommands || plan.Seed % 2 == 0;
        return plan with
        {
            Groups = groups,
            Nodes = groups * size,
            Skews = [.. Enumerable.Range(0, groups * size).Select(i => plan.Skews[i % plan.Skews.Count])],
            Faulty = TimeSpan.FromMilliseconds(FaultyMs),
            Links = LinkFaults.None with { MeanDelay = plan.Links.MeanDelay },
            Disks = DiskFaults.None with { MinLatency = plan.Disks.MinLatency, MaxLatency = plan.Disks.MaxLatency },
            Schedule = losses.ConvertAll(loss => Vary(loss, plan.Replica.LeaderTimeoutMs, streams.Outages)),
            Replica = plan.Replica with
            {
                CopyMode = waitsAlways ? CopyMode.On : plan.Replica.CopyMode,
                WaitsForMajority = true,
                LeastVoters = size,
                MemoryLimitBytes = 0,
                BacklogBytes = AmpleBacklogBytes,
                // A shorter one asks for an error in place of a failover's pause.
                QuorumTimeoutMs = Shipped.Replica.QuorumTimeoutMs,
            },
            Workload = plan.Workload with
            {
                Patience = LeaderPlan.LongPatience,
                HasIndexClients = true,
                WantsMultiKeyHistories = !plan.Workload.HasLocalCommands,
            },
            HasOnlySingleLosses = true,
            ReconnectsAfterLoss = true,
        };
    }

    // Half of the freezes end about when the followers give up on their leader.
    private static Fault Vary(Fault loss, long leaderTimeoutMs, Random random)
    {
        return random.Next(6) switch
        {
            0 => As(FaultKind.BounceNode, random.Next(100, 1_000)),
            1 => As(FaultKind.FreezeNode, random.Next(500, 8_000)),
            2 => As(FaultKind.FreezeNode, leaderTimeoutMs + random.Next(-500, 500)),
            _ => loss,
        };

        Fault As(FaultKind kind, long ms) => loss with { Kind = kind, Duration = TimeSpan.FromMilliseconds(ms) };
    }
}
