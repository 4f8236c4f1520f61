using System.Buffers;
using System.Text;
using KvStore.Client;
using KvStore.Core.Replication.Sharding;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Disk;
using KvStore.Simulator.Network;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Runs;

/// <summary>What a node sends in a second, on average. Bytes are payloads, without the transport's framing.</summary>
/// <param name="Messages">All messages.</param>
/// <param name="Bytes">Their bytes.</param>
/// <param name="StoreMessages">Those between stores; the rest is membership and the publish/subscribe mediator.</param>
/// <param name="BusiestBytes">The bytes of the node that sends the most.</param>
internal sealed record Traffic(double Messages, double Bytes, double StoreMessages, double BusiestBytes);

/// <summary>Forms a cluster of groups of three with default settings and no faults, and measures its traffic.</summary>
internal sealed class ScaleRun
{
    public const int GroupSize = 3;

    /// <summary>Each node's client sends so many commands a second, one at a time: SET and GET in turn.</summary>
    public const int CommandsPerSecond = 100;

    private const int Keys = 100_000;
    private const int ValueBytes = 100;

    private static readonly TimeSpan Measured = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);

    private readonly EventQueue _queue = new() { LimitASecond = EventQueue.MaxARun };
    private readonly Streams _streams = new(seed: 1);
    private readonly SimulatedCluster _cluster;

    private ScaleRun(int groups) => _cluster = new(PlanOf(groups), _streams, _queue, new Trace(_queue, output: null));

    private IEnumerable<Core.Replication.Replica?> Replicas => _cluster.Machines.Select(static m => m.Process?.Replica);

    /// <summary>Measures a cluster of so many groups.</summary>
    /// <exception cref="InvalidOperationException">The cluster did not form, or a command failed.</exception>
    public static (Traffic Idle, Traffic Loaded) Run(int groups)
    {
        var run = new ScaleRun(groups);
        var before = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(new QueueContext(run._queue));
        try
        {
            run.Form(groups);
            var idle = run.Measure();
            foreach (var machine in run._cluster.Machines)
                run.StartClient(machine);
            return (idle, run.Measure());
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(before);
            run._cluster.Dispose();
        }
    }

    private static RunPlan PlanOf(int groups) => new()
    {
        Seed = 1,
        Nodes = groups * GroupSize,
        Groups = groups,
        Replica = Shipped.Replica,
        StableAfter = TimeSpan.FromSeconds(10),
        Faulty = TimeSpan.Zero,
        Links = LinkFaults.None,
        Disks = DiskFaults.None,
        Schedule = [],
        Skews = new TimeSpan[groups * GroupSize],
        Workload = new() { Clients = 0, Keys = Keys, Think = default, MaxValueBytes = ValueBytes, Patience = Patience },
    };

    private void Form(int groups)
    {
        foreach (var machine in _cluster.Machines)
            _queue.After(Step * machine.Index, () => _cluster.Start(machine));
        AdvanceUntil(() => Replicas.All(r => r is { Ready: true } && r.Groups.Nodes.Count == groups * GroupSize));
        if (groups > 1)
        {
            var first = Replicas.First()!.Groups;
            var targets = RebalancePlanner.Balance(_cluster.Machines.Take(groups).Select(m => first.Map[m.Group]));
            first.RequestPlan(1, first.Map.With(targets), entriesPerSecond: 0);
            AdvanceUntil(() => Replicas.All(static r => r!.Groups.Map is { IsSplit: true, IsRebalancing: false }));
        }
        // Gossip is faster until it has converged.
        Advance(Measured);
    }

    private Traffic Measure()
    {
        var bytes = new Dictionary<string, long>(StringComparer.Ordinal);
        var (messages, ofStores) = (0L, 0L);
        _cluster.Network.Sending = (host, size, isOfStore) =>
        {
            bytes[host] = bytes.GetValueOrDefault(host) + size;
            (messages, ofStores) = (messages + 1, ofStores + (isOfStore ? 1 : 0));
        };
        Advance(Measured);
        var nodeSeconds = _cluster.Machines.Count * Measured.TotalSeconds;
        return new(
            messages / nodeSeconds,
            bytes.Values.Sum() / nodeSeconds,
            ofStores / nodeSeconds,
            bytes.Values.Max() / Measured.TotalSeconds);
    }

    private void StartClient(Machine machine)
    {
        var (random, interval, sent) = (_streams.Clients, TimeSpan.FromSeconds(1) / CommandsPerSecond, 0);
        var due = _queue.Now + (interval * random.NextDouble());
        var connection = new Connection(_queue, machine.Process!, machine.Index, machine.Clock.NowMs, () => default);
        connection.Replied = reply =>
        {
            if (reply.IsError)
                throw new InvalidOperationException($"{machine} answered {reply}");
            due += interval;
            _queue.After(due > _queue.Now ? due - _queue.Now : TimeSpan.Zero, Send);
        };
        _queue.After(due - _queue.Now, Send);

        void Send()
        {
            var key = $"key:{random.Next(Keys)}";
            string[] command = sent++ % 2 == 0 ? ["SET", key, new string('v', ValueBytes)] : ["GET", key];
            var request = new ArrayBufferWriter<byte>();
            RequestWriter.Write(request, [.. command.Select(Encoding.UTF8.GetBytes)]);
            connection.Send(request.WrittenMemory);
        }
    }

    private void AdvanceUntil(Func<bool> isDone)
    {
        for (var end = _queue.Now + Patience; !isDone(); Advance(Step))
        {
            if (_queue.Now > end)
                throw new InvalidOperationException($"{_cluster.Machines.Count} nodes did not form a balanced cluster");
        }
    }

    private void Advance(TimeSpan time)
    {
        for (var end = _queue.Now + time; _queue.RunNext(end);)
        {
        }
        _cluster.Watch();
    }
}
