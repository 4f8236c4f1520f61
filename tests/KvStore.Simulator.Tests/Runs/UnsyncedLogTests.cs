using KvStore.Node.Disk;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Disk;
using KvStore.Simulator.Network;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>Two nodes under the fsync policy <c>never</c>.</summary>
public sealed class UnsyncedLogTests : IDisposable
{
    private readonly SynchronizationContext? _before = SynchronizationContext.Current;
    private readonly EventQueue _queue = new();
    private readonly SimulatedCluster _cluster;

    public UnsyncedLogTests()
    {
        SynchronizationContext.SetSynchronizationContext(new QueueContext(_queue));
        var plan = PlanGenerator.Draw(1) with
        {
            Nodes = 2,
            Replica = new() { Name = "node" },
            Durability = new DurabilitySettings { Folder = "data", Fsync = FsyncPolicy.Never },
            Links = LinkFaults.None,
            Disks = DiskFaults.None,
            Skews = [TimeSpan.Zero, TimeSpan.Zero],
            Schedule = [],
        };
        _cluster = new SimulatedCluster(plan, new Streams(plan.Seed), _queue, new Trace(_queue, output: null));
    }

    public void Dispose()
    {
        _cluster.Dispose();
        SynchronizationContext.SetSynchronizationContext(_before);
    }

    [Fact]
    public void An_expired_value_that_only_a_restarted_node_has_is_collected()
    {
        var writer = _cluster.Machines[1];
        foreach (var machine in _cluster.Machines)
            _cluster.Start(machine);
        RunUntilAllServe(entries: 0);
        writer.Process!.Tell(_queue, "SET key value PX 1000\n");
        RunUntilAllServe(entries: 1);
        RunUntilAllServe(entries: 0);

        _cluster.Kill(writer);
        _cluster.Start(writer);
        RunUntil(() => writer.Process!.Replica is { Ready: true, Data.Tombstones: 1 });

        RunUntilAllServe(entries: 0);
    }

    private void RunUntilAllServe(long entries) => RunUntil(
        () => _cluster.Machines.All(m => m.Process!.Replica is { Ready: true } r && r.Data.EntryCount == entries));

    private void RunUntil(Func<bool> condition)
    {
        var end = _queue.Now + TimeSpan.FromMinutes(1);
        while (!condition())
        {
            _queue.RunNext(end).ShouldBeTrue("the condition did not hold within a minute");
            _cluster.Watch();
        }
    }
}
