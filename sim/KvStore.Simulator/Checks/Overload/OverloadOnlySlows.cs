using KvStore.Core.Replication.Consistency;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Plans;

namespace KvStore.Simulator.Checks.Overload;

/// <summary>
/// Overload only makes heavy clients wait. No command fails, each leader stays, no peer lags, counters are exact, light
/// clients are answered quickly, and no link has a long queue.
/// </summary>
internal sealed class OverloadOnlySlows(RunView view) : Invariant(view)
{
    /// <summary>Above the numbers of all other clients, and of their values.</summary>
    private const int FirstClient = 100;

    private const long FirstValue = 500_000_000;

    private static readonly TimeSpan LightLimit = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan HeavyLimit = TimeSpan.FromSeconds(5);

    private readonly List<SteadyClient> _clients = [];
    private readonly Dictionary<Machine, string?> _leaders = [];
    private readonly List<(string Key, long Count)> _counts = [];

    public override string Name => "overload only slows";

    public override bool Applies => View.Plan.Overload is not null;

    private OverloadPlan Plan => View.Plan.Overload!;

    public override void AtCheckpoint(Machine machine)
    {
        if (View.Now == Plan.From)
            Begin(machine);
        if (View.Cluster.Network.LongestQueue is var queue && queue > LightLimit)
            Fail($"a link needs {(long)queue.TotalMilliseconds} ms to send its queue");
        if (machine.Process!.Replica!.Health.All.FirstOrDefault(static peer => peer.Lags) is { } lagging)
            Fail($"{machine} counts {lagging.Name} as lagging");
        foreach (var operation in _clients.Select(static client => client.Oldest).OfType<ClientOperation>())
            CheckWait(operation);
    }

    public override void AtEnd()
    {
        foreach (var counter in _counts.GroupBy(static c => c.Key, static c => c.Count, StringComparer.Ordinal))
        {
            if (counter.Order().Where(static (count, at) => count != at + 1).Any())
                Fail($"{counter.Key} has skipped or repeated a number: {string.Join(' ', counter.Order())}");
        }
    }

    private void Begin(Machine machine)
    {
        _leaders[machine] = machine.Process!.Replica!.Leadership.LeaderName;
        View.Cluster.Network.BytesPerSecondAt[machine.Name] = Plan.BytesPerSecond[machine.Index];
        foreach (var level in (ConsistencyLevel[])[ConsistencyLevel.Leader, ConsistencyLevel.Linearizable])
        {
            Start(new(View, machine, FirstClient + _clients.Count, level)
            {
                Command = () => ["INCR", $"visits:{level}"],
                Answered = OnAnswered,
                Pause = TimeSpan.FromMilliseconds(100),
            });
        }
        for (var i = 0; i < Plan.Writers; i++)
        {
            var number = FirstClient + _clients.Count;
            Start(new(View, machine, number, Plan.Levels[i % Plan.Levels.Count])
            {
                Command = () => ["SET", $"page:{number}:{View.History.Operations.Count % Plan.Depth}", Value(number)],
                Answered = OnAnswered,
                Depth = Plan.Depth,
                // Each alone could fill the slowest link.
                Pause = TimeSpan.FromSeconds((double)Plan.Depth * Plan.ValueBytes / Plan.BytesPerSecond.Min()),
            });
        }
    }

    private string Value(int client) =>
        $"v{client}.{FirstValue + View.History.Operations.Count}".PadRight(Plan.ValueBytes, '.');

    private void Start(SteadyClient client)
    {
        _clients.Add(client);
        View.Queue.After(TimeSpan.Zero, client.Send);
    }

    private void OnAnswered(ClientOperation operation)
    {
        Checked();
        CheckWait(operation);
        if (operation.Reply!.IsError)
            Fail($"{Describe(operation)} failed: {operation.Reply}");
        if (operation.Arguments is ["INCR", var key])
            _counts.Add((key, operation.Reply.Integer));
        foreach (var (machine, leader) in _leaders)
        {
            if (machine.Process!.Replica!.Leadership.LeaderName is var now && now != leader)
                Fail($"{machine} follows {now ?? "nobody"} instead of {leader}");
        }
    }

    private void CheckWait(ClientOperation operation)
    {
        if (View.Now - operation.Call > (operation.Command == "INCR" ? LightLimit : HeavyLimit))
            Fail($"{Describe(operation)} has waited since {(long)operation.Call.TotalMilliseconds} ms");
    }

    private string Describe(ClientOperation operation) =>
        $"{operation.Command} {operation.Arguments[1]} through {View.Cluster.Machines[operation.Machine]}";
}
