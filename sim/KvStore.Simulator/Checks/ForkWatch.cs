using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Checks;

/// <summary>
/// Notices when the faults have gone beyond what the slot map can survive: a group that was in use is founded again, a
/// replica serves although an operator forgot it, or a majority of the acceptors lose their data. Such a fork
/// affects that group and the slots that it has had. It affects all groups if that group has kept the map.
/// </summary>
internal sealed class ForkWatch(RunView view)
{
    private readonly Dictionary<string, ulong> _generations = [with(StringComparer.Ordinal)];
    private readonly Dictionary<string, HashSet<RangeSet>> _ranges =
        new(StringComparer.Ordinal) { [SlotMap.DefaultGroup] = [RangeSet.All] };
    private readonly HashSet<string> _acceptorGroups = [with(StringComparer.Ordinal), SlotMap.DefaultGroup];
    private readonly HashSet<string> _forked = [with(StringComparer.Ordinal)];
    private readonly HashSet<ulong> _outvoted = [];
    private ulong _lineage;
    private bool _hasTwoClusters;

    /// <summary>The cause of the first fork; null if there was none.</summary>
    public string? Cause { get; private set; }

    /// <summary>When the first fork was noticed.</summary>
    public TimeSpan At { get; private set; } = TimeSpan.MaxValue;

    /// <summary>Whether a fork affects a group; for null, whether there was any.</summary>
    public bool Affects(string? group) => Cause is not null
        && (group is null || _hasTwoClusters || _forked.Contains(group) || _forked.Overlaps(_acceptorGroups));

    /// <summary>The groups that have owned or imported a slot, by any map.</summary>
    public IEnumerable<string> HoldersOf(int slot) =>
        _ranges.Where(group => group.Value.Any(ranges => ranges.ContainsSlot(slot))).Select(static group => group.Key);

    /// <summary>Whether the voters have forgotten a replica. It may serve by an old map, which is no fork.</summary>
    public bool IsOutvoted(Replica replica)
    {
        // Remembered, because those who know may crash.
        if (Forgettings(replica).Any(static entry => entry.IsForgottenByVote))
            _outvoted.Add(replica.Status.ReplicaId.Value);
        return _outvoted.Contains(replica.Status.ReplicaId.Value);
    }

    public void OnMapChanged(SlotMap map)
    {
        _acceptorGroups.Add(map.FirstGroup);
        foreach (var group in map.Groups)
            Hold(group.Name, group.Owned.Ranges);
        if (map.Move is { } move)
            Hold(move.To, move.Region.Ranges);
    }

    public void Look()
    {
        foreach (var machine in view.Running)
            Look(machine);
    }

    public void Look(Machine machine)
    {
        if (view.Plan.Groups == 1
            || view.Plan.IsCalm
            || machine.Process!.Replica is not { } replica
            || CauseAt(machine, replica, replica.Groups.Map) is not { } cause)
            return;
        _forked.Add(machine.Group);
        if (Cause is null)
            (Cause, At) = ($"fork: {cause}", view.Now);
    }

    private void Hold(string group, RangeSet ranges)
    {
        _ranges.TryAdd(group, []);
        _ranges[group].Add(ranges);
    }

    private string? CauseAt(Machine machine, Replica replica, SlotMap map)
    {
        _lineage = _lineage == 0 ? map.Lineage : _lineage;
        if (map.Lineage != 0 && (map.Lineage != _lineage || map.Founder != SlotMap.DefaultGroup))
        {
            _hasTwoClusters = true;
            return "a second cluster was founded";
        }
        if (!replica.Ready)
            return null;
        var registry = replica.Status.Registry;
        if (map.Epoch > 0 && (map.FirstGroup == machine.Group || map.Move?.To == machine.Group))
            _generations.TryAdd(machine.Group, registry.Generation);
        if (_generations.GetValueOrDefault(machine.Group, registry.Generation) != registry.Generation)
            return "a group was founded again";
        if (Forgettings(replica).Any() && !IsOutvoted(replica))
            return "a forgotten replica serves";
        var lost = map.Acceptors.Count(acceptor => registry.Find(acceptor) is { Forgotten: true });
        return lost * 2 > map.Acceptors.Count ? "a majority of the acceptors was forgotten" : null;
    }

    private IEnumerable<RegisteredReplica> Forgettings(Replica replica) => view.Running
        .Select(m => m.Process!.Replica is { } other ? EntryOf(replica, other.Status.Registry) : null)
        .OfType<RegisteredReplica>().Where(static entry => entry.Forgotten);

    // A replica that the others do not know shares the fate of the one that it has loaded from.
    private static RegisteredReplica? EntryOf(Replica replica, ReplicaRegistry theirs)
    {
        var (own, id) = (replica.Status.Registry, replica.Status.ReplicaId);
        for (var step = 0; step < own.Entries.Count && theirs.Find(id) is null && own.Find(id) is { } entry; step++)
            id = entry.Donor;
        return theirs.Find(id);
    }
}
