using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Sharding;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Faults;

/// <summary>An operator who starts and cancels rebalances, and the failures that wait for a phase of a move.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="queue">Its events.</param>
/// <param name="inject">Has a fault happen, unless the faults are over.</param>
internal sealed class Rebalances(SimulatedCluster cluster, EventQueue queue, Action<Fault> inject)
{
    private const int Requests = 4;

    private static readonly TimeSpan RequestInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Entries a second. A throttle makes the copy long enough for changes and faults.</summary>
    private static readonly int[] Throttles = [0, 0, 50, 500];

    /// <summary>The whole database, and prefixes whose keys clients never use together with others.</summary>
    private static readonly string[] Prefixes =
        ["", "", LeaderCommands.Twin, LeaderCommands.Watched, LeaderCommands.Private];

    private readonly List<Fault> _waiting = [];

    /// <summary>The group that is being removed, which every plan drains; null for none.</summary>
    public string? Leaving { get; set; }

    /// <summary>The highest number of a plan that was asked for.</summary>
    public long LastRequested { get; private set; }

    /// <summary>Has a node ask for a plan; false if it cannot now.</summary>
    public bool Request(Fault fault, Machine machine, Machine other)
    {
        if (machine.Process is not { Lifetime.IsAlive: true, Replica: { Ready: true, Groups: var groups } } process
            || process.Lifetime.PausedUntil > queue.Now)
            return false;
        var (map, drained) = (groups.Map, fault.Kind == FaultKind.Drain ? other.Group : null);
        var entries = groups.Nodes.Select(static n => n.Group).Concat(map.Groups.Select(static g => g.Name))
            .Distinct(StringComparer.Ordinal)
            .Where(static name => name != SlotMap.SpareGroup)
            .Select(name => map[name] with { IsDraining = name == drained || name == Leaving })
            .ToList();
        if (entries.Count < 2 || entries.TrueForAll(static entry => entry.IsDraining))
            return false;
        LastRequested = Math.Max(LastRequested, map.Plan.Number + 1);
        var targets = fault.Kind switch
        {
            FaultKind.CancelRebalance => null,
            FaultKind.Pin => WithPin(map.With(entries), fault, other.Group),
            _ => RebalancePlanner.Balance(map.With(entries), groups.Nodes),
        };
        for (var i = 0; i < Requests; i++)
        {
            queue.After(RequestInterval * i, () =>
            {
                if (process.Replica is not null && groups.Map.Plan.Number == map.Plan.Number)
                    groups.RequestPlan(map.Plan.Number + 1, targets, Throttles[fault.Value % Throttles.Length]);
            }, process.Lifetime);
        }
        return true;
    }

    /// <summary>Keeps a <see cref="FaultKind.FailInMove"/> until its phase comes.</summary>
    public bool Await(Fault fault)
    {
        _waiting.Add(fault);
        return true;
    }

    /// <summary>The victim is the sender, the importer, the node that has just got the map, or any.</summary>
    public void OnMapChanged(Machine machine, SlotMap map)
    {
        if (map.Move is not { } move || _waiting.FindIndex(f => f.InMove.Phase == move.Phase) is not (>= 0 and var at))
            return;
        var fault = _waiting[at];
        _waiting.RemoveAt(at);
        var victim = (fault.Other % 4) switch
        {
            0 => cluster.Running.FirstOrDefault(m => m.Process!.Replica?.Incarnation == move.Sender),
            1 => cluster.Running.FirstOrDefault(m => m.Process!.Replica?.Incarnation == move.Importer),
            2 => machine,
            _ => null,
        };
        // From 0.1 to 200 ms, as links and disks differ that much between seeds.
        var delay = TimeSpan.FromMicroseconds(100 << (fault.Value / 24 % 12));
        queue.After(
            delay, () => inject(fault with { Kind = fault.InMove.Kind, Machine = victim?.Index ?? fault.Machine }));
    }

    private static SlotMap WithPin(SlotMap map, Fault fault, string group)
    {
        var prefix = Prefixes[fault.Value % Prefixes.Length];
        var isRemoval = !map.Groups.Any(g => g.Name == group)
            || (map.Pins.Find(0, prefix) is not null && fault.Value / Prefixes.Length % 2 == 0);
        return RebalancePlanner.Balance(PinPlanner.Place(map, 0, prefix, isRemoval ? "" : group), []);
    }
}
