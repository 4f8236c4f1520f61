using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Context;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Disk;
using static KvStore.Simulator.Tests.Runs.FaultyDiskStage;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>Whole nodes at protocol 21 and the default levels. A power cut takes all that is not synced.</summary>
internal sealed class MajorityStage : IDisposable
{
    public const string Refused = "READONLY no majority: ";

    public MajorityStage(
        int nodes = 3, bool servesWithoutMajority = false, int backlogBytes = 1 << 24,
        long forgetAfterMs = ReplicaSettings.WhenNeeded)
    {
        Nodes = new(nodes, forgetAfterMs: forgetAfterMs, vary: plan => plan with
        {
            Disks = DiskFaults.None with { Losses = [PowerLoss.All] },
            Replica = plan.Replica with { ServesWithoutMajority = servesWithoutMajority, BacklogBytes = backlogBytes },
        })
        {
            Levels = new(ConsistencyLevel.One, ConsistencyLevel.One, ConsistencyLevel.Leader),
        };
        (Leader, Followers) = (Nodes.Leader, Nodes.Followers);
        // A link needs a round trip before it carries a write.
        foreach (var follower in Followers)
            Nodes.Ask(follower, "INCR warm");
        Nodes.Run(seconds: 2);
    }

    public FaultyDiskStage Nodes { get; }

    /// <summary>The first leader.</summary>
    public Machine Leader { get; }

    public Machine[] Followers { get; }

    public SimulatedCluster Cluster => Nodes.Cluster;

    /// <summary>Cuts the links between some machines and the rest.</summary>
    public void CutOff(params Machine[] side)
    {
        foreach (var one in side)
        {
            foreach (var other in Cluster.Machines.Except(side))
            {
                Cluster.Network.Cut(one.Name, other.Name);
                Cluster.Network.Cut(other.Name, one.Name);
            }
        }
    }

    public void Heal()
    {
        Cluster.Network.MendAll();
        Nodes.Run(seconds: 20);
    }

    public void Start(params Machine[] machines)
    {
        foreach (var machine in machines)
            Cluster.Start(machine);
        Nodes.Run(seconds: 30);
    }

    public void StopInOrder(Machine machine)
    {
        _ = machine.Process!.DrainAndLeaveAsync();
        Nodes.RunUntil(() => !machine.IsRunning);
    }

    /// <summary>Asks each node for its own data.</summary>
    public void AllShouldAnswer(string command, string reply)
    {
        foreach (var machine in Cluster.Running)
        {
            ReplicaOf(machine).Ready.ShouldBeTrue($"{machine} serves");
            Nodes.Ask(machine, "CONSISTENCY READ one", command).ShouldBe(reply, $"{command} at {machine}");
        }
    }

    public void Dispose() => Nodes.Dispose();
}
