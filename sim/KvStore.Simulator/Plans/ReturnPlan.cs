using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Plans;

/// <summary>Has the voters forget a minority that goes on taking writes, and then lets it return.</summary>
internal static class ReturnPlan
{
    /// <summary>A quarter of the seeds get this without asking.</summary>
    public static RunPlan Sometimes(RunPlan plan) => new Streams(plan.Seed).Returns.Next(4) == 0 ? Of(plan) : plan;

    /// <summary>The voters forget a replica after 4 to 12 s of silence, and one partition outlasts that.</summary>
    public static RunPlan Of(RunPlan plan)
    {
        if (plan.Replica.ForgetAfterMs != Shipped.Replica.ForgetAfterMs)
            return plan;
        var random = new Streams(plan.Seed).Returns;
        random.Next();
        var forgetAfterMs = 4_000 * (1 + (Math.Abs(plan.Seed) % 3));
        var partition = new Fault(
            TimeSpan.FromMilliseconds(random.Next(9_000, 14_000)),
            random.Next(3) == 0 ? FaultKind.Halves : FaultKind.Isolate,
            random.Next(64),
            random.Next(64),
            TimeSpan.FromMilliseconds(forgetAfterMs + random.Next(3_000, 10_000)),
            random.Next());
        // Earlier faults mostly leave no majority to vote, or keep the protocol that allows it from becoming active.
        var calm = random.Next(4) == 0 ? TimeSpan.Zero : partition.At + (partition.Duration * random.NextDouble());
        var end = partition.At + partition.Duration + TimeSpan.FromSeconds(5);
        return plan with
        {
            Replica = plan.Replica with { ForgetAfterMs = forgetAfterMs },
            Workload = plan.Workload with { Compounds = true },
            Faulty = end > plan.Faulty ? end : plan.Faulty,
            Schedule = [.. plan.Schedule.Where(f => f.At >= calm).Append(partition).OrderBy(static f => f.At)],
        };
    }
}
