using System.Globalization;
using KvStore.Node.Disk;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Disk;
using KvStore.Simulator.Network;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>
/// The first minute of a new user: three nodes start at about the same time, and as soon as all of them answer, a write
/// on one is read on another. The order in which they come to know each other is another for each seed.
/// </summary>
[Trait("Category", "Slow")]
public sealed class ColdStartTests
{
    /// <summary>What a person who types the next command can't notice.</summary>
    private static readonly TimeSpan AtOnce = TimeSpan.FromMilliseconds(50);

    private static int Seeds =>
        int.Parse(Environment.GetEnvironmentVariable("KV_COLD_STARTS") ?? "20", CultureInfo.InvariantCulture);

    [Fact]
    public void The_first_write_after_a_start_is_at_every_node_that_answers_at_once()
    {
        var late = Enumerable.Range(1, Seeds).Select(static seed => Run(seed)).OfType<string>().ToList();
        late.ShouldBeEmpty();
    }

    private static string? Run(int seed)
    {
        var before = SynchronizationContext.Current;
        var queue = new EventQueue();
        SynchronizationContext.SetSynchronizationContext(new QueueContext(queue));
        var drawn = PlanGenerator.Draw(seed);
        var plan = drawn with
        {
            Nodes = 3,
            // A seed may draw more voters than three nodes are a majority of, or too little memory for any write.
            Replica = drawn.Replica with { LeastVoters = Math.Min(drawn.Replica.LeastVoters, 3), MemoryLimitBytes = 0 },
            Durability = new DurabilitySettings { Folder = "data" },
            Skews = [TimeSpan.Zero, TimeSpan.Zero, TimeSpan.Zero],
            Links = LinkFaults.None,
            Disks = DiskFaults.None with { MaxLatency = TimeSpan.FromMilliseconds(4) },
            Schedule = [],
        };
        var cluster = new SimulatedCluster(plan, new Streams(seed), queue, new Trace(queue, output: null));
        try
        {
            return FirstWrites(cluster, queue, new Random(seed)) is { } late ? $"seed {seed}: {late}" : null;
        }
        finally
        {
            cluster.Dispose();
            SynchronizationContext.SetSynchronizationContext(before);
        }
    }

    private static string? FirstWrites(SimulatedCluster cluster, EventQueue queue, Random random)
    {
        foreach (var machine in cluster.Machines)
        {
            cluster.Start(machine);
            Pass(TimeSpan.FromMilliseconds(random.Next(300)), static () => false);
        }
        // The others may still be loading: what is written meanwhile comes with what they load, or behind it.
        var awaited = random.Next(1, 4);
        if (!Pass(TimeSpan.FromSeconds(60), () => Ready().Count >= awaited))
            return $"{Ready().Count} of {awaited} awaited nodes became ready";
        Pass(TimeSpan.FromMilliseconds(random.Next(500)), () => Ready().Count > awaited);
        var ready = Ready();
        ready[random.Next(ready.Count)].Process!.Tell(queue, "SET name john\n");
        if (!Pass(AtOnce, () => ready.TrueForAll(Holds)))
            return $"the first write was on {ready.Count(Holds)} of {ready.Count} nodes";
        for (; ready.Count < 3; ready = Ready())
        {
            if (!Pass(TimeSpan.FromSeconds(60), () => Ready().Count > ready.Count))
                return "a node never became ready";
            if (!Pass(AtOnce, () => Ready().TrueForAll(Holds)))
                return $"of {Ready().Count} nodes, one that has begun to answer lacks what {ready.Count} had";
        }
        ready[random.Next(3)].Process!.Tell(queue, "DEL name\n");
        return Pass(AtOnce, () => !ready.Exists(Holds)) ? null : $"what was deleted was on {ready.Count(Holds)} nodes";

        List<Machine> Ready() => [.. cluster.Machines.Where(static m => m.Process!.Replica is { Ready: true })];

        static bool Holds(Machine machine) => machine.Process!.Replica!.Data.Live.TryGet("name"u8, out _);

        bool Pass(TimeSpan time, Func<bool> isEnough)
        {
            var end = queue.Now + time;
            while (!isEnough())
            {
                if (!queue.RunNext(end))
                    return false;
                cluster.Watch();
            }
            return true;
        }
    }
}
