using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Plans;

/// <summary>
/// Adds the faults in which a node goes on with a wrong picture: it was paused, is heard but does not hear, is
/// misinformed about the members, or has lost part of its log.
/// </summary>
internal static class HazardPlan
{
    private static readonly FaultKind[] Kinds =
    [
        FaultKind.Suspend, FaultKind.PauseLeader, FaultKind.Mute, FaultKind.Deafen, FaultKind.OneWayAtLeader,
        FaultKind.WrongMembership, FaultKind.LateMembership, FaultKind.AcceptDamage, FaultKind.RestoreCopy,
    ];

    /// <summary>Around the timeouts of a leader and of the failure detector, and beyond that of the resolver.</summary>
    private static readonly int[] DurationsMs = [1_000, 3_000, 3_000, 8_000, 20_000];

    /// <summary>A third of the seeds get about half of these kinds.</summary>
    public static RunPlan Of(RunPlan plan)
    {
        var random = new Streams(plan.Seed).Hazards;
        if (random.Next(3) != 0)
            return plan;
        var kinds = Array.FindAll(Kinds, kind => random.Next(2) == 0
            && (plan.Durability is not null || kind is not (FaultKind.AcceptDamage or FaultKind.RestoreCopy)));
        var schedule = plan.Schedule.ToList();
        var gapMs = random.Next(3_000, 15_000);
        var endMs = kinds.Length == 0 ? 0 : plan.Faulty.TotalMilliseconds;
        for (var at = random.Next(3_000, 9_000); at < endMs; at += random.Next(gapMs))
        {
            var durationMs = DurationsMs[random.Next(DurationsMs.Length)] * (0.5 + random.NextDouble());
            schedule.Add(new Fault(
                TimeSpan.FromMilliseconds(at),
                kinds[random.Next(kinds.Length)],
                random.Next(64),
                random.Next(64),
                TimeSpan.FromMilliseconds((int)durationMs),
                random.Next()));
        }
        return plan with { Schedule = [.. schedule.OrderBy(static fault => fault.At)] };
    }
}
