using KvStore.Simulator.Cluster;
using KvStore.Simulator.Disk;
using KvStore.Simulator.Network;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Tests.Runs;

/// <summary><c>kv.cluster.wait-for-seeds</c> on three nodes that are each other's seeds.</summary>
[Trait("Category", "Gate")]
public sealed class WaitForSeedsTests : IDisposable
{
    private readonly SynchronizationContext? _before = SynchronizationContext.Current;
    private readonly EventQueue _queue = new();
    private readonly List<string> _log = [];
    private SimulatedCluster _cluster = null!;

    public void Dispose()
    {
        _cluster.Dispose();
        SynchronizationContext.SetSynchronizationContext(_before);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void The_first_start_needs_all_seeds(int groups)
    {
        Create(groups: groups);
        Start(0, 1);
        Serving().ShouldBeEmpty();
        _log.ShouldContain(
            static line => line.Contains("waiting for n3:4053, which") && line.Contains("wait-for-seeds = off"));

        Start(2);
        Serving().ShouldBe([0, 1, 2]);
    }

    [Fact]
    public void Without_the_setting_a_pair_founds_a_database()
    {
        Create(waits: false);
        Start(0, 1);
        Serving().ShouldBe([0, 1]);
    }

    [Fact]
    public void An_empty_pair_waits_for_the_seed_with_the_data()
    {
        WriteAndKillAll();
        _cluster.Machines[0].Disk!.Wipe();
        _cluster.Machines[1].Disk!.Wipe();
        Start(0, 1);
        Serving().ShouldBeEmpty();

        Start(2);
        Serving().ShouldBe([0, 1, 2]);
        ShouldHaveKey();
    }

    [Fact]
    public void A_node_with_data_and_an_empty_one_serve_while_a_seed_is_down()
    {
        WriteAndKillAll();
        _cluster.Machines[0].Disk!.Wipe();
        Start(0, 1);
        Serving().ShouldBe([0, 1]);
        ShouldHaveKey();
    }

    private void Create(bool waits = true, int groups = 1)
    {
        SynchronizationContext.SetSynchronizationContext(new QueueContext(_queue));
        var plan = PlanGenerator.Draw(1) with
        {
            Nodes = 3,
            Groups = groups,
            Replica = new() { WaitsForSeeds = waits, Durable = true },
            Durability = new(),
            Skews = [TimeSpan.Zero, TimeSpan.Zero, TimeSpan.Zero],
            Links = LinkFaults.None,
            Disks = DiskFaults.None,
            Schedule = [],
        };
        _cluster = new(plan, new Streams(plan.Seed), _queue, new Trace(_queue, output: null)) { Logged = _log.Add };
    }

    private void WriteAndKillAll()
    {
        Create();
        Start(0, 1, 2);
        _cluster.Machines[0].Process!.Tell(_queue, "SET k v\n");
        Run(seconds: 3);
        foreach (var machine in _cluster.Machines)
            _cluster.Kill(machine);
    }

    private void ShouldHaveKey()
    {
        foreach (var machine in _cluster.Running)
            machine.Process!.Replica!.Data.Live.TryGet("k"u8, out _).ShouldBeTrue(machine.Name);
    }

    private int[] Serving() =>
        [.. _cluster.Running.Where(static m => m.Process!.Replica!.Ready).Select(static m => m.Index)];

    private void Start(params int[] indexes)
    {
        foreach (var index in indexes)
            _cluster.Start(_cluster.Machines[index]);
        Run(seconds: 20);
    }

    private void Run(int seconds)
    {
        var end = _queue.Now + TimeSpan.FromSeconds(seconds);
        while (_queue.RunNext(end))
            _cluster.Watch();
    }
}
