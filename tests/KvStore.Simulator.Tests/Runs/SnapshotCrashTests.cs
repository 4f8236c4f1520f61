using System.Text;
using KvStore.Node.Disk;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Disk;
using KvStore.Simulator.Network;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>One node that loses power when its snapshot is synced and the log after it is not.</summary>
public sealed class SnapshotCrashTests : IDisposable
{
    private const int Keys = 32;

    private readonly SynchronizationContext? _before = SynchronizationContext.Current;
    private readonly EventQueue _queue = new();
    private readonly SimulatedCluster _cluster;

    public SnapshotCrashTests()
    {
        SynchronizationContext.SetSynchronizationContext(new QueueContext(_queue));
        var plan = PlanGenerator.Draw(1) with
        {
            Nodes = 1,
            Replica = new() { Name = "node" },
            Durability = new DurabilitySettings { Folder = "data", Fsync = FsyncPolicy.Never },
            Links = LinkFaults.None,
            Disks = DiskFaults.None with { Losses = [PowerLoss.All] },
            Schedule = [],
        };
        _cluster = new SimulatedCluster(plan, new Streams(plan.Seed), _queue, new Trace(_queue, output: null));
    }

    private Machine Machine => _cluster.Machines[0];

    private NodeProcess Node => Machine.Process!;

    public void Dispose()
    {
        _cluster.Dispose();
        SynchronizationContext.SetSynchronizationContext(_before);
    }

    [Fact]
    public void A_snapshot_does_not_claim_writes_that_ran_while_it_was_taken()
    {
        Start();
        Node.Tell(_queue, "SETRANGE zeros 30000 x\n");
        Run(TimeSpan.FromSeconds(1));
        // Enough data for several chunks, so that some keys change after their chunk was written.
        WriteAll(static key => $"BITOP NOT {key} zeros\n");
        var (origin, lastBefore) = (Node.Replica!.Incarnation, Node.Replica.Status.LastNumber);
        Node.Tell(_queue, "BGSAVE\n");
        RunUntil(() => Node.Disk!.IsSnapshotting);
        Run(TimeSpan.FromMilliseconds(15));
        WriteAll(static key => $"SET {key} new\n");
        RunUntil(() => Node.Disk!.SnapshotsEnded == 1);

        _cluster.CutPower(Machine);
        Start();

        var surviving = Enumerable.Range(0, Keys).Count(IsNew);
        surviving.ShouldBeInRange(1, Keys - 1, "the snapshot must have some of the writes, and the log none");
        Node.Replica!.Status.Vector()[origin].Number.ShouldBe(lastBefore);
    }

    private bool IsNew(int key) =>
        Node.Replica!.Data.Live.TryGet(Encoding.ASCII.GetBytes($"{key}"), out var entry)
        && entry.Value.SequenceEqual("new"u8);

    private void Start()
    {
        _cluster.Start(Machine);
        RunUntil(() => Node.Replica is { Ready: true });
        Run(TimeSpan.FromSeconds(5));
    }

    private void WriteAll(Func<int, string> command)
    {
        var last = Node.Replica!.Status.LastNumber + Keys;
        Node.Tell(_queue, string.Concat(Enumerable.Range(0, Keys).Select(command)));
        RunUntil(() => Node.Replica!.Status.LastNumber >= last);
    }

    private void Run(TimeSpan time)
    {
        var end = _queue.Now + time;
        while (_queue.RunNext(end))
            _cluster.Watch();
    }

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
