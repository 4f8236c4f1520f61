using KvStore.Core.Replication.Consistency;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Plans;

// kv-sim run --overload [--groups] has no faults, default timing, and a sixteenth of the sizes of messages, batches,
// backlogs and the write window. Once the cluster has formed, each link gets a bandwidth, and one node's links half of
// it. As on the real transport, signs of life overtake data. For 6 s, heavy clients of every node then pipeline several
// times what the links can carry, at one, leader, linearizable or two levels at once. Light clients increment counters
// meanwhile. Invariant 34 of Runs/Invariants.cs judges this phase.

/// <summary>The last seconds of a run without faults, in which clients write more than the links can carry.</summary>
internal sealed record OverloadPlan
{
    /// <summary>Sizes are divided by this, and times are the defaults.</summary>
    private const int Scale = 16;

    /// <summary>40 Mbit/s. A much slower link needs over a second for the first window of a burst.</summary>
    private const int LeastRate = 5_000_000 / Scale;

    /// <summary>When the heavy clients begin.</summary>
    public required TimeSpan From { get; init; }

    /// <summary>By machine, the bandwidth of each of its links.</summary>
    public required IReadOnlyList<int> BytesPerSecond { get; init; }

    /// <summary>The number of heavy clients of each node.</summary>
    public required int Writers { get; init; }

    /// <summary>Their levels, dealt in turn.</summary>
    public required IReadOnlyList<ConsistencyLevel> Levels { get; init; }

    /// <summary>The commands that each sends without waiting for a reply.</summary>
    public required int Depth { get; init; }

    /// <summary>The size of each value.</summary>
    public required int ValueBytes { get; init; }

    /// <summary>The plan of a seed. Neighbouring seeds differ in their levels.</summary>
    public static RunPlan Draw(long seed, bool hasGroups = false)
    {
        var (random, plan) = (new Streams(seed).Overload, LivenessGenerator.Draw(seed, hasGroups));
        var (nodes, rate, depth) = (hasGroups ? 6 : 3, random.Next(LeastRate, 4 * LeastRate), 1 << random.Next(4));
        var (slowest, from) = (random.Next(nodes), LivenessPlan.Forming + TimeSpan.FromSeconds(hasGroups ? 10 : 0));
        ConsistencyLevel[][] levels =
        [
            [ConsistencyLevel.Leader], [ConsistencyLevel.One], [ConsistencyLevel.Linearizable],
            [ConsistencyLevel.One, ConsistencyLevel.Linearizable],
        ];
        return plan with
        {
            Nodes = nodes,
            Groups = nodes / 3,
            IsCalm = true,
            Liveness = null,
            Faulty = from + TimeSpan.FromSeconds(6),
            Skews = [.. Enumerable.Repeat(TimeSpan.Zero, nodes)],
            Schedule = [.. plan.Schedule.Where(static fault => fault.Kind == FaultKind.Rebalance)],
            Durability = plan.Durability! with { SegmentBytes = 1 << 20, SnapshotAfterBytes = 1 << 20 },
            Replica = Shipped.Replica with
            {
                LeastVoters = 3,
                WaitsForMajority = true,
                MessageBytes = plan.Replica.MessageBytes / Scale,
                BatchBytes = plan.Replica.BatchBytes / Scale,
                BacklogBytes = plan.Replica.BacklogBytes / Scale,
                BackfillBytes = plan.Replica.BackfillBytes / Scale,
                WriteWindowBytes = plan.Replica.WriteWindowBytes / Scale,
            },
            Overload = new()
            {
                From = from,
                // A majority can commit faster than the last voter receives.
                BytesPerSecond = [.. Enumerable.Range(0, nodes).Select(node => node == slowest ? rate : 2 * rate)],
                Writers = random.Next(3, 9),
                Levels = levels[seed & 3],
                Depth = depth,
                ValueBytes = random.Next(6_000, 20_000) / depth,
            },
        };
    }
}
