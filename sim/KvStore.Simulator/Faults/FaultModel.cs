using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Membership;
using KvStore.Node.Disk;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Plans;

namespace KvStore.Simulator.Faults;

// The fault model. Quorums and the slot map survive any number of crashes, power cuts, pauses, partitions, lost
// messages and wrong membership events, and a limited loss of data. A replaced, damaged or restored disk is such a
// loss, as is any stop of a node in memory. The rules are:
// * At most one node of a group is without its data at a time, and never the only one. A node that joins counts as
//   such, and so does one that serves a database which it has founded apart from its group.
// * At least half of the map's acceptors have their data. At quorum and above, a majority of each group's voters has.
// * With groups, a node starts without its data only under kv.cluster.wait-for-majority. Without that setting, faults
//   also begin only after the cluster has formed.
// * At protocol 21, only a minority is in doubt after power cuts or without its data, unless every write is synced.
// * The operator forgets only a replica whose data is gone.
// * With groups, a restored copy is from after the first slot map.
//
// At protocol 20 with groups or higher levels, and always at 21, this class leaves out each fault that would break one
// of these rules, so that every check applies. The exception is a damaged majority, where each commit stays readable.
// --disasters lifts the rules. With groups it also destroys most or all disks of one, so the cluster may "fork". In
// every mode, damage is accepted only while the rest of the group is intact, and no other data is lost until that node
// has caught up.

/// <summary>
/// Says which faults would exceed the fault model at this moment. It limits ordinary runs with groups or quorums, and
/// any run while a node recovers from accepted damage.
/// </summary>
internal sealed class FaultModel(RunPlan plan, SimulatedCluster cluster)
{
    // The machines that have all of their data, running or not, and the replica that each stores.
    private readonly Dictionary<Machine, (ReplicaId Id, ulong Generation)> _intact = [];
    private readonly HashSet<ReplicaId> _destroyed = [];

    // The machines that may have lost votes with their power.
    private readonly HashSet<Machine> _inDoubt = [];
    private Machine? _damaged;
    private bool _hasFormed;

    /// <summary>Whether faults that destroy the data of several nodes at once may happen.</summary>
    public bool AllowsDisasters => !plan.IsWithinFaultModel && _damaged is null;

    /// <summary>Without wait-for-majority, any fault may split a cluster that is still forming.</summary>
    public bool AllowsFaults => !LimitsGroups || plan.Replica.WaitsForMajority || _hasFormed;

    private bool LimitsGroups => plan.IsWithinFaultModel && plan.Groups > 1;

    private bool MayStartEmpty => plan.GroupSize > 1 && (!LimitsGroups || plan.Replica.WaitsForMajority);

    private IEnumerable<Replica> Replicas =>
        cluster.Machines.Select(static m => m.Process?.LastReplica).OfType<Replica>();

    /// <summary>Notes which machines have recovered their data. Call it before each fault.</summary>
    public void Look()
    {
        foreach (var machine in cluster.Running.Where(static m => m.Process!.HasRecovered))
        {
            var replica = machine.Process!.Replica!;
            if (replica is { Ready: true, Status.IsInDoubt: false })
                _inDoubt.Remove(machine);
            if (IsIntact(machine, replica) && !HasAnotherDatabase(machine, replica))
                _intact[machine] = (replica.Status.ReplicaId, replica.Status.Registry.Generation);
            else if (_intact.GetValueOrDefault(machine).Id != replica.Status.ReplicaId)
                _intact.Remove(machine);
        }
        if (_damaged is not null && (_intact.ContainsKey(_damaged) || !_damaged.IsWanted))
            _damaged = null;
        _hasFormed |= cluster.Machines.All(_intact.ContainsKey) && Replicas.All(static r => r.Groups.Map.Epoch > 0);
    }

    /// <summary>Notes a power cut of machines, unless a majority would lose writes that it has acknowledged.</summary>
    public bool TryCutPower(params IReadOnlyList<Machine> machines)
    {
        if (!plan.MayUseTerms || AllowsDisasters || plan.Durability is null or { Fsync: FsyncPolicy.Always })
            return true;
        if (!machines.All(machine => StaysMinority(machine.Group, machines)))
            return false;
        _inDoubt.UnionWith(machines);
        return true;
    }

    /// <summary>Whether a machine may lose all of its data, and start again without it.</summary>
    public bool MayLoseData(Machine machine) => AllowsDisasters || (MayStartEmpty && OthersSuffice(machine));

    /// <summary>
    /// Whether a peer has loaded a part of the data, and waits for the rest, which no running node of the group has.
    /// </summary>
    public bool IsAwaitedAsDonor(Machine machine) =>
        MachinesOf(machine.Group).Where(m => m != machine && m.IsRunning).Select(static m => m.Process!.Replica)
            .OfType<Replica>().ToList() is var peers
        && !peers.Exists(static peer => peer.Status.IsComplete)
        && peers.Exists(static peer => peer is { Persistence.IsRecovering: false, Data.EntryCount: > 0 });

    /// <summary>Whether a machine may start with less than it has acknowledged.</summary>
    public bool MayAcceptDamage(Machine machine) => MayStartEmpty && OthersSuffice(machine);

    /// <summary>Whether a machine without data may join a group.</summary>
    public bool MayJoin(string group) =>
        AllowsDisasters || (MayStartEmpty && MachinesOf(group).All(_intact.ContainsKey));

    /// <summary>Whether the replicas of a name that a node would forget are gone for good.</summary>
    public bool MayForget(Replica at, string name) => AllowsDisasters
        || at.Status.Replicas.All(r => r.Name != name || r.State != ReplicaState.Away || IsGone(r));

    /// <summary>A machine's disk may have lost data that it acknowledged.</summary>
    public void OnDamaged(Machine machine)
    {
        _intact.Remove(machine);
        if (machine.AcceptsDamage)
            _damaged = machine;
    }

    /// <summary>A machine has lost part of its log, and keeps its identity.</summary>
    public void OnShortened(Machine machine)
    {
        _intact.Remove(machine);
        _damaged = machine;
    }

    /// <summary>A machine's data is gone for good.</summary>
    public void OnDestroyed(Machine machine)
    {
        _intact.Remove(machine);
        _destroyed.UnionWith(
            Replicas.SelectMany(static r => r.Status.Registry.Entries).Where(e => e.Name == machine.Name)
                .Select(static e => e.ReplicaId));
    }

    private static bool IsIntact(Machine machine, Replica replica) =>
        replica is { Ready: true, Groups.AwaitsSync: false, Quorum.Electorate.IsDamaged: false }
        && !machine.AcceptsDamage
        && machine.Process is { IsLeaving: false, IsStopping: false }
        && machine.Disk?.Damage.Any() != true;

    // A node that has lost its data and founded a database of its own serves, but has none of its group's data.
    private bool HasAnotherDatabase(Machine machine, Replica replica) => MachinesOf(machine.Group).Any(
        m => m != machine && _intact.TryGetValue(m, out var held)
            && held.Generation != replica.Status.Registry.Generation);

    // Accepted damage may also take the record of an identity that the folder had taken on.
    private bool IsGone(RegisteredView replica) => _destroyed.Contains(replica.ReplicaId) || cluster.Running.Any(
        m => m.Name == replica.Name && m.Process!.Replica is { Ready: true } own
            && own.Status.ReplicaId != replica.ReplicaId);

    private IEnumerable<Machine> MachinesOf(string group) =>
        cluster.Machines.Where(m => m.IsWanted && m.Group == group);

    private bool StaysMinority(string group, IEnumerable<Machine> losers)
    {
        var all = MachinesOf(group).ToList();
        var lost = all.Count(m => losers.Contains(m) || _inDoubt.Contains(m) || !_intact.ContainsKey(m));
        var voters = all.Select(static m => m.Process?.LastReplica?.Status.Registry.VotingNodes ?? 0)
            .Where(static count => count > 0).Append(plan.GroupSize).Min();
        return 2 * lost < voters;
    }

    private bool OthersSuffice(Machine machine)
    {
        if (_inDoubt.Count > 0 && !StaysMinority(machine.Group, [machine]))
            return false;
        var others = MachinesOf(machine.Group).Where(m => m != machine).ToList();
        if (others.Count < plan.GroupSize - 1 || !others.TrueForAll(_intact.ContainsKey))
            return false;
        var kept = _intact.Where(held => held.Key != machine).Select(static held => held.Value.Id).ToHashSet();
        kept.RemoveWhere(id => Replicas.Any(r => r.Status.Registry.Find(id) is { Forgotten: true }));
        var peers = others.Select(static m => m.Process!.LastReplica).OfType<Replica>().ToList();
        return peers.Count == others.Count
            && others.TrueForAll(m => kept.Contains(_intact[m].Id))
            && peers.TrueForAll(peer => KeepsMap(peer, kept) && KeepsQuorum(peer, kept));
    }

    private static bool KeepsMap(Replica peer, HashSet<ReplicaId> kept) =>
        peer.Groups.Map is var map
        && (map.FirstGroup != peer.Groups.Name || 2 * map.Acceptors.Count(kept.Contains) >= map.Acceptors.Count);

    private bool KeepsQuorum(Replica peer, HashSet<ReplicaId> kept)
    {
        var voters = peer.Status.Registry.Current.Where(static e => e.Votes).Select(static e => e.ReplicaId).ToList();
        if (!plan.MayUseTerms && !plan.Workload.IsStrong)
            return true;
        return 2 * voters.Count(kept.Contains) > Math.Max(voters.Count, plan.GroupSize);
    }
}
