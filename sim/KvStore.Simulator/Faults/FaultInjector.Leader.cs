using KvStore.Commands.Remote.Callee;
using KvStore.Engine.Seam;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Plans;

namespace KvStore.Simulator.Faults;

/// <content>Faults at the leader, and wrong membership events.</content>
internal sealed partial class FaultInjector
{
    private static readonly TimeSpan WaiterInterval = TimeSpan.FromMilliseconds(20);

    // What an operator checks before stopping the next node.
    private bool IsHealthy => cluster.Machines.All(
        m => m is { IsRunning: true, Process: { IsStopping: false, Replica: { Ready: true } replica } }
            && replica.Status.Peers.Count(static peer => peer.Ready) == GroupOf(m).Count - 1
            && (replica.Quorum.IsVoting || m.Disk is not null || !plan.Workload.IsStrong));

    private List<Machine> GroupOf(Machine machine) => [.. cluster.Machines.Where(m => m.Group == machine.Group)];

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
        else if (!_isOver)
            queue.After(WaiterInterval, () => KillWaiter(fault));
        return true;
    }

    private bool FailOver(Fault fault) =>
        IsHealthy && InjectAtLeader(fault, fault.Value % 2 == 0 ? FaultKind.Kill : FaultKind.Isolate);

    private bool RestartCleanly(Fault fault, Machine machine) =>
        IsHealthy
        && (fault.Value % 2 == 0
            ? InjectAtLeader(fault, FaultKind.Leave)
            : EndProcess(fault with { Kind = FaultKind.Leave }, machine));

    private bool MoveLeader(Machine machine, Machine successor) =>
        machine.Process is { Lifetime.IsAlive: true, Replica: { Ready: true } replica } process
        && process.Lifetime.PausedUntil <= queue.Now
        && replica.Leadership.MoveTo(successor.Name) is null;

    // Akka's membership is not simulated, so the store must be safe whatever it is told about members.
    private bool Misinform(Fault fault, Machine machine, Machine other)
    {
        if (machine == other || machine.Process is not { Lifetime.IsAlive: true, HasRecovered: true } process)
            return false;
        var members = process.Membership.State.Members;
        if (members.FirstOrDefault(m => m.Address.Host == other.Name && m.Status == MemberStatus.Up) is not { } member)
            return false;
        if (fault.Value % 2 == 0)
            Tell(process, new PeerStopped(member.Address));
        switch (fault.Value % 3)
        {
            case 0:
                Tell(process, new ClusterEvent.UnreachableMember(member));
                break;
            case 1:
                Tell(process, Removal(member));
                break;
            default:
                // By then the member may be unreachable or gone.
                queue.After(Rest(fault) / 2, () => Tell(process, new ClusterEvent.MemberUp(member)), process.Lifetime);
                break;
        }
        queue.After(Rest(fault), () => TellTheTruth(process, member), process.Lifetime);
        return true;
    }

    private bool DelayMembership(Fault fault, Machine machine)
    {
        if (machine.Process is not { Lifetime.IsAlive: true, IsLeaving: false, Replica.Ready: true } process)
            return false;
        process.DelayMembershipEvents(queue, queue.Now + Rest(fault));
        return true;
    }

    private static void TellTheTruth(NodeProcess process, Member member)
    {
        var state = process.Membership.State;
        if (!state.Members.Any(m => m.UniqueAddress == member.UniqueAddress))
        {
            Tell(process, Removal(member));
            return;
        }
        Tell(process, new ClusterEvent.MemberUp(member));
        if (state.Unreachable.Any(m => m.UniqueAddress == member.UniqueAddress))
            Tell(process, new ClusterEvent.UnreachableMember(member));
        else
            Tell(process, new ClusterEvent.ReachableMember(member));
    }

    private static ClusterEvent.MemberRemoved Removal(Member member) =>
        new(member.Copy(MemberStatus.Removed), MemberStatus.Down);

    private static void Tell(NodeProcess process, object message) => process.Store.Tell(message, ActorRefs.NoSender);
}
