using KvStore.Serving.Forwarding.Callee;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Plans;

namespace KvStore.Simulator.Faults;

/// <content>Faults at the leader.</content>
internal sealed partial class FaultInjector
{
    private static readonly TimeSpan WaiterInterval = TimeSpan.FromMilliseconds(20);

    // What an operator checks before stopping the next node.
    private bool IsHealthy => cluster.Machines.All(
        m => m is { IsRunning: true, Process: { IsStopping: false, Replica: { Ready: true } replica } }
            && replica.Status.Peers.Count(static peer => peer.Ready) == cluster.GroupOf(m).Count - 1
            && (replica.Quorum.IsVoting || m.Disk is not null || !(plan.HasTerms || plan.Workload.IsStrong)));

    private Machine? LeaderOf(string group) => cluster.Running.FirstOrDefault(
        m => m.Group == group && m.Process!.Replica is { Leadership.IsLeading: true });

    private bool InjectAtLeader(Fault fault, FaultKind kind)
    {
        if (LeaderOf(cluster.Machines[fault.Machine % cluster.Machines.Count].Group) is not { } leader)
            return false;
        if (trace.IsRead)
            trace.Say("FAULT", $"the leader is {leader}");
        if (!IsWithinModel(fault with { Kind = kind }, leader))
            return false;
        if (fault.Kind == FaultKind.FailOver)
            leader.FailedUntil = queue.Now + fault.Duration;
        return Inject(fault with { Kind = kind }, leader, leader);
    }

    // Pops are blocked so briefly that a kill at a random time hardly ever meets one.
    private bool KillWaiter(Fault fault)
    {
        var callers = cluster.Running.SelectMany(static m => m.Process!.Waiters?.All ?? [])
            .Where(static waiter => waiter is { Command.MayWrite: true, Session.Remote.IsLocal: false })
            .Select(static waiter => ((IncomingLink)waiter.Session.Remote!.Caller).Link.Address.To)
            .ToList();
        if (cluster.Running.FirstOrDefault(m => callers.Exists(id => id == m.Process!.Replica?.Incarnation)) is { } one)
            Inject(fault with { Kind = FaultKind.Kill, Machine = one.Index });
        else if (!Period.IsOver)
            queue.After(WaiterInterval, () => KillWaiter(fault));
        return true;
    }

    private bool FailOver(Fault fault) =>
        IsHealthy && InjectAtLeader(fault, fault.Value % 2 == 0 ? FaultKind.Kill : FaultKind.Isolate);

    private bool RestartCleanly(Fault fault, Machine machine) =>
        IsHealthy
        && (fault.Value % 2 == 0
            ? InjectAtLeader(fault, FaultKind.Leave)
            : Machines.EndProcess(fault with { Kind = FaultKind.Leave }, machine));
}
