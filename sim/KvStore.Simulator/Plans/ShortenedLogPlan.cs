using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Plans;

/// <summary>Adds losses that leave a valid log, and that no operator declares.</summary>
internal static class ShortenedLogPlan
{
    private static readonly TimeSpan Formed = TimeSpan.FromSeconds(5);

    /// <summary>The laggards have fallen behind by then, restarted and had time to commit.</summary>
    private static readonly TimeSpan OpeningEnd = TimeSpan.FromSeconds(14);

    /// <summary>A quarter of the seeds with disks get them. Another eighth opens with a damaged majority.</summary>
    public static RunPlan Of(RunPlan plan)
    {
        var random = new Streams(plan.Seed).ShortenedLogs;
        var quarter = random.Next(4);
        if (plan is { Durability: not null, Groups: 1 } && quarter == 2 && random.Next(2) == 0)
            return WithRot(plan, random);
        if (plan.Durability is null || quarter != 0)
            return plan;
        var schedule = plan.Schedule.ToList();
        for (var at = random.Next(4_000, 9_000); at < plan.Faulty.TotalMilliseconds; at += random.Next(8_000, 20_000))
        {
            var (kind, durationMs) = random.Next(2) == 0
                ? (FaultKind.ShortenLog, random.Next(3_000))
                : (FaultKind.ShortenLogBesideLaggard, random.Next(6_000, 12_000));
            var (time, duration) = (TimeSpan.FromMilliseconds(at), TimeSpan.FromMilliseconds(durationMs));
            schedule.Add(new Fault(time, kind, random.Next(64), Other: 0, duration, random.Next()));
        }
        return plan with { Schedule = [.. schedule.OrderBy(static fault => fault.At)] };
    }

    /// <summary>
    /// Above level leader, another quarter opens with such a loss and no other fault. Other faults nearly always keep
    /// the wrong majority from committing.
    /// </summary>
    public static RunPlan WithOpening(RunPlan plan)
    {
        var random = new Streams(plan.Seed).ShortenedLogs;
        if (plan is not { Durability: not null, Groups: 1 } || random.Next(4) != 1)
            return plan;
        var loss = new Fault(
            Formed, FaultKind.ShortenLogBesideLaggard, random.Next(64), Other: 0, OpeningEnd - Formed, random.Next());
        return plan with { Schedule = [loss, .. plan.Schedule.Where(static fault => fault.At >= OpeningEnd)] };
    }

    private static RunPlan WithRot(RunPlan plan, Random random)
    {
        var rot = new Fault(
            Formed, FaultKind.RotBesideLaggard, random.Next(64), Other: 0, TimeSpan.Zero, random.Next());
        return plan with { Schedule = [rot, .. plan.Schedule.Where(static fault => fault.At >= OpeningEnd)] };
    }
}
