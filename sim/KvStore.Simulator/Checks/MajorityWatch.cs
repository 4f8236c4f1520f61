using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Node.Disk;
using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Checks;

/// <summary>
/// Finds until when a majority of one group's voters kept their data.
/// <para>
/// A majority is promised to hold what was answered as long as a minority loses its data: memory with the process, a
/// disk that was replaced or damaged, contents that were given up. All of these are forgotten by the registry. Where
/// more voters are than a minority, since all had what the others have, the history is checked up to there. Before all
/// have for the first time, none may be. Machines that join may also found a cluster of their own, with as many voters
/// as the first had; those of them that give way count too.
/// </para>
/// </summary>
internal sealed class MajorityWatch(RunView view)
{
    private readonly Dictionary<Machine, ReplicaId> _data = [];
    private readonly HashSet<Machine> _gaveWay = [];
    private readonly Dictionary<Machine, long> _powerCuts = [];
    private HashSet<ReplicaId> _voters = [];

    // An operator may take the vote from some, and then fewer have what was answered.
    private int _fewestVoters;
    private TimeSpan _lookedAt = TimeSpan.MinValue;
    private TimeSpan _soundAt;
    private bool _isOver;

    /// <summary>Up to when the history is checked.</summary>
    public TimeSpan SoundUntil => _isOver ? _soundAt : TimeSpan.MaxValue;

    public static bool HasItsVote(Replica replica) =>
        replica.Quorum.IsVoting || replica.Quorum.HasLostVote || !replica.Administration.Settings.TakesVote;

    public void OnRebuildBegun(Machine machine) => _gaveWay.Add(machine);

    public void Look()
    {
        _isOver |= view.Cluster.Operator.HasSplitHistory;
        if (_isOver || view.Now == _lookedAt)
            return;
        _lookedAt = view.Now;
        var replicas = view.Running
            .Where(static m => m.Process is { HasRecovered: true, Replica: not null })
            .Select(static m => m.Process!.Replica!)
            .ToList();
        _fewestVoters = replicas.Select(static r => CountVoters(r)).Append(_fewestVoters).Min();
        NotePowerCuts();
        // Asked first: those that are left are soon sound again.
        _isOver = _voters.Count > 0
            ? Math.Max(CountLost(replicas), _gaveWay.Count) > (Math.Max(_fewestVoters, view.Plan.GroupSize) - 1) / 2
            : HasLostAny();
        if (_isOver || !AreSound(replicas))
            return;
        (_voters, _soundAt) = ([.. replicas[0].Status.Registry.Current.Select(static e => e.ReplicaId)], view.Now);
        _fewestVoters = CountVoters(replicas[0]);
        _gaveWay.Clear();
    }

    /// <summary>Whether every voter is there, and has what the others have.</summary>
    private static bool AreSound(List<Replica> replicas) =>
        replicas.Count > 0
        && replicas.TrueForAll(r => HasItsVote(r) && r.Status.Registry.Hash == replicas[0].Status.Registry.Hash)
        && replicas[0].Status.Registry.Current.Count() == replicas.Count;

    private static int CountVoters(Replica replica) => replica.Status.Registry.Current.Count(static e => e.Votes);

    // At level leader, a reply waits for no sync.
    private void NotePowerCuts()
    {
        if (view.Plan.Workload.IsStrong || view.Plan.Durability?.Fsync == FsyncPolicy.Always)
            return;
        foreach (var machine in view.Machines)
        {
            var cuts = machine.Disk?.Counters.PowerCuts ?? 0;
            if (cuts > _powerCuts.GetValueOrDefault(machine))
                _gaveWay.Add(machine);
            _powerCuts[machine] = cuts;
        }
    }

    private int CountLost(List<Replica> replicas)
    {
        var registries = replicas.Select(static r => r.Status.Registry).Where(static r => r.Entries.Count > 0).ToList();
        return _voters.Count(id => registries.Exists(r => r.Find(id) is null or { Forgotten: true }));
    }

    private bool HasLostAny()
    {
        foreach (var machine in view.Running.Where(static m => m.Process?.Replica is not null))
        {
            var data = machine.Process!.Replica!.Status.ReplicaId;
            if (_data.TryAdd(machine, data) || _data[machine] == data)
                continue;
            return true;
        }
        return false;
    }
}
