using KvStore.Core.Storage.Cold;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Coverage;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Faults;

/// <summary>The faults of a run with cold values. They are drawn as it goes, since they aim at what is cold.</summary>
internal sealed class ColdFaults(
    RunPlan plan, SimulatedCluster cluster, EventQueue queue, Trace trace, CoverageCounts coverage)
{
    private const int MaxSpellMs = 5_000;

    private static readonly TimeSpan MendInterval = TimeSpan.FromSeconds(10);

    private readonly Random _random = new Streams(plan.Seed).ColdFaults;
    private bool _isOver;

    public required FaultModel Model { get; init; }

    public required DiskDamage Damage { get; init; }

    public void Begin()
    {
        if (plan.Cold?.FaultInterval > TimeSpan.Zero)
            queue.After(plan.Cold.FaultInterval * 2 * _random.NextDouble(), Inject);
    }

    public void End()
    {
        if (plan.Cold is null)
            return;
        _isOver = true;
        foreach (var machine in cluster.Machines)
            (machine.Reads!.Slow, machine.Reads.Hung, machine.Reads.Bad) = (0, 0, 0);
        queue.After(MendInterval, MendLastCopies);
    }

    private void Inject()
    {
        if (_isOver)
            return;
        Begin();
        Model.Look();
        var machine = cluster.Machines[_random.Next(cluster.Machines.Count)];
        if (!Model.AllowsFaults || machine is not { IsRunning: true, Disk: { } disk, Process.HasRecovered: true })
            return;
        switch (_random.Next(3))
        {
            case 0:
                var (reads, duration) = (machine.Reads!, TimeSpan.FromMilliseconds(_random.Next(MaxSpellMs)));
                reads.Bad = _random.Next(2) == 0 ? 1 : 0.3;
                queue.After(duration, () => reads.Bad = _isOver ? 0 : plan.Cold!.BadReads);
                Note("spell of bad reads", $"{machine}, {reads.Bad:P0} for {duration.TotalSeconds:F1} s");
                break;
            case 1:
                disk.FailNextSync("snapshot-");
                Note("sync of a snapshot fails", machine.Name);
                break;
            default:
                Rot(machine);
                break;
        }
    }

    // Only while the rest of its group is intact, and a peer has the value.
    private void Rot(Machine machine)
    {
        if (!Model.MayAcceptDamage(machine) || StoredValues.ColdOf(machine.Process!.Replica!) is not [_, ..] places)
            return;
        var place = places[_random.Next(places.Count)];
        var offset = place.Offset + _random.Next(place.Value.Length);
        if (place.File is not { } file || offset > file.Content.LastSynced || !IsAtPeer(machine, place))
            return;
        Damage.Rot(machine, file, offset, _random.Next(8));
        Note("cold value rots", $"{UnreadableValueException.KeyOf(place.Name)} of {machine}, {file.Name} at {offset}");
    }

    // Other faults may damage a value that no peer has. That needs an operator's write, for which this is the model.
    private void MendLastCopies()
    {
        queue.After(MendInterval, MendLastCopies);
        foreach (var machine in cluster.Running.Where(static m => m.Process!.HasRecovered && m.RottenBits > 0))
        {
            foreach (var place in StoredValues.ColdOf(machine.Process!.Replica!))
            {
                if (place.IsIntact || IsAtPeer(machine, place))
                    continue;
                foreach (var rot in place.Rots)
                    place.File!.Content.Mend(rot);
                Note("last copy of a cold value mended", $"{UnreadableValueException.KeyOf(place.Name)} of {machine}");
            }
        }
    }

    private bool IsAtPeer(Machine machine, ColdPlace place) => cluster.GroupOf(machine).Exists(
        peer => peer != machine && peer is { IsRunning: true, Process.HasRecovered: true }
            && StoredValues.HasCopy(peer.Process.Replica!, place));

    private void Note(string what, string where)
    {
        coverage.Hit(what);
        if (trace.IsRead)
            trace.Say("FAULT", $"{what}: {where}");
    }
}
