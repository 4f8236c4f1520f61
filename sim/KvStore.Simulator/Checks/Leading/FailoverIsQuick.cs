using KvStore.Simulator.Clients;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Plans;

namespace KvStore.Simulator.Checks.Leading;

/// <summary>
/// A node that is cut off from all others answers within three seconds, unless it is paused or its disk stalls. If
/// the leader's failure is the only fault, every node does.
/// </summary>
internal sealed class FailoverIsQuick(RunView view) : Invariant(view)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(3);

    private readonly bool _hasFailoversOnly = LeaderPlan.HasFailoversOnly(view.Plan);
    private readonly bool _hasSlowDisks = view.Plan.Disks.StallProbability > 0
        || view.Plan.Schedule.Any(static fault => fault.Kind is FaultKind.DiskStall or FaultKind.DiskFull);

    public override string Name => "failover is quick";

    public override bool Applies => View.Plan is { Workload.UsesLeader: true, IsCalm: false, Groups: 1 };

    public override void OnReturned(ClientOperation operation)
    {
        if (CollectionCommands.Blocks(operation.Arguments) || (!_hasFailoversOnly && !WasCutOff(operation)))
            return;
        var waited = View.Now - operation.Call;
        Checked();
        if (waited > Limit)
            Fail($"a command waited for {waited.TotalMilliseconds:0} ms: {operation}");
        if (waited > Limit / 3)
            View.Coverage.Hit("check commands that waited for a failover");
    }

    private bool WasCutOff(ClientOperation operation)
    {
        var (cluster, machine) = (View.Cluster, View.Cluster.Machines[operation.Machine]);
        return !_hasSlowDisks
            && machine.Process!.Lifetime.PausedUntil < operation.Call
            && cluster.Machines.All(
                other => other == machine || cluster.Network.CutSince(other.Name, machine.Name) <= operation.Call);
    }
}
