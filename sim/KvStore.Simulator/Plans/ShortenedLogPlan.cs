using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Plans;

/// <summary>Adds losses that leave a valid log, and that no operator declares.</summary>
internal static class ShortenedLogPlan
{
    /// <summary>A quarter of the seeds with disks get them.</summary>
    public static RunPlan Of(RunPlan plan)
    {
        var random = new Streams(plan.Seed).ShortenedLogs;
        if (plan.Durability is null || random.Next(4) != 0)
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
}
