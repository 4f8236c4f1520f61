using KvStore.Core.Replication.Context;
using KvStore.Node.Disk;
using KvStore.Simulator.Disk;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Plans;

/// <summary>Values of a few bytes leave memory, and their reads meet faults.</summary>
internal sealed record ColdPlan
{
    /// <summary>Each start of a node draws its <c>kv.limits.values-in-memory</c> from these; 0 is off.</summary>
    public required IReadOnlyList<long> Limits { get; init; }

    /// <summary>The probability that a read in the background takes up to a second.</summary>
    public double SlowReads { get; init; }

    /// <summary>The probability that one hangs, for up to ten seconds.</summary>
    public double HungReads { get; init; }

    /// <summary>The probability that a read fails, or returns wrong bytes.</summary>
    public double BadReads { get; init; }

    /// <summary>The mean time between spells of bad reads, flipped bits and failed snapshots; 0 for none.</summary>
    public TimeSpan FaultInterval { get; init; }

    /// <summary>The settings for one start of a node.</summary>
    public ReplicaSettings WithLimit(ReplicaSettings settings, Random random) =>
        settings with { ValuesInMemoryBytes = Limits[random.Next(Limits.Count)] };

    /// <summary>The faults of one machine's reads.</summary>
    public ValueReads ReadsOf(long seed, int machine) =>
        new(Streams.ValueReads(seed, machine)) { Slow = SlowReads, Hung = HungReads, Bad = BadReads };

    /// <summary>The same plan with cold values, on durable nodes that take many snapshots.</summary>
    public static RunPlan Of(RunPlan plan)
    {
        var random = new Streams(plan.Seed).ColdPlan;
        var cold = new ColdPlan { Limits = [0, 1, 1, 1, 600, 5_000] };
        var durability = plan.Durability ?? Shipped.Durability with { Fsync = FsyncPolicy.Always };
        // The other runs promise answers in time.
        var hasFaults = !plan.IsCalm && !plan.HasOnlySingleLosses
            && !(plan.Workload.UsesLeader && LeaderPlan.HasFailoversAndMovesOnly(plan));
        return plan with
        {
            Replica = plan.Replica with { LeastColdBytes = Pick(1, 4, 8, 40) },
            Durability = durability with
            {
                SegmentBytes = 32 * 1024,
                SnapshotAfterBytes = Pick(4, 16, 64) * 1024,
                // Only the scrubber finds the damage of a value that nobody reads.
                ScrubInterval = TimeSpan.FromSeconds(5),
            },
            Cold = !hasFaults ? cold : cold with
            {
                SlowReads = Pick(0, 0.002, 0.05),
                BadReads = Pick(0, 0.002, 0.05),
                FaultInterval = TimeSpan.FromSeconds(Pick(0, 1, 3, 8)),
                HungReads = Pick(0, 0, 0.0005, 0.005),
            },
        };

        T Pick<T>(params ReadOnlySpan<T> choices) => choices[random.Next(choices.Length)];
    }
}
