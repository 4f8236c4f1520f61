using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Plans;

/// <summary>Turns a <see cref="ConsensusPlan"/> into one that begins with a single durable node, and grows.</summary>
internal static class GrowthPlan
{
    private static readonly TimeSpan Formed = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan SizeInterval = TimeSpan.FromSeconds(9);
    private static readonly int[] Sizes = [3, 5, 3, 1];

    private static readonly FaultKind[] Mishaps =
        [FaultKind.EmptyPair, FaultKind.OldCopyAlone, FaultKind.OldCopyWithNonVoter, FaultKind.OldCopyWithLaggard];

    /// <summary>Goes to three nodes, five, three and one, under those of its faults that destroy no data.</summary>
    public static RunPlan WithResizes(RunPlan plan)
    {
        var random = new Streams(plan.Seed).Growth;
        var changes = Sizes.Select((size, step) => new Fault(
            Formed + (step * SizeInterval),
            FaultKind.Resize,
            Machine: 0,
            random.Next(),
            TimeSpan.FromMilliseconds(random.GetItems<int>([0, 300, 3_000], 1)[0]),
            size));
        return OfOneNode(plan) with
        {
            Faulty = Formed + ((Sizes.Length + 1) * SizeInterval),
            Schedule = [.. plan.Schedule.Where(KeepsNodesAndData).Concat(changes).OrderBy(static f => f.At)],
        };
    }

    /// <summary>Has one mishap, which the seeds take in turn, and no other scheduled fault.</summary>
    public static RunPlan WithMishap(RunPlan plan)
    {
        var random = new Streams(plan.Seed).Growth;
        var apart = TimeSpan.FromMilliseconds(random.Next(6_000, 20_000));
        var kind = Mishaps[Math.Abs(plan.Seed % Mishaps.Length)];
        return OfOneNode(plan) with
        {
            HasDisasters = true,
            Faulty = (3 * Formed) + apart,
            // With more loss the cluster would not have grown in time.
            Links = plan.Links with { Loss = Math.Min(plan.Links.Loss, 0.02) },
            Schedule = [new Fault(Formed, kind, Machine: 0, random.Next(64), apart, random.Next())],
        };
    }

    public static bool HasMishap(RunPlan plan) => plan.Schedule.Any(static fault => Mishaps.Contains(fault.Kind));

    private static RunPlan OfOneNode(RunPlan plan) => plan with
    {
        Nodes = 1,
        // They would send most of the commands, and more seeds find more here.
        Workload = plan.Workload with { HasRenewingClients = false },
        Replica = plan.Replica with { LeastVoters = 1 },
        Durability = plan.Durability
            ?? Shipped.Durability with { SegmentBytes = 128 * 1024, SnapshotAfterBytes = 256 * 1024 },
    };

    private static bool KeepsNodesAndData(Fault fault) => fault.Kind
        is <= FaultKind.SyncFails or FaultKind.Leave or FaultKind.Snapshot or FaultKind.Repair
        or FaultKind.KillLeader or FaultKind.IsolateLeader or FaultKind.WrongMembership
        or (>= FaultKind.Suspend and <= FaultKind.LateMembership);
}
