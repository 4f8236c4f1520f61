using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Coverage;
using KvStore.Simulator.Ledgers;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Checks;

/// <summary>
/// What the invariants of a run look at: the whole cluster, or one of its groups. A group has its own machines and
/// keys, and shares the rest.
/// </summary>
internal sealed class RunView(
    RunPlan plan,
    SimulatedCluster cluster,
    ClientHistory history,
    EventQueue queue,
    Random random,
    CoverageCounts coverage)
{
    public RunPlan Plan => plan;

    public SimulatedCluster Cluster => cluster;

    /// <summary>The group that it is limited to; null for none.</summary>
    public string? Group { get; private init; }

    /// <summary>A view of each group; only this one if there is a single group.</summary>
    public IReadOnlyList<RunView> Groups => field ??= plan.Groups == 1 ? [this] :
    [
        .. plan.GroupNames.Select(group => new RunView(plan, cluster, history, queue, random, coverage)
        {
            Group = group, Ledger = Ledger, Values = Values, Elements = Elements, Origins = Origins,
            Boundaries = Boundaries, Deposed = Deposed,
        }),
    ];

    public IEnumerable<Machine> Machines => cluster.Machines.Where(Includes);

    public IEnumerable<Machine> Running => cluster.Running.Where(Includes);

    /// <summary>The running machines whose store has read its data folder.</summary>
    public IEnumerable<Machine> Recovered => Running.Where(static m => m.Process!.HasRecovered);

    /// <summary>Set before the last checks. It stays false only if a fork has kept the nodes from settling.</summary>
    public bool IsAtRest { get; set; }

    /// <summary>Where each origin's mutations were accepted; for a commit origin, its last ones.</summary>
    public Dictionary<IncarnationId, (Machine Machine, NodeProcess Process)> Origins { get; private init; } = [];

    public ClientHistory History => history;

    public DeposedLeaders Deposed { get => field ??= new(this); private init; }

    /// <summary>Simulated time.</summary>
    public TimeSpan Now => queue.Now;

    /// <summary>The events to come, for checks that take part in the run.</summary>
    public EventQueue Queue => queue;

    /// <summary>For what is looked at by chance; the run itself draws nothing of it.</summary>
    public Random Random => random;

    public CoverageCounts Coverage => coverage;

    /// <summary>All that was ever written, by key. The view of several groups leaves out what moves wrote.</summary>
    public KeyHistories Keys { get; } = new();

    /// <summary>
    /// The latest that the clock of any machine has ever shown: what expires later has expired nowhere.
    /// </summary>
    public long LatestClockMs => cluster.Machines.Max(static m => m.Clock.LatestMs);

    /// <summary>By how much a key may go before its time, by any clock that a node has gone by.</summary>
    public long EarlyMs => Math.Max(
        plan.ClockErrorMs,
        2 + cluster.Machines.Max(static m => m.Clock.MostAheadMs)
            + cluster.Machines.Max(static m => m.Clock.MostBehindMs));

    /// <summary>Every mutation that was ever accepted.</summary>
    public MutationLedger Ledger { get; private init; } = new();

    /// <summary>Every value that was ever written.</summary>
    public ValueLedger Values { get; private init; } = new(history);

    /// <summary>Every unique element of a collection.</summary>
    public ElementLedger Elements { get; private init; } = new(history);

    public BoundaryLedger Boundaries { get; private init; } = new(cluster);

    /// <summary>Of the whole cluster's view.</summary>
    public ForkWatch Forks => field ??= new(this);

    /// <summary>Of the whole cluster's view.</summary>
    public StablePeriods Periods => field ??= new(this);

    /// <summary>Of one group's view.</summary>
    public MajorityWatch Majority => field ??= new(this);

    /// <summary>
    /// The slot map under which a new mutation was accepted. A leader may commit an entry that its predecessor has
    /// drafted under a later map than its own, so for those the latest one counts.
    /// </summary>
    public SlotMap MapOf(Written written)
    {
        var own = Origins[written.Origin].Process.MapAt(written.Origin, written.Number);
        return !written.IsCommitted ? own : cluster.Machines.Select(static m => m.Process?.LastReplica?.Groups.Map)
            .Where(map => map?.Lineage == own.Lineage).Append(own).MaxBy(static map => map!.Epoch)!;
    }

    /// <summary>The failure of an operation's own node that it overlaps; null if that node was a survivor.</summary>
    public Outage? OutageDuring(ClientOperation operation) => cluster.Machines[operation.Machine].Outages
        .Find(outage => operation.Call <= outage.Until && outage.From <= (operation.Return ?? Now));

    /// <summary>At the default levels, a failed node reads its own data while it has no leader.</summary>
    public bool MayReadStale(ClientOperation operation) =>
        plan.AcknowledgesByMajority
            ? Deposed.MayHaveAnswered(operation)
            : plan.Workload.HasDefaultLevels && OutageDuring(operation) is not null;

    public bool Includes(Machine machine) => Group is null || machine.Group == Group;

    public RunView Of(string group) => Groups.First(view => (view.Group ?? group) == group);

    /// <summary>The view of the group that accepted a mutation.</summary>
    public RunView Of(Written written) => plan.Groups == 1 ? this : Of(Origins[written.Origin].Machine.Group);
}
