using System.Text;
using KvStore.Node.Disk;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Disk;
using KvStore.Simulator.Network;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>
/// Stories of one node and its disk that depend on the exact moment, which only virtual time can hit.
/// </summary>
public sealed class SlowDiskTests : IDisposable
{
    private static readonly TimeSpan Latency = TimeSpan.FromMilliseconds(20);

    private readonly SynchronizationContext? _before = SynchronizationContext.Current;
    private readonly EventQueue _queue = new();
    private readonly SimulatedCluster _cluster;

    public SlowDiskTests()
    {
        SynchronizationContext.SetSynchronizationContext(new QueueContext(_queue));
        var plan = PlanGenerator.Draw(1) with
        {
            Nodes = 1,
            Durability = new DurabilitySettings { Folder = "data", Fsync = FsyncPolicy.Always, SegmentBytes = 512 * 1024 },
            Links = LinkFaults.None,
            Disks = DiskFaults.None with { MinLatency = Latency, MaxLatency = Latency },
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
    public void A_write_behind_a_snapshot_that_took_long_waits_for_the_ceiling()
    {
        var machine = _cluster.Machines[0];
        _cluster.Start(machine);
        Run(TimeSpan.FromSeconds(20));
        machine.Process!.Replica!.Ready.ShouldBeTrue();
        machine.Process.Tell(_queue, "SET before 1\n");
        Run(TimeSpan.FromSeconds(1));
        // At one of these moments the disk is about to publish the snapshot, and a clock reservation waits behind that.
        for (var request = 0; request < 15; request++)
        {
            machine.Process.Tell(_queue, $"SAVE\nSET behind:{request} 2\n");
            Run(Latency * request);
            machine.Disk!.Stall(TimeSpan.FromSeconds(3));
            Run(TimeSpan.FromSeconds(6));
            machine.Process.Failure.ShouldBeNull();
            machine.Process.Replica!.Data.Live.TryGet(Encoding.UTF8.GetBytes($"behind:{request}"), out _)
                .ShouldBeTrue();
        }
    }

    [Fact]
    public void A_write_to_an_idle_node_runs_although_its_clock_reservation_was_outdated_when_synced()
    {
        var machine = _cluster.Machines[0];
        _cluster.Start(machine);
        Run(TimeSpan.FromSeconds(20));

        machine.Disk!.Stall(TimeSpan.FromSeconds(3));
        machine.Process!.Tell(_queue, "SET late 1\n");
        Run(TimeSpan.FromSeconds(6));

        machine.Process.Replica!.Data.Live.TryGet("late"u8.ToArray(), out _).ShouldBeTrue();
    }

    [Fact]
    public void A_disk_that_was_full_for_one_write_is_in_the_log_since_a_client_was_cut_off_for_it()
    {
        var machine = _cluster.Machines[0];
        _cluster.Start(machine);
        Run(TimeSpan.FromSeconds(20));
        machine.Process!.Tell(_queue, "SET before 1\n");
        Run(TimeSpan.FromMilliseconds(250));
        List<string> lines = [];
        _cluster.Logged = lines.Add;

        machine.Disk!.Capacity = machine.Disk.UsedBytes;
        machine.Process.Tell(_queue, "SETRANGE zeros 600000 x\nBITOP NOT longer-than-the-segment zeros\n");
        while (machine.Disk.Counters.FullWrites == 0)
            _queue.RunNext(TimeSpan.FromMinutes(1)).ShouldBeTrue("no write has found the disk full");
        // As when a snapshot fails beside the log, and gives its space back. Any message has the log tried again.
        machine.Disk.Capacity = long.MaxValue;
        machine.Process.Tell(_queue, "PING\n");
        Run(TimeSpan.FromSeconds(1));

        lines.Where(static l => l.Contains("the log can", StringComparison.Ordinal))
            .Select(static l => l.Contains("can't be written", StringComparison.Ordinal))
            .ShouldBe([true, false], "one line that it is blocked, and one that it goes on");
    }

    private void Run(TimeSpan time)
    {
        var end = _queue.Now + time;
        while (_queue.RunNext(end))
            _cluster.Watch();
    }
}
