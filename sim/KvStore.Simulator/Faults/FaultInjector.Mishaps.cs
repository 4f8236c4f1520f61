using KvStore.Simulator.Cluster;
using KvStore.Simulator.Plans;

namespace KvStore.Simulator.Faults;

/// <content>Sequences of ordinary operations that leave two histories, of which one has to be set aside.</content>
internal sealed partial class FaultInjector
{
    private bool ReplaceAndStartFirst(Fault fault, Machine replaced)
    {
        foreach (var machine in cluster.Machines)
            cluster.Kill(machine);
        Wipe(replaced);
        if (replaced.Disk is not { CanBeIdentified: false })
            cluster.Start(replaced, asFounder: true);
        foreach (var machine in cluster.Machines)
            RestartLater(fault, machine);
        return true;
    }

    private bool JoinTheForgotten(Fault fault, Machine donor)
    {
        // A founder that nobody knows would never be looked for.
        var isKnown = cluster.Running.Any(
            m => m != donor && m.Process!.Replica?.Status.Registry.Current.Any(e => e.Name == donor.Name) == true);
        if (!donor.IsRunning || !isKnown || cluster.Machines.Count >= MaxMachines)
            return false;
        Machine[] majority = [.. GroupOf(donor).Where(machine => machine != donor)];
        var joiner = cluster.Add(donor.Group);
        var minority = (1 << donor.Index) | (1 << joiner.Index);
        Divide(fault with { Kind = FaultKind.Halves, Value = minority }, donor, joiner);
        cluster.Kill(donor);
        cluster.Start(donor, asFounder: true);
        cluster.Start(joiner);
        queue.After(fault.Duration * 0.8, () =>
        {
            if (!_isOver && Array.Find(majority, static m => m.IsRunning) is { } machine)
                machine.Process!.Tell(queue, $"KVDATA FORGET {donor.Name}\n");
        });
        return true;
    }
}
