using KvStore.Crossing.Tests.Judging;
using KvStore.Crossing.Tests.Plans;
using KvStore.Node;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Disk;
using KvStore.Simulator.Network;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runtime;

namespace KvStore.Crossing.Tests.Sites;

/// <summary>
/// The simulator's machines, in virtual time. A node's arena must fit into its machine. Counting misses what nobody has
/// charged, so the bytes that one turn of an actor allocates have a bound too.
/// </summary>
internal sealed class SimulatedSite : ISite
{
    /// <summary>A turn may allocate so many times the largest memory, since much of it is garbage.</summary>
    private const int TurnAllowance = 2;

    /// <summary>A client sends as much as a machine's memory in this time, as it does to a real node.</summary>
    private const int SecondsToSendMemory = 2;

    private const int WriteBackBytes = 2 << 20;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);
    private static readonly Config Reference = ConfigurationFactory.ParseString(NodeSettings.Reference);

    private readonly EventQueue _queue = new();
    private readonly SimulatedCluster _cluster;
    private readonly Dictionary<int, NodeSettings> _settings = [];
    private readonly Plan _plan;
    private readonly long _memoryBytes;
    private readonly long _largestMemoryBytes;
    private long _connections;
    private long _writtenBackBytes;

    public SimulatedSite(Plan plan)
    {
        (_plan, _memoryBytes) = (plan, plan.Scale.MemoryBytes);
        _largestMemoryBytes = Enumerable.Range(0, plan.Nodes).Max(plan.MemoryOf);
        var run = PlanOf(plan.Seed, plan.Groups, plan.Nodes) with
        {
            Durability = plan.Settings.IsDurable ? new() : null,
        };
        _cluster = new(run, new Streams(plan.Seed), _queue, new Trace(_queue, output: null));
        _cluster.EndedByItself = machine => throw new ViolationException(
            Rule.Survival, $"{machine} has ended: {machine.Process!.Failure}");
        foreach (var machine in _cluster.Machines)
            machine.Disk?.Capacity = plan.DiskOf(machine.Index);
    }

    public TimeSpan Elapsed => _queue.Now;

    public void Start(int node, IReadOnlyDictionary<string, string> settings)
    {
        var text = string.Join('\n', settings.Select(static setting => $"{setting.Key} = \"{setting.Value}\""));
        var read = _settings[node] = NodeSettings.From(ConfigurationFactory.ParseString(text).WithFallback(Reference));
        var machine = _cluster.Machines[node];
        machine.Settings = read with
        {
            Gateway = null,
            SetAsideDisk = read.Durability is null ? EmptyDisk(node).Mount() : null,
            Replica = read.Replica with
            {
                MachineMemoryBytes = _plan.MemoryOf(node),
                // A node always takes a write of one message, which is this part of the smallest real machine.
                LongestMessageBytes = (int)Math.Min(read.Replica.LongestMessageBytes, _memoryBytes / 16),
            },
        };
        InQueue(() => _cluster.Start(machine));
        RunUntil(() => machine.Process!.Replica is not null);
    }

    private SimulatedDisk EmptyDisk(int node) =>
        new(Streams.Disk(_plan.Seed, node), DiskFaults.None, (delay, action) => _queue.After(delay, action));

    public void Kill(int node) => InQueue(() => _cluster.Kill(_cluster.Machines[node]));

    public void Wipe(int node) => _cluster.Machines[node].Disk?.Wipe();

    public long FillDisk(int node, long freeBytes)
    {
        var disk = _cluster.Machines[node].Disk!;
        return disk.ForeignBytes += Math.Max(0, disk.FreeBytes - freeBytes);
    }

    public void ClearDisk(int node) => _cluster.Machines[node].Disk!.ForeignBytes = 0;

    public void SetCutOff(int node, bool isCutOff)
    {
        _cluster.Network.MendAll();
        var name = _cluster.Machines[node].Name;
        foreach (var other in _cluster.Machines.Where(machine => isCutOff && machine.Index != node))
        {
            _cluster.Network.Cut(name, other.Name);
            _cluster.Network.Cut(other.Name, name);
        }
    }

    public void FlipBit(int node, Random random)
    {
        var machine = _cluster.Machines[node];
        var places = StoredValues.ColdOf(machine.Process!.Replica!);
        if (places.Count > 0 && random.OneOf(places) is { File: { } file } place)
            file.Content.Flip(new(file.Name, place.Offset, Bit: 0, RotPlace.Data));
        else
            machine.Disk!.Rot();
    }

    /// <summary>Sets the probabilities that a node's read of a cold value is slow, and that it fails.</summary>
    public void DisturbReads(int node, double slow, double bad)
    {
        var reads = _cluster.Machines[node].Reads!;
        (reads.Slow, reads.Bad) = (slow, bad);
    }

    public Caller Connect(int node)
    {
        var session = SimulatedConnection.SessionOf(++_connections, _settings[node]);
        var connection = new SimulatedConnection(
            _cluster.Machines[node].Process!, _settings[node].Limits, session, RunUntil);
        return new(Exchange, connection);

        RespValue[] Exchange(string[][] commands)
        {
            var bytes = commands.Sum(static command => command.Sum(static word => (double)word.Length));
            Pass(TimeSpan.FromSeconds(bytes / _memoryBytes) * SecondsToSendMemory);
            return connection.CallAll(commands);
        }
    }

    public void Await(Func<string?> missing)
    {
        var end = _queue.Now + Patience;
        while (missing() is { } what)
        {
            if (_queue.Now > end)
                throw new ViolationException(
                    Rule.Progress, string.Join('\n', [what, .. _cluster.Warnings.TakeLast(5)]));
            Pass(PollInterval);
        }
    }

    public void Dispose() => _cluster.Dispose();

    private static RunPlan PlanOf(int seed, int groups, int nodes) => new()
    {
        Seed = seed,
        Nodes = nodes,
        Groups = groups,
        Replica = new(),
        Cold = new() { Limits = [] },
        StableAfter = TimeSpan.FromSeconds(10),
        Faulty = TimeSpan.Zero,
        Links = LinkFaults.None,
        Disks = DiskFaults.None with { MaxLatency = TimeSpan.FromMilliseconds(1) },
        Schedule = [],
        Skews = new TimeSpan[nodes],
        Workload = new() { Clients = 0, Keys = 0, Think = default, MaxValueBytes = 0, Patience = Patience },
    };

    private void Pass(TimeSpan time)
    {
        var hasPassed = false;
        _queue.After(time, () => hasPassed = true);
        RunUntil(() => hasPassed);
    }

    private void RunUntil(Func<bool> isDone) => InQueue(() =>
    {
        var end = _queue.Now + Patience;
        while (!isDone())
        {
            var before = AllocatedBytes();
            if (!_queue.RunNext(end))
                throw new ViolationException(Rule.Progress, "a command is not answered");
            CheckMemory(AllocatedBytes() - before);
            _cluster.Watch();
            WriteBack();
        }
    });

    // What a simulated disk stores is not its node's memory.
    private long AllocatedBytes() => GC.GetAllocatedBytesForCurrentThread()
        - _cluster.Machines.Sum(static machine => machine.Disk?.Counters.AllocatedBytes ?? 0);

    private long WrittenBytes() => _cluster.Machines.Sum(static machine => machine.Disk?.Counters.BytesWritten ?? 0);

    // As a kernel does. Otherwise a disk keeps all that was replaced for a power cut, in one growing array.
    private void WriteBack()
    {
        if (WrittenBytes() - _writtenBackBytes < WriteBackBytes)
            return;
        _writtenBackBytes = WrittenBytes();
        foreach (var machine in _cluster.Machines)
            machine.Disk?.WriteBack();
    }

    private void CheckMemory(long allocatedBytes)
    {
        if (allocatedBytes > TurnAllowance * _largestMemoryBytes)
            throw new ViolationException(Rule.Limits, $"one turn has allocated {allocatedBytes >> 20} MiB");
        foreach (var machine in _cluster.Running)
        {
            // Only the simulator's own invariants read these.
            machine.Process!.Unseen.Clear();
            var bytes = machine.Process.Replica is { } replica ? NodeInspection.ArenaBytesOf(replica) : 0;
            if (bytes > _plan.MemoryOf(machine.Index))
                throw new ViolationException(Rule.Limits, $"the arena of {machine} has {bytes >> 20} MiB");
        }
    }

    // A run has two simulations, and may have real processes, so the context is set for each step.
    private void InQueue(Action step)
    {
        var before = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(new QueueContext(_queue));
        try
        {
            step();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(before);
        }
    }
}
