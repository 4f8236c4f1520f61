using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Checks;

/// <summary>
/// Notices when the faults have gone beyond what the slot map can survive: a group that was in use is founded again, a
/// replica serves although its group has forgotten it, or a majority of the keepers lose their data. From then on only
/// the invariants within each group are promised.
/// </summary>
internal sealed class ForkWatch(RunView view)
{
    private readonly Dictionary<string, ulong> _generations = [];
    private ulong _lineage;
    private string? _cause;
    private bool _hasExcused;

    /// <summary>Whether a violation is excused by a fork. The first of a run is counted.</summary>
    public bool Excuses(string invariant)
    {
        foreach (var machine in view.Running)
            Look(machine);
        if (_cause is not null && !_hasExcused)
            view.Coverage.Hit($"check runs in which a fork excused '{invariant}'");
        _hasExcused = _cause is not null;
        return _cause is not null;
    }

    public void Look(Machine machine)
    {
        if (view.Plan.Groups > 1 && !view.Plan.IsCalm && _cause is null && machine.Process!.Replica is { } replica)
        {
            _cause = CauseAt(machine, replica, replica.Groups.Map);
            if (_cause is not null)
                view.Coverage.Hit($"check runs with a fork: {_cause}");
        }
    }

    private string? CauseAt(Machine machine, Replica replica, SlotMap map)
    {
        _lineage = _lineage == 0 ? map.Lineage : _lineage;
        if (map.Lineage != 0 && (map.Lineage != _lineage || map.Founder != SlotMap.DefaultGroup))
            return "a second cluster was founded";
        if (!replica.Ready)
            return null;
        var registry = replica.Status.Registry;
        if (map.Epoch > 0 && (map.FirstGroup == machine.Group || map.Move?.To == machine.Group))
            _generations.TryAdd(machine.Group, registry.Generation);
        if (_generations.GetValueOrDefault(machine.Group, registry.Generation) != registry.Generation)
            return "a group was founded again";
        var id = replica.Status.ReplicaId;
        if (view.Running.Any(m => m.Process!.Replica?.Status.Registry.Find(id) is { Forgotten: true }))
            return "a forgotten replica serves";
        var lost = map.Keepers.Count(keeper => registry.Find(keeper) is { Forgotten: true });
        return lost * 2 > map.Keepers.Count ? "a majority of the keepers was forgotten" : null;
    }
}
