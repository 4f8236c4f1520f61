using KvStore.Simulator.Cluster;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Faults;

/// <summary>Cuts and clogs the links between machines.</summary>
internal sealed class Partitions(SimulatedCluster cluster, EventQueue queue, FaultPeriod period)
{
    public bool Divide(Fault fault, Machine machine, Machine other)
    {
        var cut = new List<(string From, string To)>();
        foreach (var from in cluster.Machines)
        {
            foreach (var to in cluster.Machines)
            {
                if (from != to && IsCut(fault, machine, other, from, to))
                    cut.Add((from.Name, to.Name));
            }
        }
        if (fault.Kind == FaultKind.Clog)
        {
            foreach (var (from, to) in cut)
                cluster.Network.Clog(from, to, queue.Now + period.Rest(fault));
            return cut.Count > 0;
        }
        foreach (var (from, to) in cut)
            cluster.Network.Cut(from, to);
        period.EndLater(fault, () =>
        {
            foreach (var (from, to) in cut)
                cluster.Network.Mend(from, to);
        });
        return cut.Count > 0;
    }

    public bool Lose(Fault fault)
    {
        cluster.Network.Faults = cluster.Network.Faults with { Loss = fault.Value / 100.0 };
        return true;
    }

    private static bool IsCut(Fault fault, Machine machine, Machine other, Machine from, Machine to) =>
        fault.Kind switch
    {
        FaultKind.Isolate => from == machine || to == machine,
        FaultKind.Halves => Side(fault, from) != Side(fault, to),
        FaultKind.Bridge => from != machine && to != machine && Side(fault, from) != Side(fault, to),
        FaultKind.OneWay or FaultKind.Clog => from == machine && to == other,
        FaultKind.Reset => (from == machine && to == other) || (from == other && to == machine),
        FaultKind.Mute => from == machine,
        FaultKind.Deafen => to == machine,
        FaultKind.OneWayBetweenGroups =>
            from.Group == machine.Group && to.Group == other.Group && from.Group != to.Group,
        _ => false,
    };

    private static int Side(Fault fault, Machine machine) => (fault.Value >> machine.Index) & 1;
}
