using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Plans;

/// <summary>
/// Replaces the schedule with episodes in which most or all nodes stop, and their disks lose sectors. Further faults
/// wait for the repairs. No operator helps.
/// </summary>
internal static class DamagePlan
{
    /// <summary>Small enough that a snapshot has several blocks.</summary>
    public const int BlockBytes = 256;

    private const int FormedMs = 7_000;
    private const int FaultyMs = 45_000;

    /// <summary>Long enough for a snapshot, or to elect a leader and commit without a laggard.</summary>
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(2);

    public static RunPlan Of(RunPlan plan)
    {
        var random = new Streams(plan.Seed).Damage;
        var nodes = Pick(random, 2, 3, 3, 3, 3, 5);
        var schedule = new List<Fault>();
        for (var atMs = FormedMs; atMs < FaultyMs; atMs += random.Next(8_000, 25_000))
            schedule.AddRange(Episode(TimeSpan.FromMilliseconds(atMs), nodes, random));
        return plan with
        {
            Nodes = nodes,
            Skews = [.. Enumerable.Range(0, nodes).Select(i => plan.Skews[i % plan.Skews.Count])],
            Durability = (plan.Durability ?? Shipped.Durability) with
            {
                SegmentBytes = Pick(random, 16, 32, 128) * 1024,
            },
            // Short logs make it likely that two faults meet.
            Workload = plan.Workload with
            {
                Keys = Pick(random, 10, 100, 1_000),
                Clients = Math.Min(plan.Workload.Clients, 3),
                Think = TimeSpan.FromMilliseconds(Pick(random, 60, 150, 400)),
                OneNode = false,
            },
            Replica = plan.Replica with
            {
                MemoryLimitBytes = 0,
                ForgetAfterMs = 0,
                LeastVoters = nodes,
                // Otherwise a node that starts alone may found a second database, which only an operator cleans up.
                WaitsForMajority = true,
            },
            Faulty = TimeSpan.FromMilliseconds(FaultyMs) + (2 * Step),
            Schedule = schedule,
            HasSectorDamage = true,
        };
    }

    private static IEnumerable<Fault> Episode(TimeSpan at, int nodes, Random random)
    {
        var machines = Enumerable.Range(0, nodes).ToArray();
        random.Shuffle(machines);
        var inSnapshots = random.Next(4) == 0;
        foreach (var machine in machines.Where(_ => inSnapshots || random.Next(3) == 0))
            yield return Draw(at, FaultKind.Snapshot, machine, random);
        // The laggards return together with the others, and may form a majority with a damaged one.
        var laggards = random.Next(2) * Math.Max((nodes - 1) / 2, 1);
        foreach (var machine in machines[..laggards])
            yield return Draw(at, FaultKind.Kill, machine, random) with { Duration = Step * 1.1 };
        at += Step;
        var stop = Pick(random, FaultKind.Kill, FaultKind.PowerCut);
        foreach (var machine in machines[laggards..].Where(_ => random.Next(6) > 0))
            yield return Draw(at, stop, machine, random);
        foreach (var machine in machines)
        {
            for (var left = inSnapshots ? 1 : Pick(random, 0, 1, 1, 1, 2); left > 0; left--)
                yield return Draw(at, FaultKind.DamageSector, machine, random) with { Other = inSnapshots ? 0 : 1 };
        }
        if (random.Next(2) == 0)
            yield break;
        var victims = Pick<Victims>(random, Enum.GetValues<Victims>());
        var trigger = new Trigger(RecoveryState.Repair, victims, DelayMs: random.Next(Pick(random, 500, 5_000)));
        var kind = Pick(random, stop, stop, FaultKind.Isolate);
        var second = Draw(at, kind, machines[0], random) with { Trigger = trigger };
        if (random.Next(2) == 0)
            yield return second with { Kind = FaultKind.DamageSector };
        yield return second;
    }

    private static Fault Draw(TimeSpan at, FaultKind kind, int machine, Random random)
    {
        var duration = TimeSpan.FromMilliseconds(Pick(random, 300, 300, 3_000, 10_000) * (0.5 + random.NextDouble()));
        return new(at, kind, machine, Other: 1, duration, random.Next(int.MaxValue / 2));
    }

    private static T Pick<T>(Random random, params ReadOnlySpan<T> choices) => choices[random.Next(choices.Length)];
}
