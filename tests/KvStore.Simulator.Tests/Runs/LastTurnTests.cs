using KvStore.Node.Disk;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Disk;
using KvStore.Simulator.Network;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>A process may die in a disk write, before the simulator has looked at that turn.</summary>
public sealed class LastTurnTests : IDisposable
{
    private readonly SynchronizationContext? _before = SynchronizationContext.Current;
    private readonly EventQueue _queue = new();
    private readonly SimulatedCluster _cluster;

    public LastTurnTests()
    {
        var plan = PlanGenerator.Draw(1) with
        {
            Nodes = 2,
            Skews = [TimeSpan.Zero, TimeSpan.Zero],
            Durability = new() { Folder = "data", Fsync = FsyncPolicy.Always },
            Disks = DiskFaults.None,
            Links = LinkFaults.None,
        };
        SynchronizationContext.SetSynchronizationContext(new QueueContext(_queue));
        _cluster = new(plan, new Streams(plan.Seed), _queue, new Trace(_queue, output: null));
    }

    public void Dispose()
    {
        _cluster.Dispose();
        SynchronizationContext.SetSynchronizationContext(_before);
    }

    [Fact]
    public void The_checks_learn_of_a_rebuild_that_began_in_the_last_turn()
    {
        var (first, forgotten) = (_cluster.Machines[0], _cluster.Machines[1]);
        var rebuilt = new List<Machine>();
        _cluster.RebuildBegun = rebuilt.Add;
        _cluster.Start(first);
        _cluster.Start(forgotten);
        RunUntil(() => forgotten.Process!.Replica is { Ready: true, Status.IsComplete: true });
        _cluster.Kill(forgotten);
        RunUntil(() => first.Process!.Membership.State.Members.Count == 1);
        first.Process!.Tell(_queue, $"KVDATA FORGET {forgotten.Name}\n");
        _cluster.Start(forgotten);
        RunUntil(() => forgotten.Process!.Replica is { Status.Counters.Rebuilds: 1 });
        rebuilt.ShouldBeEmpty();

        _cluster.Kill(forgotten);
        rebuilt.ShouldBe([forgotten]);
    }

    // The event that fulfils the condition is not watched.
    private void RunUntil(Func<bool> condition)
    {
        var end = _queue.Now + TimeSpan.FromMinutes(1);
        while (!condition())
        {
            _cluster.Watch();
            _queue.RunNext(end).ShouldBeTrue();
        }
    }
}
