using System.Text;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Node.Disk;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Disk;
using KvStore.Simulator.Faults;
using KvStore.Simulator.Network;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>Whole nodes with default timeouts in virtual time, whose disks a test slows down, hangs or fills.</summary>
internal sealed class FaultyDiskStage : IDisposable
{
    private readonly SynchronizationContext? _before = SynchronizationContext.Current;
    private readonly EventQueue _queue = new();
    private long _connections;

    public FaultyDiskStage(
        int nodes, FsyncPolicy fsync = FsyncPolicy.Interval, long forgetAfterMs = ReplicaSettings.WhenNeeded,
        long valuesInMemoryBytes = 0, long segmentBytes = 512 * 1024, Func<RunPlan, RunPlan>? vary = null)
    {
        SynchronizationContext.SetSynchronizationContext(new QueueContext(_queue));
        var plan = PlanGenerator.Draw(1) with
        {
            Nodes = nodes,
            HasTerms = true,
            Replica = Shipped.Replica with
            {
                Durable = true,
                LeastVoters = nodes,
                ForgetAfterMs = forgetAfterMs,
                ValuesInMemoryBytes = valuesInMemoryBytes,
            },
            Durability = Shipped.Durability with { Fsync = fsync, SegmentBytes = segmentBytes },
            Skews = new TimeSpan[nodes],
            Schedule = [],
            Disks = DiskFaults.None,
            Links = LinkFaults.None,
        };
        plan = vary?.Invoke(plan) ?? plan;
        Cluster = new(plan, new Streams(plan.Seed), _queue, new Trace(_queue, output: null));
        foreach (var machine in Cluster.Machines)
            Cluster.Start(machine);
        Run(seconds: 20);
    }

    public SimulatedCluster Cluster { get; }

    public TimeSpan Now => _queue.Now;

    /// <summary>The levels of its connections. Unless they are set, every command stays on its node.</summary>
    public ConsistencyLevels Levels { get; init; }

    public Machine Leader => Cluster.Running.Single(static machine => ReplicaOf(machine).Leadership.IsLeading);

    public Machine[] Followers => [.. Cluster.Running.Where(machine => machine != Leader)];

    /// <summary>The longest that <see cref="Ask"/> has waited, in virtual seconds.</summary>
    public double LongestWait { get; private set; }

    public static Replica ReplicaOf(Machine machine) => machine.Process!.Replica!;

    public static void SetLatency(Machine machine, double seconds) => machine.Disk!.Faults = DiskFaults.None with
    {
        MinLatency = TimeSpan.FromSeconds(seconds),
        MaxLatency = TimeSpan.FromSeconds(seconds),
    };

    public static void Hang(Machine machine) => machine.Disk!.Stall(TimeSpan.FromDays(1));

    public void Starve(Machine machine, int periodMs, double seconds) => ProcessorQuota.Impose(
        _queue, machine, TimeSpan.FromMilliseconds(periodMs), _queue.Now + TimeSpan.FromSeconds(seconds),
        new Random(machine.Index));

    /// <summary>Sends commands on a new connection, and returns the last reply.</summary>
    public string Ask(Machine machine, params string[] commands)
    {
        var (replies, began) = (new List<string>(), _queue.Now);
        var connection = Connect(machine, commands, replies);
        while (replies.Count < commands.Length && !connection.IsBroken)
        {
            _queue.RunNext(began + TimeSpan.FromMinutes(10)).ShouldBeTrue($"{commands[^1]} is not answered");
            Cluster.Watch();
        }
        connection.HangUp();
        LongestWait = Math.Max(LongestWait, (_queue.Now - began).TotalSeconds);
        return replies[^1];
    }

    /// <summary>The same without waiting. The list gets the replies as they arrive.</summary>
    public List<string> Send(Machine machine, params string[] commands)
    {
        var replies = new List<string>();
        Connect(machine, commands, replies);
        return replies;
    }

    /// <summary>Increments a counter five times a second, and returns the replies.</summary>
    public List<string> Count(Machine machine, string level, int times)
    {
        var replies = new List<string>();
        for (; replies.Count < times; Run(seconds: 0.2))
            replies.Add(Ask(machine, $"CONSISTENCY WRITE {level}", "INCR n"));
        return replies;
    }

    public void Run(double seconds)
    {
        var end = _queue.Now + TimeSpan.FromSeconds(seconds);
        while (_queue.RunNext(end))
            Cluster.Watch();
    }

    /// <summary>Stops right after the event that fulfils a condition.</summary>
    public void RunUntil(Func<bool> isDone)
    {
        for (var end = _queue.Now + TimeSpan.FromMinutes(1); !isDone(); Cluster.Watch())
            _queue.RunNext(end).ShouldBeTrue("the condition does not come true");
    }

    /// <summary>A leader without a majority ends its stream, and writes under a new incarnation from then on.</summary>
    public void RunUntilOutOfTerm(Machine machine) =>
        RunUntil(() => ReplicaOf(machine).Status.Term?.Leader != ReplicaOf(machine).Incarnation);

    public void Dispose()
    {
        Cluster.Dispose();
        SynchronizationContext.SetSynchronizationContext(_before);
    }

    private Connection Connect(Machine machine, string[] commands, List<string> replies)
    {
        var connection = new Connection(
            _queue, machine.Process!, ++_connections, 0, static () => TimeSpan.Zero, Levels)
        {
            Replied = reply => replies.Add(reply.ToString()),
        };
        connection.Send(Encoding.ASCII.GetBytes(string.Concat(commands.Select(static command => command.Split(' '))
            .SelectMany(static words => words.Select(static word => $"${word.Length}\r\n{word}\r\n")
                .Prepend($"*{words.Length}\r\n")))));
        return connection;
    }
}
