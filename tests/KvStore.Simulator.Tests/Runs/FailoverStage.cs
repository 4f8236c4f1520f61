using KvStore.Core.Replication.Consistency;
using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>Whole nodes with <c>wait-for-copy</c>, whose leader a test cuts off, kills and brings back.</summary>
internal sealed class FailoverStage : IDisposable
{
    public FailoverStage(int nodes = 3, bool hasTerms = true)
    {
        Nodes = new(nodes, vary: plan => plan with { HasTerms = hasTerms })
        {
            Levels = new(ConsistencyLevel.One, ConsistencyLevel.One, ConsistencyLevel.Leader),
        };
        (Leader, Followers) = (Nodes.Leader, Nodes.Followers);
        // A link needs a round trip before it carries a write.
        foreach (var follower in Followers)
            Nodes.Ask(follower, "INCR warm");
        Nodes.Run(seconds: 1);
    }

    public FaultyDiskStage Nodes { get; }

    /// <summary>The first leader.</summary>
    public Machine Leader { get; }

    public Machine[] Followers { get; }

    public SimulatedCluster Cluster => Nodes.Cluster;

    /// <summary>The leader goes on hearing the others, but only some of them hear it.</summary>
    public void Mute(params Machine[] except)
    {
        foreach (var other in Followers.Except(except))
            Cluster.Network.Cut(Leader.Name, other.Name);
    }

    /// <summary>Has the leader run commands of its own clients that reach no peer, and kills it.</summary>
    public void DieWithTail(params string[] commands)
    {
        Mute();
        Nodes.Send(Leader, commands);
        Nodes.Run(seconds: 0.3);
        KillLeader();
    }

    /// <summary>Kills the leader, and lets the others elect the next.</summary>
    public void KillLeader()
    {
        Cluster.Kill(Leader);
        Nodes.Run(seconds: 3);
        Cluster.Network.MendAll();
    }

    public void Return()
    {
        Cluster.Start(Leader);
        Nodes.Run(seconds: 20);
    }

    /// <summary>Asks each node for its own data.</summary>
    public void AllShouldAnswer(string command, string reply)
    {
        foreach (var machine in Cluster.Running)
            Nodes.Ask(machine, "CONSISTENCY READ one", command).ShouldBe(reply, $"{command} at {machine}");
    }

    public void Dispose() => Nodes.Dispose();
}
