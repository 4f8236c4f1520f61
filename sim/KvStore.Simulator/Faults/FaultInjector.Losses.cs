using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Engine.Seam;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Plans;

namespace KvStore.Simulator.Faults;

/// <content>The loss of one node, whose last messages reach only some of its peers.</content>
internal sealed partial class FaultInjector
{
    /// <summary>Its links fail one after another within this time, which is far below the leader timeout.</summary>
    private const int DyingMs = 400;

    private const int LatestArrivalMs = 4_000;

    private static readonly FaultKind[] Endings = [FaultKind.Kill, FaultKind.PowerCut, FaultKind.Replace];

    private bool _isDying;

    private bool LoseNode(Fault fault, Machine machine)
    {
        if (_isDying || !IsHealthy)
            return false;
        // The loss of a disk is over once its replica is forgotten, and the new one votes.
        if (cluster.Machines.FirstOrDefault(KnowsAbsentReplica) is { } knower)
            return Operator.Operate(fault with { Kind = FaultKind.Forget }, knower);
        if (!cluster.Machines.All(IsProtected))
            return false;
        var random = new Random(fault.Value);
        var victim = random.Next(4) == 0 ? machine : LeaderOf(machine.Group) ?? machine;
        // A value of 1 leaves the clock of a machine without power running.
        var ending = fault with { Kind = Endings[random.Next(Endings.Length)], Value = 1 };
        if (!IsWithinModel(ending, victim))
            return false;
        var (stillHears, isNoticed) = (random.Next(2) == 0, random.Next(2) == 0);
        // The kernel of a killed process goes on sending, so its last messages may arrive when the network heals.
        var lateMs = ending.Kind == FaultKind.Kill && !isNoticed ? random.Next(DyingMs, LatestArrivalMs) : 0;
        var arrival = queue.Now + TimeSpan.FromMilliseconds(lateMs);
        foreach (var other in cluster.Machines.Where(other => other != victim))
        {
            queue.After(TimeSpan.FromMilliseconds(random.Next(DyingMs)), () =>
            {
                if (lateMs > 0)
                    cluster.Network.Clog(victim.Name, other.Name, arrival);
                else
                    Cut(victim, other, stillHears);
            });
        }
        _isDying = true;
        queue.After(TimeSpan.FromMilliseconds(DyingMs), () => End(ending, victim, isNoticed));
        return true;
    }

    private static bool KnowsAbsentReplica(Machine machine) =>
        machine.Process!.Replica!.Status.Replicas.Any(static replica => replica.State == ReplicaState.Away);

    private static bool IsProtected(Machine machine) => machine.Process!.Replica
        is { CopyWait.State: CopyState.On, Leadership.LeaderName: not null, Quorum.IsVoting: true };

    private void Cut(Machine victim, Machine other, bool stillHears)
    {
        cluster.Network.Cut(victim.Name, other.Name);
        if (!stillHears)
            cluster.Network.Cut(other.Name, victim.Name);
    }

    private void End(Fault ending, Machine victim, bool isNoticed)
    {
        var stopped = new PeerStopped(victim.Process!.Membership.SelfAddress);
        if (trace.IsRead)
            trace.Say("FAULT", FaultText.Of(ending, victim.Index, victim.Index));
        Machines.EndProcess(ending, victim);
        foreach (var peer in cluster.Running.Where(_ => isNoticed))
            peer.Process!.Store.Tell(stopped, ActorRefs.NoSender);
        _isDying = false;
        queue.After(ending.Duration, cluster.Network.MendAll);
    }
}
