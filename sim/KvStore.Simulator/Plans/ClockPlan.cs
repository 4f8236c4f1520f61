using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Plans;

/// <summary>Adds wall clocks that jump beyond the allowed drift, and back before the step delay is over.</summary>
internal static class ClockPlan
{
    /// <summary>Short enough for the lasting steps of a plan to be followed within its run.</summary>
    private const int StepDelayMs = 10_000;

    private const int MaxJumpDurationMs = 8_000;

    /// <summary>A quarter of the seeds get jumps. During a fifth of those the machine's node is restarted.</summary>
    public static RunPlan Of(RunPlan plan)
    {
        var random = new Streams(plan.Seed).Clocks;
        var schedule = plan.Schedule.ToList();
        var endMs = random.Next(4) == 0 ? plan.Faulty.TotalMilliseconds : 0;
        for (var at = random.Next(4_000, 12_000); at < endMs; at += MaxJumpDurationMs + random.Next(20_000))
        {
            var jump = new Fault(
                TimeSpan.FromMilliseconds(at),
                random.Next(4) == 0 ? FaultKind.ClockJumpOfAll : FaultKind.ClockJump,
                random.Next(64),
                Other: 0,
                TimeSpan.FromMilliseconds(random.Next(200, MaxJumpDurationMs)),
                random.Next(70_000, 150_000) * (random.Next(4) == 0 ? -1 : 1));
            schedule.Add(jump);
            if (random.Next(5) == 0)
                schedule.Add(jump with { Kind = FaultKind.Kill, Duration = jump.Duration / 4, Value = 0 });
        }
        return plan with
        {
            Replica = plan.Replica with { StepDelayMs = StepDelayMs },
            Schedule = [.. schedule.OrderBy(static fault => fault.At)],
        };
    }
}
