using KvStore.Core.Replication.Messages;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Plans;

namespace KvStore.Simulator.Faults;

/// <content>Faults of several steps, which single faults would rarely line up for.</content>
internal sealed partial class FaultInjector
{
    /// <summary>Long enough for the others to elect a leader and commit.</summary>
    private static readonly TimeSpan Lag = TimeSpan.FromSeconds(3);

    private bool ReplaceAndStartFirst(Fault fault, Machine replaced)
    {
        if (!replaced.IsWanted || replaced.IsSpare)
            return false;
        foreach (var machine in cluster.Machines)
            cluster.Kill(machine);
        Damage.Wipe(replaced);
        if (replaced.Disk is not { CanBeIdentified: false })
            cluster.Start(replaced, asFounder: true);
        foreach (var machine in cluster.Machines)
            Machines.RestartLater(fault, machine);
        return true;
    }

    private bool JoinTheForgotten(Fault fault, Machine donor)
    {
        // A founder that nobody knows would never be looked for.
        var isKnown = cluster.Running.Any(
            m => m != donor && m.Process!.Replica?.Status.Registry.Current.Any(e => e.Name == donor.Name) == true);
        if (!donor.IsRunning || !donor.IsWanted || !isKnown || cluster.Machines.Count >= MaxMachines)
            return false;
        Machine[] majority = [.. cluster.GroupOf(donor).Where(machine => machine != donor)];
        var joiner = cluster.Add(donor.Group);
        var minority = (1 << donor.Index) | (1 << joiner.Index);
        Partitions.Divide(fault with { Kind = FaultKind.Halves, Value = minority }, donor, joiner);
        cluster.Kill(donor);
        cluster.Start(donor, asFounder: true);
        cluster.Start(joiner);
        queue.After(fault.Duration * 0.8, () =>
        {
            if (!Period.IsOver && Array.Find(majority, static m => m.IsRunning) is { } machine)
                Operator.Forget(machine, donor.Name);
        });
        return true;
    }

    private bool RestoreCopy(Fault fault, Machine machine)
    {
        // A folder from before the first slot map cannot show that its node is one group of several.
        if ((plan.Groups > 1 && machine.Process?.Replica is not { Groups: { Map.Epoch: > 0, AwaitsSync: false } })
            || Damage.Copy(machine, new Random(fault.Value)) is not { } restore)
            return false;
        queue.After(fault.Duration, () =>
        {
            Model.Look();
            if (!Period.IsOver && restore())
                Machines.RestartLater(
                    fault with { Duration = TimeSpan.FromMilliseconds(fault.Value % 3_000) }, machine);
        });
        return true;
    }

    private bool ShortenLog(Fault fault, Machine machine)
    {
        if (!Damage.Shorten(machine, new Random(fault.Value)))
            return false;
        Machines.RestartLater(fault, machine);
        return true;
    }

    private bool ShortenLogBesideLaggard(Fault fault, Machine machine)
    {
        if (machine.Group != cluster.Machines[0].Group || !Damage.MayShorten(machine))
            return false;
        // Together they include the first seed, which founds the cluster again.
        var others = cluster.GroupOf(machine).Where(other => other != machine).ToList();
        var laggards = others[..(others.Count / 2)];
        foreach (var laggard in laggards)
            cluster.Kill(laggard);
        queue.After(Lag, () =>
        {
            Model.Look();
            if (!Period.IsOver && ShortenLog(fault with { Duration = TimeSpan.Zero }, machine))
            {
                foreach (var other in cluster.Running.ToList())
                    Machines.EndProcess(fault with { Kind = FaultKind.Kill }, other);
            }
            laggards.ForEach(Restart);
        });
        return true;
    }

    // A smaller group would have no majority if the spare were placed elsewhere.
    private bool ReplaceBySpare(Fault fault, Machine lost)
    {
        if (plan.GroupSize < 3 || cluster.Machines.Count >= MaxMachines || !lost.IsWanted || lost.IsSpare)
            return false;
        lost.IsWanted = false;
        cluster.Kill(lost);
        Damage.Wipe(lost);
        cluster.Start(cluster.Add(SlotMap.SpareGroup));
        queue.After(fault.Duration + SimulatedCluster.HeartbeatPause + plan.StableAfter, () => ForgetLost(lost));
        return true;
    }

    // The voters would wait for an hour, so the operator waits for a node that can take the command.
    private void ForgetLost(Machine lost)
    {
        if (cluster.GroupOf(lost).Find(static m => m.IsRunning) is { } machine)
            Operator.Forget(machine, lost.Name);
        else if (!Period.IsOver)
            queue.After(plan.StableAfter, () => ForgetLost(lost));
    }
}
