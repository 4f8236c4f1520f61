using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Consistency;
using KvStore.Simulator.Disk;
using KvStore.Simulator.Network;

namespace KvStore.Simulator.Plans;

/// <summary>Removes the faults from a plan, and the short timeouts that provoke failures.</summary>
internal static class CalmPlan
{
    private const int CalmBacklogBytes = 1024 * 1024;

    /// <summary>The same cluster and clients without faults. Disks keep their latency, which is no fault.</summary>
    public static RunPlan Of(RunPlan plan)
    {
        var defaults = Shipped.Replica;
        var calm = plan with
        {
            IsCalm = true,
            Links = LinkFaults.None,
            Disks = DiskFaults.None with { MinLatency = plan.Disks.MinLatency, MaxLatency = plan.Disks.MaxLatency },
            Schedule = [],
            Skews = [.. plan.Skews.Select(static _ => TimeSpan.Zero)],
            Replica = plan.Replica with { QuorumTimeoutMs = defaults.QuorumTimeoutMs },

        };
        return !plan.Workload.UsesLeader ? calm : calm with
        {
            // A handover must be safe in any order of messages, so only their loss is left out.
            Links = plan.Links with { Loss = 0 },
            // A new node misses the first publications. With a tiny backlog it can catch up too slowly for its clients.
            Replica = calm.Replica with { BacklogBytes = CalmBacklogBytes, BackfillBytes = defaults.BackfillBytes },
            Schedule = [.. LeaderPlan.Maintenance(plan).Where(f => f.Kind == FaultKind.MoveLeader || MayRestart(plan))],
            Workload = plan.Workload with { Local = LocalCommands.Off, Patience = LeaderPlan.LongPatience },
        };
    }

    // The other voters must suffice meanwhile. A voter in memory would lose its data, which is a fault.
    private static bool MayRestart(RunPlan plan) => (!plan.Workload.IsStrong && !plan.MayUseTerms)
        || plan is { GroupSize: > 2, Durability: not null, Workload.Level: not ConsistencyLevel.All };
}
