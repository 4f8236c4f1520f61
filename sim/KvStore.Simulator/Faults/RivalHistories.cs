using KvStore.Simulator.Cluster;
using KvStore.Simulator.Plans;

namespace KvStore.Simulator.Faults;

/// <summary>Mistakes of an operator who grows one node to three, after which two sides commit apart.</summary>
internal sealed class RivalHistories(
    SimulatedCluster cluster, Procedures procedures, SizeChanges sizes, DiskDamage damage, Action<Machine> restart)
{
    /// <summary>Long enough to elect a leader and commit.</summary>
    private static readonly TimeSpan Lag = TimeSpan.FromSeconds(4);

    private Machine First => cluster.Machines[0];

    /// <inheritdoc cref="FaultKind.EmptyPair"/>
    public IEnumerable<Func<bool>> StartEmptyPair(Fault fault)
    {
        yield return sizes.AllVote;
        Machine[] pair = [cluster.Add(), cluster.Add()];
        foreach (var machine in fault.Other % 3 == 0 ? pair : [First, .. pair])
            machine.Configure = static settings => settings with { LeastVoters = 3 };
        if (fault.Value % 3 == 0)
        {
            Array.ForEach(pair, restart);
            yield return sizes.AllVote;
            yield return procedures.After(Lag);
        }
        Split(fault, original: First);
        Array.ForEach([First, .. pair], cluster.Kill);
        Array.ForEach(pair, damage.Wipe);
        cluster.Start(pair[0], asFounder: true);
        cluster.Start(pair[1]);
        yield return procedures.After(fault.Duration);
        restart(First);
    }

    /// <summary>The first node starts from an old copy without saying so, out of reach of the other voters.</summary>
    public IEnumerable<Func<bool>> StartOldCopy(Fault fault)
    {
        yield return sizes.AllVote;
        var copy = First.Disk!.Clone(new Random(fault.Value));
        List<Machine> others = [cluster.Add(), cluster.Add()];
        List<Machine> side = [First];
        others.ForEach(restart);
        yield return sizes.AllVote;
        if (fault.Kind == FaultKind.OldCopyWithLaggard)
        {
            copy = First.Disk.Clone(new Random(fault.Value));
            cluster.Kill(others[1]);
            side.Add(others[1]);
            others.RemoveAt(1);
        }
        yield return procedures.After(Lag);
        if (fault.Kind == FaultKind.OldCopyWithNonVoter)
        {
            side.Add(cluster.Add());
            side[1].Configure = static settings => settings with { TakesVote = false };
        }
        Split(fault, original: others[0]);
        damage.PutBack(First, copy);
        Separate(side, others);
        // Then only the copy commits, and so has the later clocks.
        if (fault.Value % 2 == 0)
            others.ForEach(cluster.Kill);
        cluster.Start(First, asFounder: true);
        side.ForEach(restart);
        yield return procedures.After(fault.Duration);
        cluster.Network.MendAll();
        others.ForEach(restart);
    }

    private void Split(Fault fault, Machine original) =>
        (cluster.Operator.HasSplitHistory, cluster.Operator.Favourite) = (true, fault.Other % 2 == 0 ? original : null);

    private void Separate(List<Machine> side, List<Machine> others)
    {
        foreach (var (one, other) in side.SelectMany(_ => others, static (one, other) => (one.Name, other.Name)))
        {
            cluster.Network.Cut(one, other);
            cluster.Network.Cut(other, one);
        }
    }
}
