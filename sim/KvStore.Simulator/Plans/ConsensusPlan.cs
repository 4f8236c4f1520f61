using KvStore.Core.Replication.Consistency;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Plans;

/// <summary>Raises a <see cref="LeaderPlan"/> above level leader, and adds faults of consensus.</summary>
internal static class ConsensusPlan
{
    /// <summary>Has the receipts of every request that a failover can leave in doubt.</summary>
    private const int AmpleBacklogBytes = 1024 * 1024;

    /// <summary>
    /// Half of the seeds have few keys, and half have clients at the lower levels too. A fifth of those for quorum run
    /// at level all.
    /// </summary>
    public static RunPlan Of(RunPlan plan, ConsistencyLevel level)
    {
        var random = new Streams(plan.Seed).Consensus;
        var workload = plan.Workload with
        {
            Keys = random.Next(2) == 0 ? plan.Workload.Keys : random.Next(1, 4),
            HasWeakClients = random.Next(2) == 0,
            Level = random.Next(5) == 0 && level == ConsistencyLevel.Quorum ? ConsistencyLevel.All : level,
            HasDefaultLevels = false,
            HasRenewingClients = true,
        };
        var timeoutMs = Math.Min((long)workload.Patience.TotalMilliseconds / 2, Shipped.Replica.QuorumTimeoutMs);
        plan = plan with
        {
            Replica = plan.Replica with { LeastVoters = plan.GroupSize, QuorumTimeoutMs = timeoutMs },
            Workload = workload,
        };
        var added = ChangesOfVoters(plan).Concat(DelaysOfRenewals(plan, random));
        return LeaderPlan.HasFailoversOnly(plan)
            ? plan with { Replica = plan.Replica with { BacklogBytes = AmpleBacklogBytes } }
            : ShortenedLogPlan.WithOpening(
                plan with { Schedule = [.. plan.Schedule.Concat(added).OrderBy(static f => f.At)] });
    }

    private static IEnumerable<Fault> DelaysOfRenewals(RunPlan plan, Random random)
    {
        var endMs = plan.RenewingClients is null ? 0 : plan.Faulty.TotalMilliseconds;
        for (var at = random.Next(5_000, 15_000); at < endMs; at += random.Next(10_000, 30_000))
        {
            var time = TimeSpan.FromMilliseconds(at);
            var duration = TimeSpan.FromMilliseconds(random.GetItems<int>([200, 2_000, 8_000], 1)[0]);
            yield return new Fault(time, FaultKind.DelayRenewal, Machine: 0, random.Next(64), duration, random.Next());
        }
    }

    /// <summary>For a third of the seeds, since most changes take the quorum away for a moment.</summary>
    public static IEnumerable<Fault> ChangesOfVoters(RunPlan plan)
    {
        var random = new Streams(plan.Seed).Voters;
        if (random.Next(3) != 0)
            yield break;
        for (var at = random.Next(5_000, 15_000); at < plan.Faulty.TotalMilliseconds; at += random.Next(500, 12_000))
        {
            var (time, machine, other) = (TimeSpan.FromMilliseconds(at), random.Next(64), random.Next(64));
            yield return new Fault(time, FaultKind.ChangeVoters, machine, other, Duration: TimeSpan.Zero, Value: 0);
        }
    }
}
