using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Engine.Seam;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Plans;

namespace KvStore.Simulator.Faults;

/// <content>The loss or freeze of one node, whose last messages reach only some of its peers.</content>
internal sealed partial class FaultInjector
{
    /// <summary>Its links fail one after another within this time, which is far below the leader timeout.</summary>
    private const int DyingMs = 400;

    private const int LatestArrivalMs = 4_000;

    private static readonly FaultKind[] Endings = [FaultKind.Kill, FaultKind.PowerCut, FaultKind.Replace];

    private bool _isDying;

    // A node that was away only briefly, or is frozen, may look healthy before it has returned.
    private bool _awaitsReturn;

    private Outages Outages => field ??= new(cluster, queue, () => IsHealthy);

    private bool LoseNode(Fault fault, Machine machine)
    {
        if (_isDying || !IsHealthy || (_awaitsReturn && Outages.IsOneOpen))
            return false;
        // The loss of a disk is over once its replica is forgotten, and the new one votes.
        if (cluster.Machines.FirstOrDefault(KnowsAbsentReplica) is { } knower)
            return Operator.Operate(fault with { Kind = FaultKind.Forget }, knower);
        if (!cluster.Machines.All(IsProtected))
            return false;
        var random = new Random(fault.Value);
        var victim = random.Next(4) == 0 ? machine : LeaderOf(machine.Group) ?? machine;
        // A value of 1 leaves the clock of a machine without power running.
        var ending = fault with { Kind = EndingOf(fault, random), Value = 1 };
        if (!IsWithinModel(ending, victim))
            return false;
        _awaitsReturn = fault.Kind != FaultKind.LoseNode;
        Outages.Begin(victim, backAt: queue.Now + TimeSpan.FromMilliseconds(DyingMs) + fault.Duration);
        if (ending.Kind == FaultKind.Pause)
            Freeze(ending, victim, random);
        else
            Die(ending, victim, random);
        return true;
    }

    private static FaultKind EndingOf(Fault fault, Random random) => fault.Kind switch
    {
        FaultKind.FreezeNode => FaultKind.Pause,
        FaultKind.BounceNode => FaultKind.Kill,
        _ => Endings[random.Next(Endings.Length)],
    };

    private void Freeze(Fault pause, Machine victim, Random random)
    {
        var dying = TimeSpan.FromMilliseconds(DyingMs);
        var resumesAt = queue.Now + dying + pause.Duration;
        // When the whole machine freezes, its last messages stay in its kernel until it resumes.
        var holdsMessages = random.Next(2) == 0;
        foreach (var other in cluster.Machines.Where(other => holdsMessages && other != victim))
        {
            var delay = TimeSpan.FromMilliseconds(random.Next(DyingMs));
            queue.After(delay, () => cluster.Network.Clog(victim.Name, other.Name, resumesAt));
        }
        queue.After(dying, () =>
        {
            if (trace.IsRead)
                trace.Say("FAULT", FaultText.Of(pause, victim.Index, victim.Index));
            Machines.Pause(pause, victim);
        });
    }

    private void Die(Fault ending, Machine victim, Random random)
    {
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
        queue.After(ending.Duration, () =>
        {
            cluster.Network.MendAll();
            if (plan.ReconnectsAfterLoss)
                cluster.Network.Reconnect(victim.Name);
        });
    }
}
